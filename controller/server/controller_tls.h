// A controller's TLS contexts, for its transport and its HTTP port.

#pragma once

#include <absl/status/status.h>

#include <memory>

#include "common/audit_log.h"
#include "common/grpc/grpc_link.h"
#include "common/tls/context_set.h"
#include "controller/server/config.h"
#include "security/acl/authorizer.h"

namespace barnabas::controller {

class ControllerTls {
 public:
  // Loads the certificates. `audit` and `authorizer`, which may be null, must outlive all
  // connections.
  ControllerTls(const ControllerConfig& config, AuditLog& audit, const acl::Authorizer* authorizer);

  // After an error the controller must not start.
  const absl::Status& status() const { return status_; }
  const GrpcOptions& grpc_options() const { return grpc_options_; }
  const std::shared_ptr<tls::Context>& metrics() const { return metrics_; }
  const tls::ContextSet& contexts() const { return contexts_; }

 private:
  absl::Status load(const ControllerConfig& config, AuditLog& audit);

  tls::ContextSet contexts_;
  GrpcOptions grpc_options_;
  std::shared_ptr<tls::Context> metrics_;
  const absl::Status status_;
};

}  // namespace barnabas::controller
