#include "broker/partition/shell/kept_tail.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <glog/logging.h>

#include <algorithm>
#include <optional>

#include "common/probe.h"
#include "common/status.h"
#include "kafka/records/batch.h"
#include "storage/disk/disk.h"

namespace barnabas::partition {

bool KeptTail::is_due() const {
  const storage::Log& log = replica_.log();
  const LeaderEpoch uncompared = replica_.core().state().uncompared_epoch;
  if (replica_.environment().disk == nullptr || uncompared == LeaderEpoch{0}) return false;
  INJECTED_BUG("partition: truncates a longer copy without keeping it", return false);
  // A log with a batch of that epoch or a later one has already followed that leader.
  return log.readable_start() < log.end() && log.epoch_before(log.end()) < uncompared;
}

Offset KeptTail::next_cut(Offset from) const {
  const storage::Log& log = replica_.log();
  if (!is_due()) return from;
  const absl::StatusOr<storage::Space> space = replica_.environment().disk->space(log.directory());
  // Ignore errors here: the copy hits and reports the same ones.
  const auto fits = [&](Offset first) {
    return !space.ok() ||
           log.bytes_between(std::max(first, log.readable_start()), log.end()).value_or(0) <=
               space->free_bytes / 2;
  };
  const bool under_way = copy_.leader_epoch == replica_.core().leader_epoch() &&
                         copy_.end == log.end() && copy_.from < next_ && next_ < copy_.end;
  if (under_way && fits(next_))
    return copy_.from > log.readable_start() ? std::max(from, copy_.from) : from;
  while (!fits(from)) {
    const Offset first = std::max(from, log.readable_start());
    const Offset middle = advance(first, distance(first, log.end()) / 2);
    const Buffer bytes = log.read(middle, 1, log.end(), /*at_least_one=*/true).value_or(Buffer());
    const absl::StatusOr<kafka::BatchView> batch = kafka::BatchView::parse(bytes.view());
    if (!batch.ok()) break;
    const Offset cut = batch->base_offset() > first ? batch->base_offset() : batch->next_offset();
    if (cut >= log.end()) break;
    from = cut;
  }
  return from;
}

absl::StatusOr<bool> KeptTail::keep(Offset from) {
  const storage::Log& log = replica_.log();
  PartitionCore& core = replica_.core();
  const LeaderEpoch uncompared = core.state().uncompared_epoch;
  const Copy wanted{core.leader_epoch(), std::max(from, log.readable_start()), log.end()};
  if (wanted.from >= wanted.end || !is_due()) return true;
  if (copy_ != wanted) next_ = wanted.from;
  copy_ = wanted;
  next_ = std::max(next_, log.readable_start());
  if (next_ < wanted.end) RETURN_IF_ERROR(copy_step());
  if (next_ < wanted.end) return false;
  LOG(WARNING) << replica_.context() << ": the leader of epoch " << uncompared
               << " was elected without a comparison of logs and may lack offsets " << wanted.from
               << " to " << wanted.end.value() - 1
               << ", which may have been acknowledged; they are kept in " << directory();
  core.truncated(from);
  return true;
}

// The name is the same after a restart, which repeats an unfinished copy.
std::string KeptTail::directory() const {
  constexpr size_t kTopicBytes = 190;  // keeps the name within 255 bytes
  const PartitionContext& context = replica_.context();
  return absl::StrCat(storage::parent_directory(replica_.log().directory()), "/",
                      context.topic.substr(0, kTopicBytes), "-", context.id.index.value(), ".",
                      context.id.topic.text(), ".",
                      replica_.core().state().uncompared_epoch.value(), kKeptTailSuffix);
}

absl::Status KeptTail::copy_step() {
  const storage::Log& log = replica_.log();
  if (const std::optional<storage::Gap> gap = log.next_gap(next_);
      gap.has_value() && gap->begin.offset <= next_) {
    next_ = gap->end.offset;
    return absl::OkStatus();
  }
  // The truncation that follows gives the space back, so the copy may go below the free-space
  // floor.
  storage::Disk& disk = *replica_.environment().disk;
  ASSIGN_OR_RETURN(const uint64_t needed, log.bytes_between(next_, log.end()));
  ASSIGN_OR_RETURN(const storage::Space space, disk.space(log.directory()));
  if (needed > space.free_bytes / 2) {
    return absl::ResourceExhaustedError(
        absl::StrCat(needed, " bytes are more than half of the free space"));
  }
  ASSIGN_OR_RETURN(const Buffer batches,
                   log.read(next_, kBytesPerStep, log.end(), /*at_least_one=*/true));
  std::optional<Offset> base;
  Offset end = log.end();
  for (kafka::BatchStream stream(batches.view()); const auto batch = stream.next();) {
    if (!base.has_value()) base = batch->base_offset();
    end = batch->next_offset();
  }
  if (base.has_value()) {
    const std::string path = directory();
    RETURN_IF_ERROR(disk.make_directories(path));
    RETURN_IF_ERROR(storage::replace_file(
        disk, absl::StrFormat("%s/%020d.log", path, base->value()), batches.view()));
    RETURN_IF_ERROR(storage::sync_directory(disk, storage::parent_directory(path)));
    if (std::atomic<bool>* const kept = replica_.environment().tail_kept) *kept = true;
  }
  next_ = end;
  return absl::OkStatus();
}

}  // namespace barnabas::partition
