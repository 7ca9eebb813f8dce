// The data path of a Session.

#include <glog/logging.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "common/tls/session.h"

namespace barnabas::tls {
namespace {

// Per system call. Both stay in the L2 cache. The first also bounds the ciphertext that a
// connection holds while its peer does not read.
constexpr size_t kSendBatchBytes = size_t{128} << 10;
constexpr size_t kReceiveBatchBytes = size_t{256} << 10;
// Named limit: alerts that a peer provokes without reading them.
constexpr size_t kMaxUnsentBytes = 2 * kSendBatchBytes;
// RFC 8446, section 5.5, allows 2^24.5 records with one AES-GCM key.
constexpr uint64_t kRecordsPerKey = uint64_t{1} << 23;

struct ThreadBuffers {
  std::string encrypted;
  std::string gathered;  // small pieces, until they fill a record
  std::unique_ptr<char[]> received = std::make_unique_for_overwrite<char[]>(kReceiveBatchBytes);
};

ThreadBuffers& thread_buffers() {
  thread_local ThreadBuffers buffers;
  return buffers;
}

ssize_t read_socket(int socket, char* into, size_t size) {
  for (;;) {
    const ssize_t got = ::recv(socket, into, size, 0);
    if (got >= 0 || errno != EINTR) return got;
  }
}

}  // namespace

const BIO_METHOD* Session::bio_method() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "barnabas");
    BIO_meth_set_read(made, bio_read);
    BIO_meth_set_write(made, bio_write);
    BIO_meth_set_ctrl(made, [](BIO*, int command, auto argument, void*) -> decltype(argument) {
      return command == BIO_CTRL_FLUSH ? 1 : 0;
    });
    return made;
  }();
  return method;
}

void Session::attach() {
  ssl_ = SSL_new(loaded_->ssl.get());
  BIO* const bio = BIO_new(bio_method());
  CHECK(ssl_ != nullptr && bio != nullptr) << "out of memory";
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
}

// OpenSSL asks for exactly one header or one record body, so it never holds a second record.
int Session::bio_read(BIO* bio, char* into, int size) {
  Session& self = *static_cast<Session*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  if (!self.input_.has_value()) {
    const ssize_t got = read_socket(self.socket_, into, static_cast<size_t>(size));
    if (got < 0 && errno == EAGAIN) BIO_set_retry_read(bio);
    return static_cast<int>(got);
  }
  if (self.input_->empty()) {
    BIO_set_retry_read(bio);
    return -1;
  }
  const size_t copied = self.input_->copy(into, static_cast<size_t>(size));
  self.input_->remove_prefix(copied);
  return static_cast<int>(copied);
}

int Session::bio_write(BIO* bio, const char* bytes, int size) {
  Session& self = *static_cast<Session*>(BIO_get_data(bio));
  if (self.unsent_.size() > kMaxUnsentBytes) {
    self.fail(Failure::kOther, "it does not read the alerts that it causes");
    return -1;
  }
  self.output_->append(bytes, static_cast<size_t>(size));
  return size;
}

bool Session::write_socket(std::string_view& bytes) const {
  ssize_t sent = 0;
  do {
    sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  } while (sent < 0 && errno == EINTR);
  if (sent < 0) return false;
  bytes.remove_prefix(static_cast<size_t>(sent));
  errno = EAGAIN;  // a short write means that the socket is full
  return bytes.empty();
}

bool Session::flush_unsent() {
  if (unsent_.empty()) return true;
  std::string_view rest = unsent_;
  if (!write_socket(rest)) {
    unsent_.erase(0, unsent_.size() - rest.size());
    return false;
  }
  std::string().swap(unsent_);  // frees the memory
  return true;
}

