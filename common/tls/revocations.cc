#include "common/tls/revocations.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <vector>

#include "common/tls/openssl.h"

namespace barnabas::tls {
namespace {

// Empty if one is damaged.
std::vector<Owned<X509_CRL>> read_revocation_lists(std::string_view bytes) {
  ERR_clear_error();
  std::vector<Owned<X509_CRL>> lists;
  const Owned<BIO> in = reading_bio(bytes);
  if (bytes.find("-----BEGIN ") == std::string_view::npos) {
    lists.emplace_back(d2i_X509_CRL_bio(in.get(), nullptr));
    if (lists[0] == nullptr || BIO_ctrl_pending(in.get()) > 0) lists.clear();
  } else {
    char no_password[] = "";
    while (X509_CRL* next = PEM_read_bio_X509_CRL(in.get(), nullptr, nullptr, no_password)) {
      lists.emplace_back(next);
    }
    if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) lists.clear();
  }
  ERR_clear_error();
  return lists;
}

}  // namespace

absl::StatusOr<Revocations> Revocations::parse(std::string_view bytes, std::string_view issuers) {
  const std::vector<Owned<X509_CRL>> lists = read_revocation_lists(bytes);
  if (lists.empty()) return absl::InvalidArgumentError("has no revocation list, or a damaged one");
  const Certificates authorities = read_certificates(issuers);
  Revocations out;
  for (const Owned<X509_CRL>& list : lists) {
    const auto issuer = std::ranges::find_if(authorities, [&](const Owned<X509>& ca) {
      return X509_NAME_cmp(X509_get_subject_name(ca.get()), X509_CRL_get_issuer(list.get())) == 0 &&
             X509_CRL_verify(list.get(), X509_get0_pubkey(ca.get())) == 1;
    });
    ERR_clear_error();
    if (issuer == authorities.end()) {
      return absl::InvalidArgumentError(
          "has a list that no known CA has signed. Add its CA to the trust store");
    }
    const std::string name = describe(issuer->get()).subject;
    const STACK_OF(X509_REVOKED)* const entries = X509_CRL_get_REVOKED(list.get());
    for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
      out.revoked_.insert(
          {name, serial_text(X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i)))});
    }
  }
  return out;
}

}  // namespace barnabas::tls
