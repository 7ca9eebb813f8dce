// A block-aligned buffer, as O_DIRECT requires.

#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <memory>
#include <string_view>

#include "storage/disk/disk.h"

namespace barnabas::storage {

class AlignedBytes {
 public:
  // Copies `bytes`, which must be whole blocks.
  explicit AlignedBytes(std::string_view bytes)
      : data_(static_cast<char*>(std::aligned_alloc(kBlockBytes, bytes.size())), &std::free),
        size_(bytes.size()) {
    std::copy(bytes.begin(), bytes.end(), data_.get());
  }

  const char* data() const { return data_.get(); }
  size_t size() const { return size_; }

 private:
  std::unique_ptr<char, decltype(&std::free)> data_;
  size_t size_;
};

}  // namespace barnabas::storage
