// Summaries of a broker's log directories, for the controller and for metrics.

#pragma once

#include <vector>

#include "broker/directories/log_dirs.h"
#include "broker/scrub/damage_report.h"

namespace barnabas::directories {

// ---- On the metadata loop ----
// The online directories, and how their last use ended (S10).
void add_to_registration(const LogDirs& dirs, proto::Register& registration);
void add_to_inventory(const LogDirs& dirs, proto::Inventory& inventory);
// The space, the damage and the replica sizes.
void add_disk_health(LogDirs& dirs, proto::Heartbeat& heartbeat);

// ---- Thread-safe ----
void add_damage(const LogDirs& dirs, scrub::DamageReport& report);
std::vector<const storage::FlushStatistics*> flush_statistics(const LogDirs& dirs);

}  // namespace barnabas::directories
