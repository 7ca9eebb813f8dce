// Iterates over the batches of a segment file with large reads. Checks only length and magic; the
// caller checks checksums and offsets.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <cstdint>
#include <optional>
#include <string>

#include "kafka/records/batch.h"

namespace barnabas::storage {

class BatchScanner {
 public:
  // As File::read: fewer bytes than asked only at the end.
  using Read = absl::AnyInvocable<absl::StatusOr<size_t>(uint64_t at, absl::Span<char> into)>;

  static constexpr size_t kReadBytes = size_t{1} << 20;

  // Scans bytes [from, size) through `read`. Each read takes `read_bytes`, or one batch if larger.
  BatchScanner(Read read, uint64_t from, uint64_t size, size_t read_bytes = kReadBytes);

  // The next batch, valid until the next call; nullopt at the end. OUT_OF_RANGE: the file ends
  // inside a batch. DATA_LOSS: the bytes are not a batch. Other errors come from `read`.
  absl::StatusOr<std::optional<kafka::BatchView>> next();
  // The start and end of the batch that next() returned last.
  uint64_t position() const { return position_; }
  uint64_t next_position() const { return next_position_; }
  // The next batch begins at `position`.
  void skip_to(uint64_t position) { next_position_ = position; }

 private:
  absl::Status fill(size_t needed);
  std::string_view window() const;

  Read read_;
  const uint64_t size_;
  const size_t read_bytes_;
  uint64_t position_;
  uint64_t next_position_;
  std::string buffer_;
  uint64_t buffer_at_ = 0;  // file position of `buffer_`
  size_t buffer_used_ = 0;
};

}  // namespace barnabas::storage
