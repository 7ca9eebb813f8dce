#include "common/bytes.h"

#include <absl/strings/str_cat.h>

namespace barnabas {
namespace {

// Legitimate messages decode to less than four times their size, except small ones.
constexpr size_t kMemoryPerByte = 4;
constexpr size_t kMemoryAlways = size_t{16} << 20;

}  // namespace

absl::Status ByteReader::status() const {
  if (ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(reason_, ", at byte ", failed_at_));
}

void ByteReader::fail(const char* reason) {
  if (!ok()) return;
  reason_ = reason;
  failed_at_ = position();
  // Nothing can be read any more, so every later read fails on its own bounds check.
  at_ = end_;
}

void ByteReader::take_memory(size_t size) {
  memory_ += size;
  if (memory_ > kMemoryAlways + kMemoryPerByte * static_cast<size_t>(end_ - begin_)) {
    fail("there are too many elements for the message's size");
  }
}

uint32_t ByteReader::read_uvarint() {
  uint32_t value = 0;
  const char* next = get_uvarint32(at_, end_, value);
  if (next == nullptr) {
    fail("a varint is cut off or too long");
    return 0;
  }
  at_ = next;
  return value;
}

uint64_t ByteReader::read_uvarlong() {
  uint64_t value = 0;
  const char* next = get_uvarint64(at_, end_, value);
  if (next == nullptr) {
    fail("a varlong is cut off or too long");
    return 0;
  }
  at_ = next;
  return value;
}

}  // namespace barnabas
