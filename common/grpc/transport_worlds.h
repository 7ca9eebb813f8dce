// Fixtures for the transport's contract tests: two endpoints over TCP, over gRPC and in the
// simulator, with the same limits.

#pragma once

#include <functional>
#include <utility>

#include "common/grpc/grpc_link.h"
#include "common/net/event_loop.h"
#include "common/net/tcp.h"
#include "common/sim/sim_transport.h"
#include "common/transport.h"

namespace barnabas {

constexpr size_t kQueueLimit = 1024 * 1024;
constexpr size_t kFrameLimit = 6 * 1024 * 1024;

// Two endpoints that can reach each other, and their clock.
class World {
 public:
  virtual ~World() = default;
  virtual Transport& server() = 0;
  virtual Transport& client() = 0;
  virtual Executor& server_loop() = 0;
  virtual Executor& client_loop() = 0;
  virtual Channel channel() = 0;
  bool is_grpc() { return channel() == Channel::kRaft; }
  virtual bool run(std::function<bool()> done, Duration limit) = 0;
};

class TcpWorld final : public World {
 public:
  Transport& server() override { return transport_; }
  Transport& client() override { return transport_; }
  Executor& server_loop() override { return loop_; }
  Executor& client_loop() override { return loop_; }
  Channel channel() override { return Channel::kFetch; }
  bool run(std::function<bool()> done, Duration limit) override {
    return loop_.run_until(std::move(done), loop_.now() + limit);
  }

 private:
  static TcpOptions options() {
    TcpOptions options;
    options.max_queued_bytes = kQueueLimit;
    options.max_frame_bytes = kFrameLimit;
    return options;
  }
  EventLoop loop_;
  TcpTransport transport_{options()};
};

class GrpcWorld final : public World {
 public:
  Transport& server() override { return server_; }
  Transport& client() override { return client_; }
  Executor& server_loop() override { return loop_; }
  Executor& client_loop() override { return loop_; }
  Channel channel() override { return Channel::kRaft; }
  bool run(std::function<bool()> done, Duration limit) override {
    return loop_.run_until(std::move(done), loop_.now() + limit);
  }

 private:
  static GrpcOptions options() {
    GrpcOptions options;
    options.max_queued_bytes = kQueueLimit;
    options.max_message_bytes = kFrameLimit;
    return options;
  }
  EventLoop loop_;
  GrpcTransport server_{options()};
  GrpcTransport client_{options()};
};

class SimWorld final : public World {
 public:
  explicit SimWorld(Channel channel) : channel_(channel) {
    network_.options().max_queued_bytes = kQueueLimit;
    network_.options().max_frame_bytes = kFrameLimit;
    network_.options().max_grpc_message_bytes = kFrameLimit;
  }
  Transport& server() override { return server_; }
  Transport& client() override { return client_; }
  Executor& server_loop() override { return server_loop_; }
  Executor& client_loop() override { return client_loop_; }
  Channel channel() override { return channel_; }
  bool run(std::function<bool()> done, Duration limit) override {
    return simulation_.run_until(std::move(done), simulation_.now() + limit);
  }

 private:
  const Channel channel_;
  Simulation simulation_{7};
  SimNetwork network_{simulation_};
  SimExecutor& server_loop_ = simulation_.start_node("server");
  SimExecutor& client_loop_ = simulation_.start_node("client");
  SimTransport server_{network_, "server"};
  SimTransport client_{network_, "client"};
};

}  // namespace barnabas
