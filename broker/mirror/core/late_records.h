// Looks for the source's newest records in the promoted partition, by key, value and timestamp.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_set>

#include "broker/mirror/core/late_check.h"

namespace barnabas::mirror {

class LateRecords final : public LateCheck {
 public:
  // Named limits of one round: the source's newest offsets that are examined, the records that a
  // search begins for, and the reads of the local log from a timestamp on.
  static constexpr int64_t kSampledOffsets = 1000;
  static constexpr int kMaxSearches = 4;
  static constexpr int kMaxReadsPerSearch = 16;

  // The two logs are equal below `copied_end`.
  explicit LateRecords(Offset copied_end) : copied_end_(copied_end), next_(copied_end) {}

  bool saw_end(LeaderEpoch epoch, Offset end) override;
  std::optional<Offset> saw_start(Offset start, const LocalLog& local) override;
  absl::Status examine(Offset from, std::string_view batches, const LocalLog& local) override;
  LateFinding finding() const override;

 private:
  struct Sampled {
    Offset offset;
    int64_t timestamp;
    size_t digest;
  };
  using Digests = std::unordered_set<size_t>;

  // Erases the records that it comes across from `missing`.
  absl::StatusOr<bool> is_late(const Sampled& record, const LocalLog& local,
                               Digests& missing) const;

  const Offset copied_end_;
  Offset next_;  // no late record is known below it
  Offset end_ = kNoOffset;
  Offset late_ = kNoOffset;  // a record that this cluster lacks
  LeaderEpoch epoch_ = kNoLeaderEpoch;
  bool may_be_replaced_ = false;  // `late_`, by a reversal or an unclean election
};

}  // namespace barnabas::mirror
