// Charges one connection's work to its quotas, and says until when the connection must stay muted
// (KIP-219). Used on the connection's loop only.

#pragma once

#include <array>
#include <memory>
#include <string>

#include "broker/quota/quotas.h"

namespace barnabas::quota {

class ClientThrottle {
 public:
  // The longest wait for request_percentage, and for a new connection.
  static constexpr Duration kMaxShortThrottle = std::chrono::seconds(1);
  // How far a client may get ahead of its quota through other connections, before its requests wait
  // to be handled. A client with few connections that obeys its throttle times never gets so far.
  static constexpr Duration kMaxLead = std::chrono::seconds(10);

  explicit ClientThrottle(Quotas& quotas) : quotas_(quotas) {}

  // False: the address opens connections too fast, and this one must be closed.
  bool admit(std::string_view address, Instant now);

  // Call before each request: the client id and the quotas may have changed.
  void identify(std::string_view principal, std::string_view client_id, Instant now);
  // Lifts all quotas from a connection that a broker uses.
  void exempt();

  // Bytes, partitions, or for kRequestQuota the seconds of an I/O thread.
  void charge(QuotaKind kind, double amount, Instant now);
  // Like charge(), but charges nothing and returns false while this quota is in debt (KIP-599).
  bool charge_unless_exceeded(QuotaKind kind, double amount, Instant now);
  // The time until this quota is out of debt, counting the requests of all connections.
  Duration debt(QuotaKind kind, Instant now) const;
  // The most that one fetch should return, so that its throttle time stays short.
  size_t max_fetch_bytes() const;

  Instant muted_until() const { return muted_until_; }
  int32_t throttle_ms(Instant now) const;

 private:
  void throttle(QuotaKind kind, Duration wait, Instant now);

  Quotas& quotas_;
  uint64_t version_ = 0;
  bool exempt_ = false;
  std::string principal_;
  std::string client_id_;
  std::array<std::shared_ptr<Meter>, metadata::kConnectionQuota> meters_;  // by QuotaKind
  Instant muted_until_ = Instant::min();
};

}  // namespace barnabas::quota
