#include "controller/server/controller_tls.h"

#include "common/status.h"

namespace barnabas::controller {

ControllerTls::ControllerTls(const ControllerConfig& config, AuditLog& audit,
                             const acl::Authorizer* authorizer)
    : status_(load(config, audit)) {
  if (authorizer == nullptr) return;
  grpc_options_.is_revoked_node = [authorizer](const Principal& caller, const std::string& host) {
    return authorizer->is_revoked_node(caller, host);
  };
}

absl::Status ControllerTls::load(const ControllerConfig& config, AuditLog& audit) {
  const tls::NodeName self{tls::Role::kController, config.node.value()};
  grpc_options_.nodes_log_in =
      config.login.has_value() &&
      !(config.tls.has_value() && tls::Context::names_node(*config.tls, self));
  if (config.tls.has_value()) {
    tls::Usage usage = tls::controller_usage(self, grpc_options_.nodes_log_in);
    usage.audit = &audit;
    ASSIGN_OR_RETURN(grpc_options_.accept_tls, contexts_.add(*config.tls, std::move(usage)));
    grpc_options_.also_accept_plaintext = config.accepts_plaintext;
    if (config.dials_tls) grpc_options_.dial_tls = grpc_options_.accept_tls;
  }
  if (config.metrics_tls.has_value()) {
    ASSIGN_OR_RETURN(metrics_, contexts_.add(*config.metrics_tls, tls::metrics_usage(self, audit)));
  }
  contexts_.start_reloading();
  return absl::OkStatus();
}

}  // namespace barnabas::controller
