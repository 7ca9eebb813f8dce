// Checks one partition's committed manifest and its objects, while the cluster runs.
//
// Commits replace the manifest and retention deletes objects during the check. So a finding counts
// only if the metadata, read again afterwards, still refers to the object.

#pragma once

#include <string>
#include <vector>

#include "broker/tier/objects/store.h"
#include "cli/framework/client_names.h"

namespace barnabas::cli {

struct TierFinding {
  std::string key;
  int64_t first = 0;  // the records that cannot be read: from `first` to before `end`
  int64_t end = 0;
  std::string reason;
};

struct TierCheck {
  int64_t objects = 0;
  int64_t bytes = 0;
  int64_t unreferenced_bytes = 0;  // in the partition's folder: garbage, and uploads under way
  std::vector<TierFinding> findings;
  std::string unchecked;  // why the check is incomplete; empty: it is complete
  absl::Status store_error;
};

// `full` also reads every block.
TierCheck check_tier(AdminClient& client, tier::Store& store, const proto::TopicView& topic,
                     const proto::PartitionView& partition, bool full);

}  // namespace barnabas::cli
