// The outgoing frames of one socket, each preceded by its 4-byte length.
//
// The kernel gathers straight from the pieces of the queued chains; nothing is copied here, except
// borrowed pieces, which are valid only during send(). Several frames leave in one call. A piped
// piece is spliced.

#pragma once

#include <cstddef>
#include <deque>

#include "common/buffer.h"

namespace barnabas {

namespace tls {
class Session;
}

class SendQueue {
 public:
  // The chain must hold at most INT32_MAX bytes.
  void push(BufferChain chain);

  enum class Result { kEmpty, kBlocked, kError };
  // Sends until nothing is left, the kernel takes no more, or an error, which errno then names.
  // `written` grows by what the kernel took. With `tls`, all bytes go through it.
  Result flush(int socket, size_t& written, tls::Session* tls = nullptr);

  bool empty() const { return frames_.empty(); }
  // Bytes not yet taken by the kernel, length prefixes included.
  size_t bytes() const { return bytes_; }
  // With the sent part of the first frame, and the bookkeeping of each.
  size_t memory() const { return bytes_ + front_sent_ + frames_.size() * kFrameOverhead; }
  void clear();

 private:
  static constexpr size_t kFrameOverhead = 512;

  struct Frame {
    char header[4];
    BufferChain chain;
    size_t size;  // with the header
  };

  std::deque<Frame> frames_;
  size_t front_sent_ = 0;  // of the first frame
  size_t bytes_ = 0;
};

}  // namespace barnabas
