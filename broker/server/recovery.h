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

// The number of "-kept" directories in a data directory.
absl::StatusOr<int32_t> count_kept_replicas(storage::Disk& disk, const std::string& directory);

}  // namespace barnabas::broker
