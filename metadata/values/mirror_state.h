// A partition that a mirror copies, or has copied, from another cluster
// (docs/internals/notes/tiering-and-mirrors.md#mirrors).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/uuid.h"
#include "metadata/values/immutable.h"

namespace barnabas::metadata {

// The causes of a stop. Programs match these names.
inline constexpr char kSourceTruncated[] = "source_truncated";
inline constexpr char kSourceRecreated[] = "source_recreated";
inline constexpr char kSourceOvertook[] = "source_overtook";
inline constexpr char kCompactionLag[] = "compaction_lag";
inline constexpr char kUnsupportedFormat[] = "unsupported_format";
inline constexpr char kReverseConflict[] = "reverse_conflict";
inline constexpr char kMetadataRecovered[] = "metadata_recovered";

struct MirrorState {
  static constexpr size_t kMaxEpochs = 8;
  static constexpr size_t kMaxDetailBytes = 300;

  // A log whose last batch has the leader epoch `local`, or a later one, was copied from a log
  // whose newest epoch was `source` (S54).
  struct Epoch {
    LeaderEpoch local;
    LeaderEpoch source;
    friend bool operator==(const Epoch&, const Epoch&) = default;
  };

  std::string name{};   // of the mirror
  Uuid id{};            // tells mirrors of one name apart
  Uuid source_topic{};  // none: the source has no topic ids
  int64_t version = 0;  // counts the changes of this state

  // The source's log start when the copy began; -1: it has not begun. Only offsets below it may
  // be missing in the source.
  Offset origin = kNoOffset;
  // Until the copy has reached the source's end once, `origin` follows the source's log start, and
  // `skipped` counts the offsets that it passes (S111).
  bool is_first_copy = false;
  int64_t skipped = 0;
  std::vector<Epoch> epochs{};  // ascending by `local`
  int64_t synced_ms = 0;        // the copy holds all that the source had at this time (S57)
  std::string stop_cause{};     // empty: not stopped
  std::string stop_detail{};

  // In a reversed mirror, batches before `first_epoch` are this cluster's own. See
  // proto::ReversedTopic for the others.
  LeaderEpoch first_epoch{0};
  Offset kept_end = kNoOffset;
  LeaderEpoch kept_epoch = kNoLeaderEpoch;
  Offset confirmed_end = kNoOffset;

  // Once promoted, batches of `promoted_epoch` and later ones are this cluster's own. The leader
  // then records where the others end.
  LeaderEpoch promoted_epoch = kNoLeaderEpoch;
  Offset copied_end = kNoOffset;
  // It records the log start and the time too, for the copied group offsets (S110). 0: not known.
  Offset copied_start{0};
  int64_t promoted_ms = 0;

  bool is_promoted() const { return promoted_epoch != kNoLeaderEpoch; }
  bool is_stopped() const { return !stop_cause.empty(); }

  friend bool operator==(const MirrorState&, const MirrorState&) = default;
};

using Mirror = Immutable<MirrorState>;

// The error message for a write.
inline std::string why_read_only(const MirrorState& mirror) {
  return "the mirror '" + mirror.name +
         "' copies this topic from another cluster, so it is read-only until barnabas mirror "
         "promote";
}

}  // namespace barnabas::metadata
