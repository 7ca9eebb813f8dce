// Cuts a byte stream into Kafka's frames: a 4-byte big-endian length, then that many bytes.
//
// Each frame comes out in one allocation of its own, of just its size, not zeroed. Bytes of a frame
// that is not complete can be received straight into it (room()), so a large frame is not copied.
// The declared length is not trusted. The first allocation is limited to the largest complete frame
// of this connection (64 KiB at first), and doubles as bytes arrive. A hundred thousand connections
// that each declare 100 MiB and send nothing thus cost 64 KiB each.
//
// Pure: no socket, no clock.

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "common/buffer.h"

namespace barnabas {

class FrameReader {
 public:
  static constexpr size_t kFirstStep = 64 * 1024;

  // A frame of more than `limit` bytes is refused when its length is read.
  explicit FrameReader(size_t limit) : limit_(limit) {}

  enum class Result {
    kFrame,     // `frame` holds the next one
    kNeedMore,  // all of `bytes` is consumed
    kBad,       // the length is negative or above the limit: the stream is unusable
  };
  // Takes from the front of `bytes` up to the end of the next frame.
  Result next(std::string_view& bytes, Buffer& frame);

  // The buffer for the next bytes of the incomplete frame; empty between frames. After receiving
  // into it, call filled() and then next().
  std::span<char> room();
  void filled(size_t count) { have_ += count; }

  // The length of the incomplete frame; 0 between frames.
  size_t unfinished() const { return inside_ ? length_ : 0; }
  // How much of it has arrived.
  size_t received() const { return inside_ ? have_ : 0; }
  // Applies from the next frame on.
  void set_limit(size_t limit) { limit_ = limit; }
  // Frees the incomplete frame. The stream is unusable afterwards.
  void abandon() {
    inside_ = false;
    frame_ = nullptr;
  }
  size_t limit() const { return limit_; }
  // The length that was refused.
  int32_t refused_length() const { return refused_length_; }

 private:
  // Between frames: false. Otherwise length_ is known and frame_ has room for capacity_ of it.
  bool begin(std::string_view& bytes);
  void reserve(size_t capacity);

  size_t limit_;
  size_t proven_ = kFirstStep;
  int32_t refused_length_ = 0;

  char header_[4];
  size_t header_have_ = 0;
  bool inside_ = false;
  size_t length_ = 0;
  size_t have_ = 0;
  size_t capacity_ = 0;
  std::shared_ptr<char[]> frame_;
};

}  // namespace barnabas
