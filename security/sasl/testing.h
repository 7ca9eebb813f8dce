// For tests: a key that signs tokens, and its JWKS.

#pragma once

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>

#include <memory>
#include <string>
#include <utility>

namespace barnabas::sasl {

// ES256.
class TestSigner {
 public:
  explicit TestSigner(std::string id) : id_(std::move(id)) {}

  std::string jwks() const {
    unsigned char point[65];
    CHECK(EVP_PKEY_get_octet_string_param(key_.get(), OSSL_PKEY_PARAM_PUB_KEY, point, sizeof point,
                                          nullptr));
    return absl::StrCat(R"({"keys":[{"kty":"EC","crv":"P-256","kid":")", id_, R"(","x":")",
                        encode(point + 1, 32), R"(","y":")", encode(point + 33, 32), R"("}]})");
  }

  std::string sign(const std::string& claims, const std::string& algorithm = "ES256") const {
    const std::string header = absl::StrCat(R"({"alg":")", algorithm, R"(","kid":")", id_, R"("})");
    const std::string text =
        absl::WebSafeBase64Escape(header) + "." + absl::WebSafeBase64Escape(claims);
    const std::shared_ptr<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    unsigned char der[80];
    size_t size = sizeof der;
    CHECK(EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get()) == 1);
    CHECK(EVP_DigestSign(context.get(), der, &size,
                         reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1);
    const unsigned char* from = der;
    const std::shared_ptr<ECDSA_SIG> pair(d2i_ECDSA_SIG(nullptr, &from, static_cast<long>(size)),
                                          ECDSA_SIG_free);
    unsigned char raw[64];
    BN_bn2binpad(ECDSA_SIG_get0_r(pair.get()), raw, 32);
    BN_bn2binpad(ECDSA_SIG_get0_s(pair.get()), raw + 32, 32);
    return text + "." + encode(raw, sizeof raw);
  }

 private:
  static std::string encode(const unsigned char* bytes, size_t size) {
    return absl::WebSafeBase64Escape({reinterpret_cast<const char*>(bytes), size});
  }

  std::string id_;
  std::shared_ptr<EVP_PKEY> key_{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free};
};

}  // namespace barnabas::sasl
