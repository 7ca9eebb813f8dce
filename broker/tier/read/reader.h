// Reads the records of one version of a partition's tier. No call waits: the errors are as in
// Loader. Each range must lie within [state.start, state.end).

#pragma once

#include <optional>
#include <vector>

#include "broker/tier/read/loader.h"
#include "common/buffer.h"

namespace barnabas::tier {

class Reader {
 public:
  // Named limit: the blocks that are loaded ahead of a consumer that reads on.
  static constexpr int kBlocksAhead = 5;

  Reader(Loader& loader, const TopicPartition& id, const TierState& state)
      : loader_(loader), id_(id), state_(state) {}

  struct Records {
    Buffer batches;
    std::vector<storage::AbortedTransaction> aborted;  // those that overlap `batches`
  };
  // As Log::read(), but within one block.
  absl::StatusOr<Records> read(Offset from, size_t max_bytes, Offset below, bool at_least_one);
  // OK if read() would return records now.
  absl::Status prepare(Offset from);

  // As in Log, for the records below `below`.
  using Hit = absl::StatusOr<std::optional<storage::TimestampHit>>;
  Hit find_timestamp(int64_t timestamp_ms, Offset below);
  // Only a timestamp of at least `least` counts.
  Hit max_timestamp(int64_t least, Offset below);

 private:
  struct Located {
    int object = 0;
    Loader::FooterPtr footer;
    int block = 0;
    Loader::BlockPtr bytes;
  };

  absl::Status load_manifest();
  Loader::Place place(int object) const;
  absl::StatusOr<Located> locate(Offset from);
  void read_ahead(Located from);
  // The first record at or after `timestamp_ms`, or with `newest` the one with the largest.
  Hit search_object(int object, int64_t timestamp_ms, Offset below, bool newest);

  Loader& loader_;
  const TopicPartition id_;
  const TierState& state_;
  ManifestPtr manifest_;
};

}  // namespace barnabas::tier
