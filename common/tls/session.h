// One TLS connection over a non-blocking socket that the caller owns.
//
// OpenSSL would make a system call for each 16 KiB record. Here it works on per-thread buffers, so
// one call moves many records and an idle connection holds no buffer. One thread at a time.

#pragma once

#include <openssl/bio.h>
#include <openssl/types.h>
#include <sys/uio.h>

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/tls/context.h"

namespace barnabas::tls {

inline constexpr size_t kRecordBytes = size_t{16} << 10;  // plaintext in one record, at most

enum class Failure : uint8_t {
  kNone,
  kClosed,               // the peer closed the connection
  kNotTls,               // the peer sent something else
  kNoCommonProtocol,     // version or cipher suite
  kUntrusted,            // the peer's certificate: unknown CA or otherwise invalid
  kExpired,              // the peer's certificate: expired or not yet valid
  kRevoked,              // the peer's certificate or its CA
  kWrongHost,            // the peer's certificate
  kWrongIdentity,        // the peer's certificate: not the expected node, or no principal
  kNoCertificate,        // the peer sent none
  kCertificateRequired,  // the peer wants a certificate, and this side has none
  kCertificateRefused,   // the peer refused this side's certificate
  kOther,
};

class Session {
 public:
  // An accepted connection.
  Session(std::shared_ptr<const Context> context, int socket);
  // A dialled connection. `host` is the name or address that the caller asked for.
  Session(std::shared_ptr<const Context> context, int socket, const std::string& host);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  enum class Step : uint8_t { kDone, kWantRead, kWantWrite, kFailed };
  // Call it again when the socket is ready. With TLS 1.3 a client learns only from its first read
  // that the server refused its certificate.
  Step handshake();

  // Like sendmsg(): the count of bytes sent, or -1 with errno. The next call must begin with the
  // bytes that were not counted, because some of them are already encrypted.
  ssize_t send(std::span<const iovec> pieces);
  ssize_t send(std::string_view bytes);
  // Like recv(); call it until EAGAIN before waiting for the socket. Other errors set failure().
  ssize_t receive(std::span<char> into);

  struct Received {
    size_t bytes = 0;      // plaintext
    size_t consumed = 0;   // from the socket
    bool drained = false;  // the socket had no more
    bool ended = false;    // by the peer or an error; `bytes` is 0
  };
  // Reads the socket once, and decrypts every complete record into `first` and then `second`, which
  // must be larger than kRecordBytes. Do not mix it with receive().
  Received receive_many(std::span<char> first, std::span<char> second);

  // Sends close_notify if the socket has room.
  void shut_down();

  const Principal& principal() const { return principal_; }
  // Also after a failed verification.
  const std::optional<CertificateInfo>& peer_certificate() const { return peer_certificate_; }
  // The earliest expiry in a server's verified chain, in seconds since 1970; 0 without one.
  int64_t peer_expiry() const { return peer_expiry_; }
  std::string parameters() const;  // "TLSv1.3, TLS_AES_128_GCM_SHA256"
  Failure failure() const { return failure_; }
  const std::string& failure_text() const { return failure_text_; }  // safe to log
  // Counts a failed handshake of an accepted connection, and logs it at a limited rate.
  void report_failure(const Endpoint& peer) const;

  // OpenSSL's certificate verification callback.
  static int verify_peer(X509_STORE_CTX* check, void* /*unused*/);

 private:
  static const BIO_METHOD* bio_method();
  static int bio_read(BIO* bio, char* into, int size);
  static int bio_write(BIO* bio, const char* bytes, int size);

  void attach();
  bool accept_server(const CertificateInfo& certificate);
  bool accept_client(const CertificateInfo& certificate);
  // Fails the session if a revocation list names the peer's chain.
  bool check_revocation();
  // Keeps the first failure. Returns false.
  bool fail(Failure failure, std::string_view text);
  void fail_from_openssl();
  // Sends from the front of `bytes`. False, with errno, if some remain.
  bool write_socket(std::string_view& bytes) const;
  bool flush_unsent();
  size_t encrypt(std::span<const iovec> pieces, size_t skip, std::string& into);

  const std::shared_ptr<const Context> context_;
  const std::shared_ptr<const Loaded> loaded_;
  const int socket_;
  SSL* ssl_ = nullptr;
  std::string host_;
  bool accepts_nodes_ = false;

  std::optional<std::string_view> input_;  // set while OpenSSL reads from memory
  std::string unsent_;                     // ciphertext that the socket has not taken
  std::string* output_ = &unsent_;
  size_t uncounted_ = 0;  // plaintext bytes whose ciphertext ends in unsent_
  uint64_t records_with_key_ = 0;

  Principal principal_;
  std::optional<CertificateInfo> peer_certificate_;
  std::vector<CertificateId> peer_chain_;  // verified; empty without ssl.crl.location
  int64_t peer_expiry_ = 0;
  Failure failure_ = Failure::kNone;
  std::string failure_text_;
};

// For failures that are found before there is a Session.
void report_failed_handshake(const Context& context, const Endpoint& peer, std::string_view reason);

}  // namespace barnabas::tls
