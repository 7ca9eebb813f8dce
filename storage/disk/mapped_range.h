// A read-only mapping of part of a file, whose faults do not end the process.
//
// Touching a mapped page raises SIGBUS if the page cannot be read, or the file has become shorter.
// The handler then puts zeros in place of the whole mapping, and has_faulted() turns true.
//
// Only the creating thread may touch the bytes, and it may have one MappedRange at a time.

#pragma once

#include <signal.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace barnabas::storage {

class MappedRange {
 public:
  MappedRange(int file, uint64_t at, size_t size);
  ~MappedRange();
  MappedRange(const MappedRange&) = delete;
  MappedRange& operator=(const MappedRange&) = delete;

  bool ok() const { return pages_ != nullptr; }
  // Whether all pages are in the page cache. nullopt: the process may not call mincore().
  std::optional<bool> is_cached() const;
  // Maps all pages first, because the CPU does not prefetch from unmapped ones.
  std::string_view bytes() const;
  bool has_faulted() const { return faulted_; }

 private:
  static void on_bus_error(int number, siginfo_t* info, void* context);

  const int file_;
  const uint64_t at_;
  const size_t skipped_;  // bytes of the first page before the range
  const size_t length_;   // including them
  char* pages_ = nullptr;
  std::atomic<bool> faulted_ = false;
};

}  // namespace barnabas::storage
