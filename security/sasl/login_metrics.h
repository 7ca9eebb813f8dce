// Counters of a node's logins. Thread-safe.

#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>

#include "common/metrics/metrics.h"
#include "security/sasl/settings.h"

namespace barnabas::sasl {

// The mechanisms, in the order of their enum, and then the other ways to attempt a login.
enum class LoginKind { kPlain, kScramSha256, kScramSha512, kOAuthBearer, kGssapi, kHeader, kNone };
inline LoginKind login_kind(std::optional<Mechanism> mechanism) {
  return mechanism.has_value() ? static_cast<LoginKind>(*mechanism) : LoginKind::kNone;
}
const char* name_of(LoginKind kind);

// Why a connection was closed or a call refused, although no login failed.
enum class Drop { kLoginTimeout, kSessionExpired, kUnavailable };

class LoginMetrics {
 public:
  void count_success(LoginKind kind) { ++successes_[static_cast<size_t>(kind)]; }
  void count_failure(LoginKind kind) { ++failures_[static_cast<size_t>(kind)]; }
  void count_reauthentication() { ++reauthentications_; }
  void count_drop(Drop why) { ++drops_[static_cast<size_t>(why)]; }

  void collect(Exposition& into) const;

 private:
  static constexpr size_t kKinds = static_cast<size_t>(LoginKind::kNone) + 1;
  static constexpr size_t kDrops = static_cast<size_t>(Drop::kUnavailable) + 1;

  std::array<std::atomic<uint64_t>, kKinds> successes_{};
  std::array<std::atomic<uint64_t>, kKinds> failures_{};
  std::atomic<uint64_t> reauthentications_{0};
  std::array<std::atomic<uint64_t>, kDrops> drops_{};
};

}  // namespace barnabas::sasl
