#include "common/grpc/grpc_front.h"

#include <netinet/tcp.h>

#include <cerrno>
#include <utility>

#include "common/grpc/grpc_tls.h"
#include "common/net/tls_acceptor.h"
#include "common/refusals.h"

namespace barnabas {
namespace {

constexpr std::chrono::milliseconds kGrpcHandshakeTimeout{10'000};
constexpr Duration kAcceptRetryDelay = std::chrono::milliseconds(100);
// Named limits: connections that have sent nothing yet, and calls on one connection.
constexpr size_t kMaxUndecided = 1024;
constexpr int kMaxCallsPerConnection = 256;

}  // namespace

struct GrpcFront::Undecided final : EventLoop::Watcher {
  Undecided(GrpcFront& front, Fd accepted)
      : owner(front),
        id(++front.last_id_),
        socket(std::move(accepted)),
        watch(front.thread_.loop().watch(socket.get(), *this)),
        timer(front.thread_.loop()) {
    timer.after(kGrpcHandshakeTimeout, [&front, key = id] { front.undecided_.erase(key); });
  }
  ~Undecided() { owner.thread_.loop().unwatch(watch); }
  void ready(uint32_t /*events*/) override { owner.decide(*this); }

  GrpcFront& owner;
  const uint64_t id;
  Fd socket;
  EventLoop::Watch* const watch;
  Timer timer;
};

GrpcFront::GrpcFront(Fd socket, const GrpcOptions& options, grpc::ServerBuilder& builder)
    : socket_(std::move(socket)), context_(options.accept_tls) {
  constexpr auto kFromFd = grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD;
  if (options.memory != nullptr) peers_.emplace(thread_.loop(), options.memory);
  if (context_ != nullptr) {
    tls_ = builder.experimental().AddExternalConnectionAcceptor(kFromFd, grpc_server_tls(context_));
  }
  if (context_ == nullptr || options.also_accept_plaintext) {
    plaintext_ = builder.experimental().AddExternalConnectionAcceptor(
        kFromFd, grpc::InsecureServerCredentials());
  }
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS,
                             static_cast<int>(kGrpcHandshakeTimeout.count()));
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kMaxCallsPerConnection);
}

GrpcFront::~GrpcFront() {
  thread_.stop();
  if (watch_ != nullptr) thread_.loop().unwatch(watch_);
}

void GrpcFront::start() {
  thread_.loop().post([this] { watch_ = thread_.loop().watch(socket_.get(), *this); });
}

void GrpcFront::ready(uint32_t /*events*/) {
  retry_timer_.cancel();
  for (;;) {
    Fd accepted(::accept4(socket_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!accepted.ok()) {
      if (errno == EINTR || errno == ECONNABORTED) continue;
      if (errno != EAGAIN) retry_timer_.after(kAcceptRetryDelay, [this] { ready(0); });
      return;
    }
    if (undecided_.size() >= kMaxUndecided) {
      note_refusal(SharedLimit::kPendingLogins);
      undecided_.erase(undecided_.begin());
    }
    auto connection = std::make_unique<Undecided>(*this, std::move(accepted));
    Undecided& added = *connection;
    undecided_.emplace(added.id, std::move(connection));
    decide(added);
  }
}

void GrpcFront::decide(Undecided& connection) {
  char first = 0;
  const ssize_t got = ::recv(connection.socket.get(), &first, 1, MSG_PEEK);
  if (got < 0 && errno == EAGAIN) return;
  Fd socket = std::move(connection.socket);
  const uint64_t id = connection.id;
  undecided_.erase(id);
  if (got <= 0) return;
  constexpr char kTlsHandshakeRecord = 0x16;
  const Acceptor& acceptor = first == kTlsHandshakeRecord && tls_ != nullptr ? tls_ : plaintext_;
  if (acceptor == nullptr) return refuse_plaintext(socket.get(), *context_);
  const int on = 1;
  ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (peers_.has_value()) peers_->add(socket.get());
  grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters parameters;
  parameters.listener_fd = socket_.get();
  parameters.fd = socket.release();
  acceptor->HandleNewConnection(&parameters);
}

}  // namespace barnabas
