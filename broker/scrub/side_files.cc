#include "broker/scrub/side_files.h"

#include <glog/logging.h>

#include <string>
#include <vector>

#include "broker/scrub/repair_target.h"
#include "common/status.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::scrub {

SideFiles::SideFiles(storage::Disk& disk, const storage::SegmentSnapshot& segment)
    : disk_(disk),
      segment_(segment),
      stored_(disk, storage::parent_directory(segment.path), segment.base),
      rebuilt_(segment.base) {}

void SideFiles::see(const kafka::BatchView& batch, uint64_t position) {
  if (!segment_.closed) return;
  stored_.see(batch, position);
  rebuilt_.add(batch, batch.base_offset(), position, segment_.index_interval_bytes);
}

uint64_t SideFiles::restore(partition::Partition& replica, bool has_gaps) {
  uint64_t damaged = segment_.closed && !has_gaps ? restore_indexes(replica) : 0;
  bool last = false;
  RepairTarget(replica).inspect(
      [&](const storage::LogDamage& log) { last = log.is_last(segment_); });
  if (last) damaged += restore_identity(replica);
  return damaged + RepairTarget(replica).restore_derived_files(segment_.base, last);
}

uint64_t SideFiles::restore_indexes(partition::Partition& replica) {
  const std::vector<storage::IndexCheck::Problem> problems = stored_.finish();
  if (problems.empty()) return 0;
  rebuilt_.seal();
  uint64_t damaged = 0;
  RepairTarget(replica).change([&](storage::LogDamage& log) {
    if (!log.is_current(segment_)) return absl::OkStatus();
    for (const storage::IndexCheck::Problem& problem : problems) {
      LOG(WARNING) << problem.path << " is damaged: " << problem.reason << ". It is rebuilt";
    }
    damaged = problems.size();
    return log.replace_index(segment_, rebuilt_);
  });
  return damaged;
}

// Under the replica's lock, so that the directory cannot pass to another topic meanwhile.
uint64_t SideFiles::restore_identity(partition::Partition& replica) {
  uint64_t damaged = 0;
  RepairTarget(replica).inspect([&](const storage::LogDamage&) {
    const std::string path = storage::identity_path(storage::parent_directory(segment_.path));
    const absl::StatusOr<std::string> text = storage::read_file(disk_, path);
    if (!text.ok() && !absl::IsNotFound(text.status())) return;
    const Uuid& id = replica.id().topic;
    if (storage::parse_partition_metadata(text.value_or("")).value_or(Uuid()) == id) return;
    const absl::Status written =
        storage::replace_file(disk_, path, storage::partition_metadata_text(id));
    LOG(WARNING) << path << " is damaged or missing: "
                 << (written.ok() ? "it has been restored" : written.message());
    damaged = written.ok() ? 1 : 0;
  });
  return damaged;
}

}  // namespace barnabas::scrub
