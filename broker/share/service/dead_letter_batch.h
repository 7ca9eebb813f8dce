// Builds the record batch that a share partition writes to its dead letter topic.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "broker/share/delivery/share_partition.h"
#include "common/buffer.h"

namespace barnabas::share {

struct DeadLetterOrigin {
  std::string group;
  std::string topic;
  int32_t partition = 0;
  bool copy = false;     // errors.deadletterqueue.copy.record.enable
  size_t max_bytes = 0;  // of the batch before compression; the first record may exceed it
  int64_t timestamp_ms = 0;
};

struct DeadLetterBatch {
  Buffer bytes;
  std::vector<DeadLetters> letters;  // a prefix of those that were asked for; never empty
};

// Returns whole batches from the one that holds the offset on; nothing if the log lacks the offset.
using ReadLog = absl::FunctionRef<absl::StatusOr<Buffer>(int64_t offset)>;

// `letters` ascend. A record that is no longer in the log gets only the context headers.
absl::StatusOr<DeadLetterBatch> build_dead_letter_batch(const DeadLetterOrigin& origin,
                                                        std::span<const DeadLetters> letters,
                                                        ReadLog read);

}  // namespace barnabas::share
