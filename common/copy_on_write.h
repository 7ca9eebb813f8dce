// A pointer to a value that its copies share until one of them changes it.
//
// Different copies may be used on different threads. One copy has one owner, like any value.
// std::shared_ptr cannot do this: its use_count() does not order a write after the reads of a
// thread that has just dropped its copy.

#pragma once

#include <atomic>
#include <cstddef>
#include <utility>

namespace barnabas {

template <class T>
class CopyOnWrite {
 public:
  CopyOnWrite() = default;  // null
  explicit CopyOnWrite(T value) : box_(new Box{std::move(value)}) {}
  CopyOnWrite(const CopyOnWrite& other) : box_(other.box_) {
    if (box_ != nullptr) box_->owners.fetch_add(1, std::memory_order_relaxed);
  }
  CopyOnWrite(CopyOnWrite&& other) noexcept : box_(std::exchange(other.box_, nullptr)) {}
  // `other` may be a part of the present value.
  CopyOnWrite& operator=(CopyOnWrite other) noexcept {
    std::swap(box_, other.box_);
    return *this;
  }
  ~CopyOnWrite() {
    if (box_ != nullptr) release(box_);
  }

  explicit operator bool() const { return box_ != nullptr; }
  const T& operator*() const { return box_->value; }
  const T* operator->() const { return &box_->value; }
  bool shares_with(const CopyOnWrite& other) const { return box_ == other.box_; }

  // Copies the value first if it is shared. Do not keep the reference while this pointer is copied.
  T& change() {
    if (box_->owners.load(std::memory_order_acquire) > 1) *this = CopyOnWrite(box_->value);
    return box_->value;
  }

 private:
  struct Box {
    T value;
    std::atomic<size_t> owners{1};
  };

  // Inlined, this makes GCC warn of a use after free.
  [[gnu::noinline]] static void release(Box* box) {
    if (box->owners.fetch_sub(1, std::memory_order_acq_rel) == 1) delete box;
  }

  Box* box_ = nullptr;
};

}  // namespace barnabas
