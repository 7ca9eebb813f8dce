// Key stores, the certificates that peers send, and the rules that map their subjects to names.

#include <glog/logging.h>

#include "common/tls/certificate.h"
#include "common/tls/name_rules.h"
#include "common/tls/openssl.h"
#include "common/tls/stores.h"
#include "common/tls/testing.h"
#include "tests/fuzz/fuzzer.h"

namespace barnabas::fuzz {
namespace {

Seeds certificate_seeds() {
  const tls::TestAuthority authority;
  const tls::Credentials own = tls::load_credentials(authority.settings("broker-1")).value();
  const tls::Owned<BIO> der(BIO_new(BIO_s_mem()));
  i2d_X509_bio(der.get(), tls::read_certificates(own.chain).at(0).get());
  return {own.key + own.chain, tls::text_of(der.get()), tls::test_java_key_store(),
          R"(RULE:^CN=(.*?),OU=(\w+)\/x$/$1@$2/L, RULE:.*/broker-1/,DEFAULT)"};
}

bool run_certificate(std::string_view input) {
  bool accepted = false;
  if (const auto rules = tls::NameRules::parse(input); rules.ok()) {
    accepted = rules->apply("CN=Alice,OU=apps/x").has_value();
  }
  const tls::Owned<X509> certificate(d2i_X509_bio(tls::reading_bio(input).get(), nullptr));
  if (certificate != nullptr) {
    const tls::CertificateInfo info = tls::describe(certificate.get());
    CHECK(info.subject.find('\0') == std::string::npos);
    CHECK(!info.node.has_value() || info.node->id >= 0);
    accepted = true;
  }
  const TlsSettings settings{.keystore = {.location = "file", .key_password = "hunter3"}};
  if (const auto own = tls::parse_stores(settings, {std::string(input), "", ""}); own.ok()) {
    CHECK(tls::describe_pem(own->chain).has_value());
    accepted = true;
  }
  return tls::Revocations::parse(input, "").ok() || accepted;
}

}  // namespace

const Fuzzer kCertificates{"certificates", certificate_seeds, run_certificate};

}  // namespace barnabas::fuzz
