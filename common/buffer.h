// Bytes that are passed on without being copied.
//
// A Buffer is a read-only view together with a shared reference to the owner of the bytes; slices
// share the owner. A Buffer without owner is *borrowed*: valid only as long as the caller says. A
// BufferChain is the argument of one send(): pieces that are consecutive on the wire.
//
// A *piped* Buffer has a size but no address: its bytes are pages that the kernel holds. It can
// only be sent, whole and once, on a link that accepts_piped().

#pragma once

#include <absl/container/inlined_vector.h>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace barnabas {

class Buffer {
 public:
  Buffer() = default;
  Buffer(std::shared_ptr<const void> owner, std::string_view bytes)
      : owner_(std::move(owner)), data_(bytes.data()), size_(bytes.size()) {}

  static Buffer borrow(std::string_view bytes) { return Buffer(nullptr, bytes); }
  static Buffer copy(std::string_view bytes) { return own(std::string(bytes)); }
  static Buffer own(std::string bytes) {
    auto owner = std::make_shared<const std::string>(std::move(bytes));
    const std::string_view view(*owner);
    return Buffer(std::move(owner), view);
  }
  // For common/net/piped_pages.h.
  static Buffer of_pipes(std::shared_ptr<const void> pipes, size_t size) {
    Buffer buffer(std::move(pipes), {});
    buffer.size_ = size;
    return buffer;
  }

  std::string_view view() const { return {data_, size_}; }
  const char* data() const { return data_; }
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  bool piped() const { return data_ == nullptr && size_ > 0; }
  bool borrowed() const { return owner_ == nullptr; }
  const std::shared_ptr<const void>& owner() const { return owner_; }

  // `from` must not be past the end. `count` is limited to the remaining bytes.
  Buffer slice(size_t from, size_t count = std::string_view::npos) const {
    return Buffer(owner_, view().substr(from, count));
  }

 private:
  std::shared_ptr<const void> owner_;
  const char* data_ = nullptr;
  size_t size_ = 0;
};

using BufferChain = absl::InlinedVector<Buffer, 4>;

inline size_t total_size(const BufferChain& chain) {
  size_t sum = 0;
  for (const Buffer& piece : chain) sum += piece.size();
  return sum;
}

inline std::string flatten(const BufferChain& chain) {
  std::string out;
  out.reserve(total_size(chain));
  for (const Buffer& piece : chain) out.append(piece.view());
  return out;
}

}  // namespace barnabas
