// Lets a callee keep bytes that it was given only as a view, without copying them.
//
// Decoded messages borrow from their frame, and pass views through many layers. The code that has
// the frame opens a scope around its handler. Only the rare callee that must outlive its caller
// then pays for shared ownership. Without a scope, that callee gets a copy.

#pragma once

#include <functional>
#include <string_view>
#include <utility>

#include "common/buffer.h"

namespace barnabas {

// A local variable. It applies to its own thread, and hides outer scopes.
class BufferScope {
 public:
  explicit BufferScope(Buffer buffer)
      : buffer_(std::move(buffer)), outer_(std::exchange(innermost_, this)) {}
  ~BufferScope() { innermost_ = outer_; }
  BufferScope(const BufferScope&) = delete;
  BufferScope& operator=(const BufferScope&) = delete;

  // An owning Buffer with `bytes`. It is a slice if they lie within the scope's buffer.
  static Buffer share_or_copy(std::string_view bytes) {
    if (innermost_ == nullptr || innermost_->buffer_.borrowed()) return Buffer::copy(bytes);
    const Buffer& whole = innermost_->buffer_;
    const std::less_equal<const char*> in_order;
    const bool within = in_order(whole.data(), bytes.data()) &&
                        in_order(bytes.data() + bytes.size(), whole.data() + whole.size());
    return within ? Buffer(whole.owner(), bytes) : Buffer::copy(bytes);
  }

 private:
  static inline thread_local const BufferScope* innermost_ = nullptr;

  const Buffer buffer_;
  const BufferScope* const outer_;
};

}  // namespace barnabas
