// Checks the files of a broker's data directory that lie beside the partitions.

#pragma once

#include <string>
#include <vector>

#include "cli/commands/log/log_files.h"
#include "storage/disk/disk.h"

namespace barnabas::cli {

bool is_broker_directory(storage::Disk& disk, const std::string& path);

// Also covers the partitions without a segment, which find_logs() leaves out.
std::vector<LogDamage> check_directory(storage::Disk& disk, const std::string& path);

}  // namespace barnabas::cli
