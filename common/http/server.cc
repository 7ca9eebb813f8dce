#include "common/http/server.h"

#include <errno.h>
#include <glog/logging.h>
#include <sys/socket.h>

#include <map>
#include <utility>

#include "common/http/connection.h"
#include "common/log_limit.h"
#include "common/net/listening_socket.h"
#include "common/refusals.h"
#include "common/status.h"

namespace barnabas::http {
namespace {

constexpr Duration kPauseWithoutDescriptors = std::chrono::milliseconds(100);

class ThreadServer final : public Server, EventLoop::Watcher {
 public:
  ThreadServer(Fd socket, Endpoint endpoint, const Options& options, Handler handler)
      : options_(options),
        handler_(std::move(handler)),
        socket_(std::move(socket)),
        endpoint_(std::move(endpoint)),
        thread_(std::make_shared<LoopThread>("http")) {
    thread_->loop().post([this] { watch_ = thread_->loop().watch(socket_.get(), *this); });
  }

  ~ThreadServer() override {
    thread_->stop();
    if (watch_ != nullptr) thread_->loop().unwatch(watch_);
    connections_.clear();
  }

  Endpoint endpoint() const override { return endpoint_; }
  std::shared_ptr<EventLoop> loop() override { return {thread_, &thread_->loop()}; }

 private:
  void ready(uint32_t) override {
    if (!pauses_) accept_all();
  }

  void accept_all() {
    for (;;) {
      Fd socket(::accept4(socket_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
      if (socket.ok()) {
        admit(std::move(socket));
      } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
        pauses_ = true;
        thread_->loop().after(kPauseWithoutDescriptors, [this] {
          pauses_ = false;
          accept_all();
        });
        return;
      } else if (errno != EINTR && errno != ECONNABORTED) {
        return;
      }
    }
  }

  // A new connection is never refused, so a health probe gets through whatever others do.
  void make_room() {
    std::map<std::string_view, size_t> by_host;
    Connection* victim = nullptr;
    size_t open = 0;
    for (const auto& [connection, owner] : connections_) {
      if (connection->is_closed()) continue;
      ++by_host[connection->host()];
      ++open;
    }
    if (open < options_.max_connections) return;
    const auto rank = [&](const Connection& one) {
      return std::pair(by_host[one.host()], -one.active_at().time_since_epoch());
    };
    for (const auto& [connection, owner] : connections_) {
      if (!connection->is_closed() && (victim == nullptr || rank(*connection) > rank(*victim)))
        victim = connection;
    }
    if (const auto held_back = complaints_.admit(thread_->loop().woke_at())) {
      LOG(WARNING) << options_.name << " at " << endpoint_ << " has " << options_.max_connections
                   << " connections: closing the longest idle one from " << victim->host() << " ("
                   << *held_back << " more not shown)";
    }
    note_refusal(SharedLimit::kHttpConnections, victim->host());
    victim->close();
  }

  void limit_held_bytes() {
    if (options_.max_held_bytes == SIZE_MAX) return;
    size_t held = 0;
    Connection* largest = nullptr;
    for (const auto& [connection, owner] : connections_) {
      held += connection->held_bytes();
      if (largest == nullptr || connection->held_bytes() > largest->held_bytes())
        largest = connection;
    }
    if (largest == nullptr || held <= options_.max_held_bytes) return;
    if (const auto held_back = complaints_.admit(thread_->loop().woke_at())) {
      LOG(WARNING) << options_.name << " at " << endpoint_ << " holds more than "
                   << options_.max_held_bytes << " bytes: closing the largest connection, from "
                   << largest->host() << " (" << *held_back << " more not shown)";
    }
    note_refusal(SharedLimit::kHttpConnections, largest->host());
    largest->close();
  }

  void admit(Fd socket) {
    make_room();
    auto connection = std::make_shared<Connection>(
        std::move(socket), std::shared_ptr<EventLoop>(thread_, &thread_->loop()), options_,
        handler_, [this](Connection* gone) { connections_.erase(gone); },
        [this] { limit_held_bytes(); });
    connections_[connection.get()] = connection;
    connection->start();
  }

  const Options options_;
  Handler handler_;
  Fd socket_;
  const Endpoint endpoint_;
  LogLimit complaints_{std::chrono::seconds(1)};
  const std::shared_ptr<LoopThread> thread_;
  EventLoop::Watch* watch_ = nullptr;
  bool pauses_ = false;  // there was no descriptor left
  std::map<Connection*, std::shared_ptr<Connection>> connections_;
};

}  // namespace

Respond::~Respond() {
  if (loop_ == nullptr) return;
  (*this)({500, "text/plain; charset=utf-8", "the process sent no response\n"});
}

void Respond::operator()(Response response) {
  const std::shared_ptr<EventLoop> loop = std::exchange(loop_, nullptr);
  if (loop == nullptr) return;
  loop->post([connection = std::move(connection_), serial = serial_,
              response = std::move(response)]() mutable {
    if (const auto alive = connection.lock()) alive->answer(serial, std::move(response));
  });
}

absl::StatusOr<std::unique_ptr<Server>> Server::start(const Endpoint& at, const Options& options,
                                                      Handler handler) {
  ASSIGN_OR_RETURN(Fd socket, listening_socket(at));
  Endpoint endpoint = local_address(socket.get()).endpoint();
  if (!at.host.empty()) endpoint.host = at.host;
  return std::make_unique<ThreadServer>(std::move(socket), std::move(endpoint), options,
                                        std::move(handler));
}

}  // namespace barnabas::http
