// The other replicas of a partition, as a source of records for a repair.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "common/ids.h"
#include "metadata/image.h"
#include "metadata/settings/discarded_offsets.h"

namespace barnabas::scrub {

// All calls and callbacks are on the scrubber's loop.
class Peers {
 public:
  struct View {
    std::vector<BrokerId> replicas;  // without this broker; the leader comes first
    std::vector<metadata::DiscardedOffsets> discarded;  // of this partition
  };
  // kAborted: the replica responded with an error. Other codes: it could not be reached.
  using Fetched = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;

  virtual ~Peers() = default;
  virtual View view(const metadata::TopicPartition& id) = 0;
  // Fetches committed batches from `offset` on. One fetch at a time. Never calls `done` directly.
  virtual void fetch(BrokerId replica, const metadata::TopicPartition& id, Offset offset,
                     Fetched done) = 0;
};

}  // namespace barnabas::scrub
