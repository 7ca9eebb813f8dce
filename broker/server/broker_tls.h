// A broker's TLS contexts, for its transport and its HTTP ports.

#pragma once

#include <absl/status/status.h>

#include <map>
#include <memory>
#include <string>

#include "broker/config/config.h"
#include "common/audit_log.h"
#include "common/grpc/grpc_link.h"
#include "common/net/tcp.h"
#include "common/tls/context_set.h"

namespace barnabas::broker {

class BrokerTls {
 public:
  // Loads the certificates. `audit` must outlive all connections.
  BrokerTls(const BrokerConfig& config, AuditLog& audit) : status_(load(config, audit)) {}

  // After an error the broker must not start.
  const absl::Status& status() const { return status_; }
  TcpOptions add_to(TcpOptions options) const;
  GrpcOptions grpc_options() const;
  const std::shared_ptr<tls::Context>& metrics() const { return metrics_; }
  const std::shared_ptr<tls::Context>& registry() const { return registry_; }
  const tls::ContextSet& contexts() const { return contexts_; }
  // Gives each context the key store and trust store that `config` has for it. Any thread.
  absl::Status use_stores(const BrokerConfig& config, bool validate_only) const;
  // Whether the settings ask for logins between nodes, although a certificate names this node.
  bool overrides_logins() const { return overrides_logins_; }
  bool logs_in_at_controllers() const { return logs_in_at_controllers_; }
  void raise_conditions(Conditions::Raise raise) const;  // any thread

 private:
  absl::Status load(const BrokerConfig& config, AuditLog& audit);

  tls::ContextSet contexts_;
  std::map<std::string, std::shared_ptr<tls::Context>> listeners_;
  std::shared_ptr<tls::Context> inter_broker_;
  std::shared_ptr<tls::Context> controllers_;
  std::shared_ptr<tls::Context> metrics_;
  std::shared_ptr<tls::Context> registry_;
  bool overrides_logins_ = false;
  bool logs_in_at_controllers_ = false;
  const absl::Status status_;
};

}  // namespace barnabas::broker
