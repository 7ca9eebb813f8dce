// Certificate revocation lists (ssl.crl.location). They are checked here and not by OpenSSL, so
// that gRPC's connections and those that are already open get the same verdict.

#pragma once

#include <absl/status/statusor.h>

#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "common/tls/certificate.h"

namespace barnabas::tls {

class Revocations {
 public:
  // `bytes` holds one list in DER, or several in PEM. A certificate in the PEM text `issuers` must
  // have signed each. A list whose next update is overdue stays in force.
  static absl::StatusOr<Revocations> parse(std::string_view bytes, std::string_view issuers);

  bool empty() const { return revoked_.empty(); }
  bool contains(const CertificateId& certificate) const { return revoked_.contains(certificate); }

 private:
  std::set<CertificateId> revoked_;
};

}  // namespace barnabas::tls