// Encrypts one batch of `pieces`, after their first `skip` bytes. Returns its plaintext size.
// Every record but the last is full; only bytes around the end of a piece are copied for that.
size_t Session::encrypt(std::span<const iovec> pieces, size_t skip, std::string& into) {
  std::string& gathered = thread_buffers().gathered;
  gathered.clear();
  output_ = &into;
  size_t done = 0;
  const auto write_record = [&](std::string_view bytes) {
    if (SSL_write(ssl_, bytes.data(), static_cast<int>(bytes.size())) <= 0) fail_from_openssl();
    done += bytes.size();
    ++records_with_key_;
  };
  if (records_with_key_ >= kRecordsPerKey && SSL_version(ssl_) == TLS1_3_VERSION) {
    records_with_key_ = 0;
    SSL_key_update(ssl_, SSL_KEY_UPDATE_NOT_REQUESTED);
  }
  for (const iovec& piece : pieces) {
    std::string_view rest(static_cast<const char*>(piece.iov_base), piece.iov_len);
    const size_t skipped = std::min(skip, rest.size());
    rest.remove_prefix(skipped);
    skip -= skipped;
    while (!rest.empty() && done < kSendBatchBytes) {
      const std::string_view part = rest.substr(0, kRecordBytes - gathered.size());
      rest.remove_prefix(part.size());
      if (part.size() == kRecordBytes) {
        write_record(part);
      } else if (gathered.append(part).size() == kRecordBytes) {
        write_record(gathered);
        gathered.clear();
      }
    }
    if (done >= kSendBatchBytes) break;
  }
  if (!gathered.empty()) write_record(gathered);
  output_ = &unsent_;
  return done;
}

ssize_t Session::send(std::span<const iovec> pieces) {
  if (!flush_unsent()) return -1;
  size_t sent = std::exchange(uncounted_, 0);
  std::string& encrypted = thread_buffers().encrypted;
  while (failure_ == Failure::kNone) {
    encrypted.clear();
    const size_t batch = encrypt(pieces, sent, encrypted);
    if (failure_ != Failure::kNone) break;
    if (batch == 0) return static_cast<ssize_t>(sent);
    std::string_view rest = encrypted;
    if (write_socket(rest)) {
      sent += batch;
      continue;
    }
    if (errno != EAGAIN) return -1;
    unsent_.assign(rest);
    uncounted_ = batch;
    errno = EAGAIN;
    return sent > 0 ? static_cast<ssize_t>(sent) : -1;
  }
  errno = EPROTO;
  return -1;
}

ssize_t Session::send(std::string_view bytes) {
  const iovec piece{const_cast<char*>(bytes.data()), bytes.size()};
  return send(std::span(&piece, 1));
}

ssize_t Session::receive(std::span<char> into) {
  if (failure_ == Failure::kNone && check_revocation()) {
    ERR_clear_error();
    size_t got = 0;
    if (SSL_read_ex(ssl_, into.data(), into.size(), &got) == 1) return static_cast<ssize_t>(got);
    if (SSL_get_error(ssl_, 0) != SSL_ERROR_WANT_READ) fail_from_openssl();
  }
  if (failure_ == Failure::kClosed) return 0;
  errno = failure_ == Failure::kNone ? EAGAIN : EPROTO;
  return -1;
}

Session::Received Session::receive_many(std::span<char> first, std::span<char> second) {
  CHECK_GT(second.size(), kRecordBytes + 1);
  if (failure_ != Failure::kNone || !check_revocation()) return {.ended = true};
  // Plaintext is shorter than its ciphertext, and OpenSSL holds at most one earlier record. So all
  // of this read fits, and nothing is left over.
  const size_t wanted =
      std::min(kReceiveBatchBytes, first.size() + second.size() - kRecordBytes - 1);
  char* const buffer = thread_buffers().received.get();
  const ssize_t got = read_socket(socket_, buffer, wanted);
  if (got < 0 && errno == EAGAIN) return {.drained = true};
  if (got <= 0) return {.ended = true};
  Received result{.consumed = static_cast<size_t>(got)};
  input_.emplace(buffer, result.consumed);
  ERR_clear_error();
  while (!input_->empty() || SSL_pending(ssl_) > 0) {
    std::span<char>& into = first.empty() ? second : first;
    CHECK(!into.empty());
    size_t size = 0;
    if (SSL_read_ex(ssl_, into.data(), into.size(), &size) != 1) {
      if (SSL_get_error(ssl_, 0) != SSL_ERROR_WANT_READ) fail_from_openssl();
      if (failure_ != Failure::kNone) break;
    }
    into = into.subspan(size);
    result.bytes += size;
  }
  input_.reset();
  // After a failure, the next call reports the end.
  result.drained = result.consumed < wanted && failure_ == Failure::kNone;
  return result;
}

void Session::shut_down() {
  if (failure_ == Failure::kNone && SSL_is_init_finished(ssl_) == 1) SSL_shutdown(ssl_);
  ERR_clear_error();
  flush_unsent();
}

}  // namespace barnabas::tls
