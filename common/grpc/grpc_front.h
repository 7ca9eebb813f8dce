// The listening socket of a gRPC server. It gives a connection to gRPC once the first byte
// shows whether the peer speaks TLS, so one port can serve both protocols while a cluster is being
// secured. Unlike gRPC's own listener, it survives running out of file descriptors.

#pragma once

#include <grpcpp/grpcpp.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "common/grpc/grpc_link.h"
#include "common/grpc/grpc_peers.h"
#include "common/net/event_loop.h"
#include "common/net/socket_address.h"
#include "common/timer.h"

namespace barnabas {

class GrpcFront final : private EventLoop::Watcher {
 public:
  // Before `builder` builds the server.
  GrpcFront(Fd socket, const GrpcOptions& options, grpc::ServerBuilder& builder);
  ~GrpcFront();

  uint16_t port() const { return local_address(socket_.get()).endpoint().port; }
  void start();                    // after the server has started
  void stop() { thread_.stop(); }  // before it shuts down
  // Thread-safe. Null if the connection is not accounted for.
  std::shared_ptr<GrpcPeer> find_peer(const Endpoint& peer) const {
    return peers_.has_value() ? peers_->find(peer) : nullptr;
  }

 private:
  struct Undecided;
  using Acceptor = std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor>;

  void ready(uint32_t events) override;
  void decide(Undecided& connection);

  const Fd socket_;
  const std::shared_ptr<tls::Context> context_;
  Acceptor tls_;        // nullptr without a context
  Acceptor plaintext_;  // nullptr: refused
  LoopThread thread_{"grpc-accept"};
  std::optional<GrpcPeers> peers_;
  EventLoop::Watch* watch_ = nullptr;
  Timer retry_timer_{thread_.loop()};
  uint64_t last_id_ = 0;
  std::map<uint64_t, std::unique_ptr<Undecided>> undecided_;
};

}  // namespace barnabas
