// Converts JSON Web Keys to PEM, the only form that the JWT library takes.

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>

#include <memory>

#include "security/sasl/json_fields.h"
#include "security/sasl/jwt.h"

namespace barnabas::sasl {
namespace {

constexpr int kMinRsaBits = 2048;
constexpr int kMaxRsaBits = 8192;

template <class T, void (*free)(T*)>
using Owned = std::unique_ptr<T, std::integral_constant<void (*)(T*), free>>;

struct Curve {
  const char* name;
  const char* algorithm;
  size_t coordinate_bytes;
};
constexpr Curve kCurves[] = {
    {"P-256", "ES256", 32}, {"P-384", "ES384", 48}, {"P-521", "ES512", 66}};

std::string bytes_field(const nlohmann::json& key, const char* name) {
  std::string bytes;
  return absl::WebSafeBase64Unescape(string_field(key, name), &bytes) ? bytes : "";
}

Owned<BIGNUM, BN_free> number_field(const nlohmann::json& key, const char* name) {
  const std::string bytes = bytes_field(key, name);
  return Owned<BIGNUM, BN_free>(BN_bin2bn(reinterpret_cast<const unsigned char*>(bytes.data()),
                                          static_cast<int>(bytes.size()), nullptr));
}

// Empty if OpenSSL rejects the parameters.
std::string public_key_pem(const char* type, OSSL_PARAM_BLD* builder) {
  const Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(builder));
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(
      EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* made = nullptr;
  if (parameters == nullptr || context == nullptr || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &made, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1) {
    return "";
  }
  const Owned<EVP_PKEY, EVP_PKEY_free> key(made);
  const Owned<BIO, BIO_free_all> out(BIO_new(BIO_s_mem()));
  if (out == nullptr || PEM_write_bio_PUBKEY(out.get(), key.get()) != 1) return "";
  char* data = nullptr;
  const auto size = static_cast<size_t>(BIO_get_mem_data(out.get(), &data));
  return std::string(data, size);
}

std::string rsa_pem(const nlohmann::json& key) {
  const auto modulus = number_field(key, "n");
  const auto exponent = number_field(key, "e");
  const Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free> builder(OSSL_PARAM_BLD_new());
  if (modulus == nullptr || exponent == nullptr || builder == nullptr) return "";
  const int bits = BN_num_bits(modulus.get());
  // With the exponent 1, every message is its own signature.
  const int exponent_bits = BN_num_bits(exponent.get());
  if (bits < kMinRsaBits || bits > kMaxRsaBits || exponent_bits < 2 || exponent_bits > 64)
    return "";
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  return public_key_pem("RSA", builder.get());
}

std::string ec_pem(const nlohmann::json& key, const Curve& curve) {
  std::string point = "\4";  // uncompressed
  for (const char* name : {"x", "y"}) {
    const std::string coordinate = bytes_field(key, name);
    if (coordinate.size() > curve.coordinate_bytes) return "";
    // Some providers drop leading zeros.
    point += std::string(curve.coordinate_bytes - coordinate.size(), '\0') + coordinate;
  }
  const Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free> builder(OSSL_PARAM_BLD_new());
  if (builder == nullptr) return "";
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.name, 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                   point.size());
  return public_key_pem("EC", builder.get());
}

// `pem` is empty if the key is not usable.
SigningKey signing_key(const nlohmann::json& key) {
  SigningKey out{string_field(key, "kid"), string_field(key, "alg"), ""};
  const std::string use = string_field(key, "use");
  if (!use.empty() && use != "sig") return out;
  const std::string type = string_field(key, "kty");
  if (type == "RSA") {
    for (const char* algorithm : {"", "RS256", "RS384", "RS512", "PS256", "PS384", "PS512"}) {
      if (out.algorithm == algorithm) out.pem = rsa_pem(key);
    }
  }
  for (const Curve& curve : kCurves) {
    if (type != "EC" || string_field(key, "crv") != curve.name) continue;
    if (out.algorithm.empty()) out.algorithm = curve.algorithm;
    if (out.algorithm == curve.algorithm) out.pem = ec_pem(key, curve);
  }
  ERR_clear_error();
  return out;
}

}  // namespace

absl::StatusOr<KeySet> parse_jwks(std::string_view text) {
  if (text.size() > kMaxJwksBytes) return absl::InvalidArgumentError("the JWKS is above 1 MiB");
  const nlohmann::json document = parse_json(text);
  const auto keys = document.find("keys");
  if (keys == document.end() || !keys->is_array()) {
    return absl::InvalidArgumentError("not a JWKS: expected JSON of the form {\"keys\": [...]}");
  }
  if (keys->size() > kMaxJwksKeys) {
    return absl::InvalidArgumentError(
        absl::StrCat("the JWKS has more than ", kMaxJwksKeys, " keys"));
  }
  KeySet out;
  for (const nlohmann::json& key : *keys) {
    if (SigningKey one = signing_key(key); !one.pem.empty()) out.push_back(std::move(one));
  }
  return out;
}

}  // namespace barnabas::sasl
