#include "common/tls/java_key_store.h"

#include <openssl/err.h>
#include <openssl/sha.h>

#include <memory>

#include "common/bytes.h"

namespace barnabas::tls {
namespace {

constexpr int32_t kPrivateKeyTag = 1;
constexpr int32_t kTrustedCertificateTag = 2;
constexpr size_t kDigestBytes = SHA_DIGEST_LENGTH;

std::string sha1(const std::string& bytes) {
  std::string digest(kDigestBytes, '\0');
  EVP_Digest(bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(digest.data()), nullptr,
             EVP_sha1(), nullptr);
  return digest;
}

// Java hashes a password as UTF-16BE.
std::string java_characters(const std::string& password) {
  int size = 0;
  unsigned char* const wide =
      OPENSSL_utf82uni(password.data(), static_cast<int>(password.size()), nullptr, &size);
  if (wide == nullptr) return "";
  std::string out(reinterpret_cast<char*>(wide), static_cast<size_t>(size) - 2);  // without its NUL
  OPENSSL_free(wide);
  return out;
}

void read_java_certificate(ByteReader& in, int32_t version, Certificates& chain) {
  if (version == 2) in.read_bytes(in.read_uint16());  // "X.509"
  const std::string_view der = in.read_bytes(in.read_uint32());
  chain.emplace_back(d2i_X509_bio(reading_bio(der).get(), nullptr));
  if (chain.back() == nullptr) in.fail("a certificate is damaged");
}

JavaKeyEntry read_java_entry(ByteReader& in, int32_t version) {
  JavaKeyEntry entry;
  const int32_t tag = in.read_int32();
  if (tag != kPrivateKeyTag && tag != kTrustedCertificateTag)
    in.fail("an entry has an unknown type");
  in.read_bytes(in.read_uint16());  // alias
  in.read_int64();                  // time of creation
  uint32_t count = 1;
  if (tag == kPrivateKeyTag) {
    entry.protected_key = in.read_bytes(in.read_uint32());
    count = in.read_uint32();
  }
  if (count == 0) in.fail("a key has no certificate");
  while (in.ok() && entry.chain.size() < count) read_java_certificate(in, version, entry.chain);
  return entry;
}

}  // namespace

absl::StatusOr<std::vector<JavaKeyEntry>> read_java_key_store(std::string_view bytes,
                                                              const std::string& password) {
  ByteReader in(bytes);
  in.read_int32();
  const int32_t version = in.read_int32();
  if (version != 1 && version != 2) in.fail("the version is unknown");
  std::vector<JavaKeyEntry> entries;
  for (const uint32_t count = in.read_uint32(); in.ok() && entries.size() < count;) {
    entries.push_back(read_java_entry(in, version));
  }
  ERR_clear_error();
  const std::string content(bytes.substr(0, in.position()));
  const std::string_view digest = in.read_bytes(kDigestBytes);
  if (!in.ok()) return in.status();
  if (!password.empty() &&
      digest != sha1(java_characters(password) + "Mighty Aphrodite" + content)) {
    return absl::UnauthenticatedError("the digest differs");
  }
  return entries;
}

// The protected bytes are a salt, the PKCS#8 key XOR a chain of digests, and a digest of the key.
Owned<EVP_PKEY> recover_java_key(std::string_view protected_key, const std::string& password) {
  const std::unique_ptr<X509_SIG, decltype(&X509_SIG_free)> wrapper(
      d2i_PKCS8_bio(reading_bio(protected_key).get(), nullptr), X509_SIG_free);
  ERR_clear_error();
  if (wrapper == nullptr) return nullptr;
  const ASN1_OCTET_STRING* octets = nullptr;
  X509_SIG_get0(wrapper.get(), nullptr, &octets);
  const std::string_view bytes(reinterpret_cast<const char*>(ASN1_STRING_get0_data(octets)),
                               static_cast<size_t>(ASN1_STRING_length(octets)));
  if (bytes.size() <= 2 * kDigestBytes) return nullptr;
  const std::string secret = java_characters(password);
  std::string pad(bytes.substr(0, kDigestBytes));
  std::string plain(bytes.substr(kDigestBytes, bytes.size() - 2 * kDigestBytes));
  for (size_t i = 0; i < plain.size(); ++i) {
    if (i % kDigestBytes == 0) pad = sha1(secret + pad);
    plain[i] = static_cast<char>(plain[i] ^ pad[i % kDigestBytes]);
  }
  if (!bytes.ends_with(sha1(secret + plain))) return nullptr;
  Owned<EVP_PKEY> key(d2i_PrivateKey_bio(reading_bio(plain).get(), nullptr));
  ERR_clear_error();
  return key;
}

}  // namespace barnabas::tls
