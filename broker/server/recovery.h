// A broker's part in a disaster recovery (decision 0029).

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>

#include "broker/partition/partitions.h"
#include "proto/session.pb.h"
#include "storage/disk/disk.h"

namespace barnabas::broker {

// Lists the open logs. They do not change, because the broker is not registered yet.
void take_inventory(const partition::Partitions& partitions, proto::Inventory& inventory);

// The "-kept" directories in a data directory.
struct KeptCount {
  int32_t all = 0;
  int32_t tails = 0;  // copies of truncated records (S31)
};
absl::StatusOr<KeptCount> count_kept_replicas(storage::Disk& disk, const std::string& directory);

}  // namespace barnabas::broker
