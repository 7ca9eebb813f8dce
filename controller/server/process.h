// A whole controller in this process: its loop, sockets, disk and store, the Controller and its
// Raft node composed of them. The daemon holds one, `barnabas dev` several.
//
//   constructor -> (its thread: load, listen) -> listening -> stop() -> ended -> destructor

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>

#include <memory>
#include <optional>

#include "common/acl/authorizer.h"
#include "common/grpc/real_transport.h"
#include "common/http/operations_port.h"
#include "common/metrics/conditions.h"
#include "common/net/event_loop.h"
#include "common/random.h"
#include "common/sasl/authenticator_threads.h"
#include "controller/server/config.h"
#include "controller/server/controller.h"
#include "controller/server/controller_tls.h"
#include "controller/server/observation.h"
#include "raft/node/node.h"
#include "storage/directory/data_directory.h"
#include "storage/disk/posix_disk.h"
#include "storage/kv/metadata_store.h"

namespace barnabas::controller {

class ControllerProcess {
 public:
  // On the controller's own thread, where they must not block.
  struct Events {
    absl::AnyInvocable<void(const Endpoint&)> listening = [](const Endpoint&) {};
    // Once. OK: it has stopped, and the destructor may come. Else: why it could not start.
    absl::AnyInvocable<void(const absl::Status&)> ended = [](const absl::Status&) {};
    // A broken invariant or disk. It must not return: nothing may be decided after it (S13).
    absl::AnyInvocable<void(const absl::Status&)> fatal;
  };

  // Begins to start and returns at once.
  ControllerProcess(ControllerConfig config, Events events);
  // After `ended`. Closes what is open, and makes the store durable.
  ~ControllerProcess();
  ControllerProcess(const ControllerProcess&) = delete;
  ControllerProcess& operator=(const ControllerProcess&) = delete;

  // Thread-safe. A leader hands over first, within a moment.
  void stop();

  // For what is to run beside the controller: it sees the controller from this loop only.
  EventLoop& loop() { return thread_.loop(); }
  // On the loop; nullptr until it has started.
  Controller* controller() { return controller_.get(); }
  raft::Node* node() { return node_.get(); }
  // Where metrics and health are served (metrics.address); nullopt: nowhere.
  std::optional<Endpoint> operations() const {
    return port_ == nullptr ? std::nullopt : std::optional<Endpoint>(port_->endpoint());
  }

 private:
  absl::Status open_port();
  void begin();
  absl::Status start();
  absl::Status load_store(const ScramUsers& initial_users);
  void serve_admin();
  absl::Status start_logins();
  bool nodes_log_in() const { return tls_.grpc_options().nodes_log_in; }
  Transport& transport() { return login_transport_ ? *login_transport_ : transport_; }

  const ControllerConfig config_;
  Events events_;
  const std::shared_ptr<Conditions> conditions_ = std::make_shared<Conditions>();
  const std::shared_ptr<const MemoryBudget> memory_;
  const std::unique_ptr<AuditLog> audit_;
  const std::unique_ptr<acl::Authorizer> authorizer_;  // null without authorizer.class.name
  sasl::AuthenticatorThreads logins_;
  const ControllerTls tls_;
  LoopThread thread_;
  const std::unique_ptr<Random> random_;
  RealTransport transport_;
  std::unique_ptr<Transport> login_transport_;  // null unless nodes log in
  storage::PosixDisk disk_;
  // On the loop, until it has stopped.
  std::unique_ptr<storage::DataDirectory> directory_;
  std::unique_ptr<storage::MetadataStore> store_;
  std::unique_ptr<Controller> controller_;
  std::unique_ptr<raft::Node> node_;
  std::unique_ptr<Listening> listening_;
  std::shared_ptr<ControllerObservation> observation_;
  std::unique_ptr<http::OperationsPort> port_;
  bool stopping_ = false;  // on the loop
  bool lacks_space_ = false;
};

}  // namespace barnabas::controller
