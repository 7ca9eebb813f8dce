// Finds out, without writing, whether a log directory is older than the baseline level.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/transport.h"
#include "common/uuid.h"
#include "storage/disk/disk.h"

namespace barnabas::broker {

struct OldDirectory {
  std::string cluster_id;
  Uuid id;
  std::vector<Endpoint> controllers;  // as the cluster last reported them
};

// nullopt: opening the directory would not migrate it. It is new or current, or it fails to open.
std::optional<OldDirectory> find_old_directory(storage::Disk& disk, const std::string& path);

}  // namespace barnabas::broker
