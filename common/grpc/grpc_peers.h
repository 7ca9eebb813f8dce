// Accounts for the connections of a gRPC server. gRPC collects a whole message, of any declared
// length, before it applies its size limit, and shows nothing of it until then. So this class asks
// the kernel how much each connection has received that no call has explained, charges that to the
// memory budget, and shuts down connections that exceed a limit. Nodes are exempt.

#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "common/limits/memory_budget.h"
#include "common/net/event_loop.h"
#include "common/net/socket_address.h"

namespace barnabas {

class GrpcPeer;

// One call's share of its connection. Thread-safe.
class GrpcUsage {
 public:
  enum class Stage : uint8_t {
    kLoggingIn,  // the body is not read yet
    kReading,
    kListening,  // a stream, which may stay silent
    kHolding,
  };

  // `peer` may be null.
  explicit GrpcUsage(std::shared_ptr<GrpcPeer> peer);
  GrpcUsage(const GrpcUsage&) = delete;
  GrpcUsage& operator=(const GrpcUsage&) = delete;
  ~GrpcUsage();

  void begin(Stage stage) { change(stage, 0, 0); }
  void received(size_t bytes) { change(Stage::kHolding, bytes, bytes); }
  void hold(size_t bytes) { change(Stage::kHolding, bytes, 0); }
  // These two apply to the whole connection.
  void logged_in(const std::string& user);
  void is_node();
  bool is_stranger() const;

 private:
  void change(Stage stage, size_t held_bytes, size_t received_bytes);

  const std::shared_ptr<GrpcPeer> peer_;
  Stage stage_ = Stage::kHolding;  // both under the peer's mutex
  size_t held_bytes_ = 0;
};

class GrpcPeers {
 public:
  // What a connection may send towards unfinished requests: before a login (with its TLS
  // handshake), and after one.
  static constexpr size_t kMaxStrangerBytes = size_t{64} << 10;
  static constexpr size_t kMaxUnfinishedBytes = size_t{32} << 20;
  // For a stranger's first call, and for its requests to arrive. And for a user's requests.
  static constexpr std::chrono::seconds kMaxStrangerWait{10};
  static constexpr std::chrono::seconds kMaxRequestWait{60};

  // `loop` must have stopped before this is destroyed.
  GrpcPeers(EventLoop& loop, std::shared_ptr<const MemoryBudget> memory);
  ~GrpcPeers();

  // On the loop, before gRPC gets the socket.
  void add(int socket);
  // Thread-safe. Null for a node, or if the connection is over.
  std::shared_ptr<GrpcPeer> find(const Endpoint& peer) const;

 private:
  friend class GrpcPeer;
  struct Table;

  const std::shared_ptr<Table> table_;
};

}  // namespace barnabas
