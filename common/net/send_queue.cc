#include "common/net/send_queue.h"

#include <errno.h>
#include <glog/logging.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <utility>

#include "common/net/piped_pages.h"
#include "common/tls/session.h"

namespace barnabas {
namespace {

// More than a burst of small answers needs, and little enough to stand on the stack.
constexpr size_t kMaxPieces = 128;

struct Pieces {
  iovec at[kMaxPieces];
  size_t count = 0;
  size_t bytes = 0;
  // A piped buffer ends the pieces, because it needs a call of its own.
  PipedPages* piped = nullptr;
  size_t piped_bytes = 0;

  bool full() const { return count == kMaxPieces || piped != nullptr; }
  // Leaves out the first `skip` bytes and lowers `skip` by what it left out.
  void add(const char* data, size_t size, size_t& skip) {
    const size_t out = std::min(skip, size);
    skip -= out;
    if (size == out || full()) return;
    at[count++] = {const_cast<char*>(data) + out, size - out};
    bytes += size - out;
  }
  void add(const Buffer& piece, size_t& skip) {
    if (!piece.piped() || skip >= piece.size() || full())
      return add(piece.data(), piece.size(), skip);
    piped = &PipedPages::of(piece);
    piped_bytes = piece.size() - std::exchange(skip, 0);
  }

  ssize_t send(int socket, tls::Session* tls) {
    if (tls != nullptr) {
      CHECK(piped == nullptr) << "piped pages cannot be encrypted";
      return tls->send(std::span(at, count));
    }
    if (count == 0) return piped->send(socket, piped_bytes);
    msghdr message{};
    message.msg_iov = at;
    message.msg_iovlen = count;
    return ::sendmsg(socket, &message, MSG_NOSIGNAL | (piped != nullptr ? MSG_MORE : 0));
  }
};

}  // namespace

void SendQueue::push(BufferChain chain) {
  for (Buffer& piece : chain) {
    if (piece.borrowed() && !piece.empty()) piece = Buffer::copy(piece.view());
  }
  const size_t size = total_size(chain);
  Frame& frame = frames_.emplace_back();
  for (int i = 0; i < 4; ++i) frame.header[i] = static_cast<char>(size >> (24 - 8 * i));
  frame.size = size + sizeof frame.header;
  frame.chain = std::move(chain);
  bytes_ += frame.size;
}

SendQueue::Result SendQueue::flush(int socket, size_t& written, tls::Session* tls) {
  while (!frames_.empty()) {
    Pieces pieces;
    size_t skip = front_sent_;
    for (const Frame& frame : frames_) {
      pieces.add(frame.header, sizeof frame.header, skip);
      for (const Buffer& piece : frame.chain) pieces.add(piece, skip);
      if (pieces.full()) break;
    }
    const ssize_t n = pieces.send(socket, tls);
    if (n < 0) {
      if (errno == EINTR) continue;
      return errno == EAGAIN ? Result::kBlocked : Result::kError;
    }
    const auto sent = static_cast<size_t>(n);
    written += sent;
    bytes_ -= sent;
    front_sent_ += sent;
    while (!frames_.empty() && front_sent_ >= frames_.front().size) {
      front_sent_ -= frames_.front().size;
      frames_.pop_front();
    }
    // The kernel took less than it was offered: its buffer is full, and it will say when not.
    if (sent < pieces.bytes) return Result::kBlocked;
  }
  return Result::kEmpty;
}

void SendQueue::clear() {
  frames_.clear();
  front_sent_ = 0;
  bytes_ = 0;
}

}  // namespace barnabas
