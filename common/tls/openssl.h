// Ownership of OpenSSL objects, and conversions between them and text. Private to this folder.

#pragma once

#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::tls {

struct Free {
  void operator()(BIO* bio) const { BIO_free(bio); }
  void operator()(BIGNUM* number) const { BN_free(number); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(GENERAL_NAMES* names) const { GENERAL_NAMES_free(names); }
  void operator()(PKCS12* store) const { PKCS12_free(store); }
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(X509_CRL* list) const { X509_CRL_free(list); }
  void operator()(X509_EXTENSION* extension) const { X509_EXTENSION_free(extension); }
  void operator()(X509_STORE_CTX* check) const { X509_STORE_CTX_free(check); }
};
template <class T>
using Owned = std::unique_ptr<T, Free>;
using Certificates = std::vector<Owned<X509>>;

// The reason of this thread's oldest error. Clears the error queue.
std::string take_error();

// Reads `bytes`, which must outlive it.
Owned<BIO> reading_bio(std::string_view bytes);
std::string text_of(BIO* memory);

// Skips other PEM blocks. Empty if a certificate is damaged or cut short.
Certificates read_certificates(std::string_view pem);
// nullptr if there is none. Never prompts for a password.
Owned<EVP_PKEY> read_private_key(std::string_view pem, const std::string& password = "");
std::string to_pem(X509* certificate);
std::string to_pem(EVP_PKEY* key);  // unencrypted PKCS#8
// In the form that makes OpenSSL accept a chain that ends there, even if it is not a root.
std::string to_anchor_pem(X509* certificate);
std::string serial_text(const ASN1_INTEGER* serial);

}  // namespace barnabas::tls
