#include "broker/directories/reports.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

namespace barnabas::directories {
namespace {

// Named limit. The other duplicates stay in their committed directories.
constexpr int kMaxReportedDuplicates = 10'000;

void add_duplicates(const LogDirs& dirs, proto::Register& registration) {
  using Found = std::pair<int32_t, std::shared_ptr<partition::Partition>>;
  std::map<TopicPartition, std::vector<Found>> logs;
  for (int32_t index = 0; const LogDir* dir : dirs.online()) {
    for (const auto& replica : dir->replicas().all()) {
      logs[replica->id()].emplace_back(index, replica);
    }
    ++index;
  }
  for (const auto& [id, found] : logs) {
    if (found.size() < 2 || registration.duplicates_size() == kMaxReportedDuplicates) continue;
    proto::DuplicateLogs& duplicates = *registration.add_duplicates();
    duplicates.set_topic_id(id.topic.bytes());
    for (const auto& [directory, replica] : found) {
      const partition::PartitionView view = replica->view();
      proto::Inventory::Log& log = *duplicates.add_logs();
      log.set_partition(id.index.value());
      log.set_last_epoch(view.intact_epoch.value());
      log.set_end(view.intact_end.value());
      log.set_lineage(view.lineage.value());
      log.set_directory(directory);
    }
  }
}

}  // namespace

void add_to_registration(const LogDirs& dirs, proto::Register& registration) {
  const proto::LastStop& newest = dirs.newest().last_stop();
  for (const LogDir* dir : dirs.online()) {
    const metadata::Tenure& seen = dir->seen_at_start();
    // A quorum that has registered this broker since had the decision, or gave it up in a recovery.
    if (seen.last_decision.value() > registration.seen().last_decision() &&
        seen.last_decision.value() >= newest.epoch()) {
      metadata::write_tenure(seen, *registration.mutable_seen());
    }
    registration.add_directories(dir->storage().id().bytes());
    if (dirs.has_several()) *registration.add_last_stops() = dir->last_stop();
  }
  registration.set_last_epoch(newest.epoch());
  registration.set_clean_stop(newest.clean());
  registration.set_offline_directories(
      static_cast<int32_t>(dirs.entries().size() - dirs.online().size()));
  registration.set_new_disk(std::ranges::all_of(dirs.entries(), &LogDir::is_new_disk));
  // The first image sets the duplicates aside, so a later attachment need not search for them.
  if (dirs.has_several() && !dirs.has_metadata()) add_duplicates(dirs, registration);
}

void add_to_inventory(const LogDirs& dirs, proto::Inventory& inventory) {
  for (int32_t index = 0; const LogDir* dir : dirs.online()) dir->add_to(inventory, index++);
}

void add_disk_health(LogDirs& dirs, proto::Heartbeat& heartbeat) {
  // Sums, because the controller plans moves between brokers with them.
  uint64_t free = 0, total = 0;
  for (const LogDir* dir : dirs.online()) {
    // The trash counts as free, so that it blocks no move (S73).
    free += dir->storage().state().free_bytes + dir->storage().state().trash_bytes;
    total += dir->storage().state().total_bytes;
  }
  heartbeat.set_disk_free_bytes(static_cast<int64_t>(free));
  heartbeat.set_disk_total_bytes(static_cast<int64_t>(total));
  const partition::DiskState& disk = dirs.state();
  heartbeat.set_disk_full(disk.full);
  heartbeat.set_kept_replicas(disk.kept_replicas.load());
  heartbeat.set_kept_tails(disk.kept_tails.load());
  heartbeat.set_disk_wait_ms(disk.wait_ms.load());
  scrub::DamageReport damage;
  add_damage(dirs, damage);
  for (auto& range : damage.ranges()) *heartbeat.add_damaged() = std::move(range);
  if (dirs.has_metadata()) dirs.sizes().add_to(heartbeat);
}

void add_damage(const LogDirs& dirs, scrub::DamageReport& report) {
  for (const LogDir& dir : dirs.entries()) {
    if (dir.scrubber() != nullptr) report.add(dir.scrubber()->report(), dir.is_online());
  }
}

std::vector<const storage::FlushStatistics*> flush_statistics(const LogDirs& dirs) {
  std::vector<const storage::FlushStatistics*> out;
  for (const LogDir& dir : dirs.entries()) {
    if (dir.was_opened()) out.push_back(&dir.storage().flusher().statistics());
  }
  return out;
}

}  // namespace barnabas::directories
