// The audit log: failed logins, denied requests and administrative changes. The daemons write it
// to a file (security/audit). Callers must pass no password, token or key.

#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

namespace barnabas {

class Exposition;

enum class AuditKind { kLoginFailed, kDenied, kChange };

// Where a request came from. Empty fields are left out.
struct AuditSource {
  std::string_view principal = {};  // "User:alice"; for a failed login, the claimed name
  std::string_view host = {};
  std::string_view listener = {};
  std::string_view api = {};  // "Produce", "SaslAuthenticate", "/metrics"
  // An administrator's change. No other user's lines can displace it.
  bool is_privileged = false;
};

struct AuditField {
  std::string_view name;
  std::string_view value;  // any bytes: the log escapes and shortens them
  bool is_json = false;    // `value` is valid JSON on one line, and is written unchanged
};

class AuditLog {
 public:
  virtual ~AuditLog() = default;

  // Thread-safe, and never waits for the disk. The log applies its own rate limits.
  virtual void record(AuditKind /*kind*/, const AuditSource& /*source*/,
                      std::initializer_list<AuditField> /*fields*/) {}
  // Adds the log's metrics. Thread-safe.
  virtual void collect(Exposition& /*into*/) {}
  // Why the last write failed; empty if it did not. Thread-safe.
  virtual std::string trouble() { return ""; }

  // `mechanism`: "TLS", "PLAIN", "SCRAM-SHA-512", ...
  void login_failed(const AuditSource& source, std::string_view mechanism,
                    std::string_view reason) {
    record(AuditKind::kLoginFailed, source, {{"mechanism", mechanism}, {"reason", reason}});
  }
};

// Discards everything.
inline AuditLog& no_audit_log() {
  static AuditLog log;
  return log;
}

}  // namespace barnabas
