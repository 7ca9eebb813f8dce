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
#include "common/uuid.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::share {

struct DeadLetterOrigin {
  std::string group;
  std::string topic;
  int32_t partition = 0;
  bool copy = false;  // errors.deadletterqueue.copy.record.enable
  int64_t timestamp_ms = 0;
  Uuid topic_id{};
  // The dead letter topic's settings on each broker that may get the batch.
  std::vector<metadata::TopicSettings> targets{};
};

struct DeadLetterBatch {
  Buffer bytes;                      // empty: the offsets hold no record
  std::vector<DeadLetters> letters;  // a prefix of the requested letters; never empty
  int64_t gaps = 0;                  // offsets among them that hold no record
};

// Returns whole batches from the one that holds the offset on. OUT_OF_RANGE: the offset is below
// the log start. UNAVAILABLE: a later read may succeed.
using ReadLog = absl::FunctionRef<absl::StatusOr<Buffer>(int64_t offset)>;

// `letters` ascend. The targets accept the batch: a copy that they would refuse, or that cannot be
// read, is left out. Fails if the first offset cannot be read now, or if the targets refuse even
// its context headers.
absl::StatusOr<DeadLetterBatch> build_dead_letter_batch(const DeadLetterOrigin& origin,
                                                        std::span<const DeadLetters> letters,
                                                        ReadLog read);

}  // namespace barnabas::share
