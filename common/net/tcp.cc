#include "common/net/tcp.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/log_limit.h"
#include "common/net/probe.h"
#include "common/net/resolver.h"
#include "common/net/tcp_link.h"
#include "common/net/tcp_listener.h"

namespace barnabas {
namespace {

EventLoop& event_loop(Executor& executor) {
  auto* loop = dynamic_cast<EventLoop*>(&executor);
  CHECK(loop != nullptr) << "the TCP transport works on EventLoops only";
  return *loop;
}

}  // namespace

struct TcpTransport::Shared {
  explicit Shared(TcpOptions o)
      : options(std::move(o)), admission(std::make_shared<Admission>(options)) {
    if (options.accept_tls.empty()) return;
    const size_t slots = options.max_handshakes;
    const size_t threads = std::clamp<size_t>(options.handshake_threads, 1, slots);
    for (size_t i = 0; i < threads; ++i) {
      handshakes.push_back(std::make_unique<TlsAcceptor>(
          "tls-" + std::to_string(i), slots / threads, options.handshake_timeout));
    }
  }
  const TcpOptions options;
  const std::shared_ptr<Admission> admission;
  Resolver resolver;
  std::vector<std::unique_ptr<TlsAcceptor>> handshakes;
};

TcpTransport::TcpTransport(TcpOptions options)
    : shared_(std::make_unique<Shared>(std::move(options))) {}
TcpTransport::~TcpTransport() = default;

void TcpTransport::set_connection_limits(const TcpOptions& options) {
  shared_->admission->set_limits(options);
}
size_t TcpTransport::connections() const { return shared_->admission->count(); }
TcpStats TcpTransport::stats() const { return shared_->admission->stats(); }

absl::StatusOr<std::unique_ptr<Listening>> TcpTransport::listen(const Endpoint& at,
                                                                std::vector<Channel> channels,
                                                                std::vector<Executor*> loops,
                                                                Accept accept) {
  return listen_as("", at, std::move(channels), std::move(loops), std::move(accept));
}

absl::StatusOr<std::unique_ptr<Listening>> TcpTransport::listen_as(const std::string& name,
                                                                   const Endpoint& at,
                                                                   std::vector<Channel> channels,
                                                                   std::vector<Executor*> loops,
                                                                   Accept accept) {
  CHECK(!loops.empty() && !channels.empty());
  std::vector<EventLoop*> event_loops;
  for (Executor* loop : loops) event_loops.push_back(&event_loop(*loop));
  ListenerTls security;
  const auto& contexts = shared_->options.accept_tls;
  if (const auto found = contexts.find(name); found != contexts.end()) {
    CHECK(found->second != nullptr);
    security.context = found->second;
    for (const auto& acceptor : shared_->handshakes) security.handshakes.push_back(acceptor.get());
  }
  return listen_tcp(at, channels.front(), std::move(event_loops), shared_->options,
                    shared_->admission, std::move(security), std::move(accept));
}

LinkPtr TcpTransport::dial(const Endpoint& to, Channel, Executor& executor, LinkSink& sink) {
  auto link = std::make_unique<TcpLink>(event_loop(executor), shared_->options, to, sink);
  if (const auto numeric = numeric_address(to)) {
    link->connect_to({*numeric});
    return link;
  }
  const auto resolved = [self = link.get()](Resolver::Addresses found) {
    if (found.ok()) return self->connect_to(*std::move(found));
    // A restarting pod has no name, and its peers dial it many times a second.
    static LogLimit limit(std::chrono::seconds(1));
    LOG_IF(WARNING, limit.admit(system_clock().now()).has_value()) << found.status().message();
    self->fail(Close::kTimeout);
  };
  shared_->resolver.resolve(to, executor, link->tasks().guard(resolved));
  return link;
}

void TcpTransport::probe(const Endpoint& to, Executor& executor, ProbeDone done) {
  EventLoop& loop = event_loop(executor);
  shared_->resolver.resolve(to, executor,
                            [&loop, timeout = shared_->options.probe_timeout,
                             done = std::move(done)](Resolver::Addresses found) mutable {
                              if (!found.ok()) return done(Probe::kUnknown);
                              probe_tcp(*std::move(found), loop, timeout, std::move(done));
                            });
}

}  // namespace barnabas
