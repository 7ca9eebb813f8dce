// The records of one partition that are in the object store
// (docs/internals/notes/tiering-and-mirrors.md#tiered-storage). This is all that the quorum stores
// of them, however many there are: the manifest lists the objects.

#pragma once

#include <cstdint>
#include <string>

#include "common/ids.h"
#include "metadata/values/immutable.h"

namespace barnabas::metadata {

struct TierState {
  int32_t generation = 0;  // differs each time that the topic enables tiering
  int64_t version = 0;     // the number of manifests committed in this generation
  std::string manifest{};  // its key; empty: there is none yet
  int64_t manifest_bytes = 0;
  // The store holds [start, end). `start` is the partition's log start offset. A replica's own log
  // starts at or below `end`, unless it was trimmed before the topic enabled tiering.
  Offset start{0};
  Offset end{0};
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the record before `end`; -1: it was not uploaded
  int64_t bytes = 0;                        // of the manifest's objects
  int64_t newest_ms = -1;                   // no object's age is measured from a later time
  Offset foreign_end{0};                    // the objects below it belong to another owner
  // The folder of the last of those, for the rebuild of a lost manifest.
  std::string foreign_folder{};
  // After a restore or a disaster recovery: the folder whose newest manifest the leader must
  // import. The partition is not served until then.
  std::string import_from{};

  bool is_empty() const { return start == end; }
  bool awaits_import() const { return !import_from.empty(); }
  friend bool operator==(const TierState&, const TierState&) = default;
};

using Tier = Immutable<TierState>;

}  // namespace barnabas::metadata
