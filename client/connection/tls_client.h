// TLS for the clients in this folder: their shared context, and advice when a connection fails.

#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/connection/connection_settings.h"
#include "client/connection/problem.h"
#include "client/connection/wire.h"

namespace barnabas::tls {
class Context;
}

namespace barnabas::client {

// Loads the stores once per process. Thread-safe.
absl::StatusOr<std::shared_ptr<tls::Context>> tls_context(const TlsSettings& settings);
// For librdkafka's enable.ssl.certificate.verification=false. It changes that shared context.
absl::Status skip_certificate_checks(const TlsSettings& settings);

// Why the last step on `wire` failed, if TLS or its absence is the reason; otherwise OK.
absl::Status tls_error(const Wire& wire, const Endpoint& peer);
// Adds the usual cause and its fix to an error.
absl::Status with_advice(absl::Status status, const std::string& cause, const std::string& fix);
// Fails for the errors of tls_context(), tls_error() and with_advice().
Result<void> rule_out_tls_error(const absl::Status& status, const std::string& tried);
// gRPC hides why a connection failed. This connects again to find out whether TLS is the reason.
Result<void> diagnose_controller_tls(const ConnectionSettings& settings,
                                     const std::string& endpoint, const std::string& tried);

struct RdkafkaTls {
  std::vector<std::pair<std::string, std::string>> properties;
  std::vector<Fd> files;  // in memory; they must stay open until rd_kafka_new() returns
};
// librdkafka gets checked PEM, so it accepts the same stores as the other clients.
absl::StatusOr<RdkafkaTls> rdkafka_tls(const TlsSettings& settings);

}  // namespace barnabas::client
