#include "broker/server/broker_tls.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/status.h"

namespace barnabas::broker {

absl::Status BrokerTls::load(const BrokerConfig& config, AuditLog& audit) {
  const tls::NodeName self{tls::Role::kBroker, config.node.value()};
  const bool has_tls_login =
      config.controller_login.has_value() && config.controller_tls.has_value();
  overrides_logins_ = has_tls_login && tls::Context::names_node(*config.controller_tls, self);
  for (const ListenerConfig& listener : config.listeners) {
    if (!config.logins_may_be_brokers || !uses_tls(listener.protocol)) continue;
    overrides_logins_ |= tls::Context::names_node(listener.tls, self);
  }
  logs_in_at_controllers_ =
      config.controller_login.has_value() && !(has_tls_login && overrides_logins_);
  const bool logs_in = config.broker_login.has_value() && !overrides_logins_;
  const auto inter_broker =
      std::ranges::find(config.listeners, config.inter_broker_listener, &ListenerConfig::name);
  const bool brokers_use_tls =
      inter_broker != config.listeners.end() && uses_tls(inter_broker->protocol);
  for (const ListenerConfig& listener : config.listeners) {
    if (!uses_tls(listener.protocol)) continue;
    tls::Usage usage{.name = listener.name,
                     .self = self,
                     .names_clients = !uses_sasl(listener.protocol),
                     .audit = &audit};
    // Other listeners accept brokers too, so that a rolling restart can change the inter-broker
    // listener. A listener with other CAs must not: a CA for clients could then certify a broker.
    if (!brokers_use_tls || listener.tls.truststore == inter_broker->tls.truststore) {
      usage.accepts_nodes = tls::Role::kBroker;
    }
    // A password goes only to a host that its certificate names.
    if (listener.name == config.inter_broker_listener && !logs_in) {
      usage.dials_nodes = tls::Role::kBroker;
    }
    ASSIGN_OR_RETURN(listeners_[listener.name], contexts_.add(listener.tls, std::move(usage)));
  }
  if (brokers_use_tls) {
    inter_broker_ = listeners_.at(inter_broker->name);
    LOG_IF(WARNING, !logs_in && !inter_broker_->loaded()->is_node)
        << "brokers cannot replicate over " << inter_broker->name << ": its certificate names no "
        << "node. Use one from `barnabas tls init`, or set ssl.node.mapping.rules";
  }
  if (config.controller_tls.has_value()) {
    ASSIGN_OR_RETURN(controllers_,
                     contexts_.add(*config.controller_tls,
                                   tls::controller_usage(self, logs_in_at_controllers_)));
  }
  if (config.metrics_tls.has_value()) {
    ASSIGN_OR_RETURN(metrics_, contexts_.add(*config.metrics_tls, tls::metrics_usage(self, audit)));
  }
  if (uses_tls(config.registry.protocol)) {
    tls::Usage usage = tls::metrics_usage(self, audit);
    usage.name = kRegistryListener;
    ASSIGN_OR_RETURN(registry_, contexts_.add(config.registry.tls, std::move(usage)));
  }
  contexts_.start_reloading();
  return absl::OkStatus();
}

absl::Status BrokerTls::use_stores(const BrokerConfig& config, bool validate_only) const {
  absl::Status status;
  const auto use = [&](tls::Context* context, const TlsSettings& settings, bool accepts_nodes) {
    if (context == nullptr) return;
    const tls::Stores stores{settings.keystore, settings.truststore, accepts_nodes};
    status.Update(annotate(context->replace_stores(stores, validate_only),
                           "TLS of listener " + context->usage().name));
  };
  const auto inter_broker =
      std::ranges::find(config.listeners, config.inter_broker_listener, &ListenerConfig::name);
  for (const ListenerConfig& listener : config.listeners) {
    if (!uses_tls(listener.protocol)) continue;
    // As in load(): a listener with other CAs than the inter-broker one accepts no broker.
    use(listeners_.at(listener.name).get(), listener.tls,
        inter_broker_ == nullptr || listener.tls.truststore == inter_broker->tls.truststore);
  }
  use(controllers_.get(), config.controller_tls.value_or(TlsSettings()), true);
  use(metrics_.get(), config.metrics_tls.value_or(TlsSettings()), true);
  use(registry_.get(), config.registry.tls, true);
  return status;
}

void BrokerTls::raise_conditions(Conditions::Raise raise) const {
  if (inter_broker_ == nullptr || !inter_broker_->usage().dials_nodes.has_value() ||
      inter_broker_->loaded()->is_node) {
    return;
  }
  raise(Condition::kReplicationImpossible,
        "the certificate of " + inter_broker_->usage().name + " names no node");
}

TcpOptions BrokerTls::add_to(TcpOptions options) const {
  options.accept_tls = listeners_;
  options.dial_tls = inter_broker_;
  return options;
}

GrpcOptions BrokerTls::grpc_options() const {
  return {.dial_tls = controllers_, .nodes_log_in = logs_in_at_controllers_};
}

}  // namespace barnabas::broker
