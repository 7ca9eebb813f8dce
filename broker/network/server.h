// The listeners and their connections. Each loop has connections of its own, which never move.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include <memory>
#include <string>
#include <vector>

#include "broker/network/connection.h"

namespace barnabas::network {

class Server {
 public:
  Server(Transport& transport, std::vector<Executor*> loops, api::Services& services,
         ConnectionLimits limits);
  ~Server();

  // Opens the listener `name` at `at` and returns the bound endpoint. Connections are closed at
  // once until open() is called. `for_brokers`: clients have another listener, and this one still
  // accepts connections when clients have used up max.connections (KIP-402).
  absl::StatusOr<Endpoint> listen(const std::string& name, const Endpoint& at,
                                  bool for_brokers = false,
                                  SecurityProtocol protocol = SecurityProtocol::kPlaintext);
  void open();

  // Stops listening, gives connections a moment to send queued responses, and closes them. `done`
  // runs on `loop` when all are closed.
  void stop(Executor& loop, Task done);

 private:
  struct Shard;

  Transport& transport_;
  std::vector<Executor*> loops_;
  api::Services& services_;
  const ConnectionLimits limits_;
  std::vector<std::shared_ptr<Shard>> shards_;
  std::vector<std::unique_ptr<Listening>> listening_;
  std::shared_ptr<std::atomic<bool>> open_;
};

}  // namespace barnabas::network
