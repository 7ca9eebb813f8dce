#include "common/tls/openssl.h"

#include <openssl/err.h>

namespace barnabas::tls {
namespace {

int copy_password(char* into, int size, int /*writing*/, void* password) {
  if (password == nullptr) return -1;
  const auto& text = *static_cast<const std::string*>(password);
  if (text.empty() || text.size() > static_cast<size_t>(size)) return -1;
  return static_cast<int>(text.copy(into, text.size()));
}

}  // namespace

std::string take_error() {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason == nullptr ? "unknown error" : reason;
}

Owned<BIO> reading_bio(std::string_view bytes) {
  return Owned<BIO>(
      BIO_new_mem_buf(bytes.empty() ? "" : bytes.data(), static_cast<int>(bytes.size())));
}

std::string text_of(BIO* memory) {
  std::string text(BIO_ctrl_pending(memory), '\0');
  BIO_read(memory, text.data(), static_cast<int>(text.size()));
  return text;
}

Certificates read_certificates(std::string_view pem) {
  ERR_clear_error();
  const Owned<BIO> in = reading_bio(pem);
  Certificates found;
  while (X509* next = PEM_read_bio_X509(in.get(), nullptr, copy_password, nullptr)) {
    found.emplace_back(next);
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) found.clear();
  ERR_clear_error();
  return found;
}

Owned<EVP_PKEY> read_private_key(std::string_view pem, const std::string& password) {
  std::string argument = password;
  Owned<EVP_PKEY> key(
      PEM_read_bio_PrivateKey(reading_bio(pem).get(), nullptr, copy_password, &argument));
  ERR_clear_error();
  return key;
}

std::string to_pem(X509* certificate) {
  const Owned<BIO> out(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(out.get(), certificate);
  return text_of(out.get());
}

std::string to_anchor_pem(X509* certificate) {
  const Owned<X509> copy(X509_dup(certificate));
  for (const int purpose : {NID_server_auth, NID_client_auth}) {
    X509_add1_trust_object(copy.get(), OBJ_nid2obj(purpose));
  }
  const Owned<BIO> out(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509_AUX(out.get(), copy.get());
  return text_of(out.get());
}

std::string serial_text(const ASN1_INTEGER* serial) {
  const Owned<BIO> out(BIO_new(BIO_s_mem()));
  i2a_ASN1_INTEGER(out.get(), serial);
  return text_of(out.get());
}

std::string to_pem(EVP_PKEY* key) {
  const Owned<BIO> out(BIO_new(BIO_s_mem()));
  PEM_write_bio_PrivateKey(out.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  return text_of(out.get());
}

}  // namespace barnabas::tls
