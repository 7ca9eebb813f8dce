#include "tests/simulation/checks/log/deleted_records.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::simulation {

void DeletedRecords::acknowledged(const Partition& partition, Offset offset, Instant first_sent) {
  if (offset != kNoOffset && retention_.count(partition.first) != 0) {
    sent_[partition].emplace(offset, first_sent);
  }
}

void DeletedRecords::asking(const Partition& partition, Offset to) {
  Offset& asked = asked_[partition];
  asked = std::max(asked, to);
}

void DeletedRecords::answered(const Partition& partition, Offset to, Offset low_watermark) {
  ++answered_;
  Offset& start =
      acknowledged_starts_[partition].try_emplace(newest_epochs_[partition], to).first->second;
  start = std::max(start, to);
  if (low_watermark >= to) return;
  findings_.report("I53 what is said to be deleted is deleted at every replica in sync",
                   absl::StrCat(partition.first, "-", partition.second, ": asked for ", to.value(),
                                ", and the lowest log start is ", low_watermark.value()));
}

void DeletedRecords::leads(const Partition& partition, LeaderEpoch epoch, Lineage lineage,
                           Offset log_start) {
  LeaderEpoch& newest = newest_epochs_.try_emplace(partition, epoch).first->second;
  newest = std::max(newest, epoch);
  if (lineage != Lineage{0}) return;  // an unclean election may bring records back
  for (const auto& [since, start] : acknowledged_starts_[partition]) {
    if (since > epoch || log_start >= start) continue;
    return findings_.report(
        "S65 a clean election does not undo an acknowledged DeleteRecords",
        absl::StrCat(partition.first, "-", partition.second, ": the records below ", start.value(),
                     " were deleted, and the leader of epoch ", epoch.value(), " starts at ",
                     log_start.value()));
  }
}

bool DeletedRecords::may_be_gone(const Partition& partition, Offset offset, Instant now) const {
  const auto asked = asked_.find(partition);
  if (asked != asked_.end() && offset < asked->second) return true;
  const auto retention = retention_.find(partition.first);
  if (retention == retention_.end()) return false;
  // Without an answer nobody knows when it was appended.
  const auto all = sent_.find(partition);
  if (all == sent_.end()) return true;
  const auto sent = all->second.find(offset);
  return sent == all->second.end() || now - sent->second >= retention->second;
}

void DeletedRecords::skipped(const Partition& partition, Offset position, Offset start,
                             Instant now) {
  ++skips_;
  for (Offset offset = position; offset < start; offset = offset.next()) {
    if (may_be_gone(partition, offset, now)) continue;
    return findings_.report(
        "I40 a record is gone only if that was asked for, or if it was too old",
        absl::StrCat(partition.first, "-", partition.second, ": a reader stood at ",
                     position.value(), " and the log starts at ", start.value(), "; offset ",
                     offset.value(), " was neither deleted nor old"));
  }
}

}  // namespace barnabas::simulation
