// PartitionShell: the calls of mirrors (broker/mirror).
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "broker/partition/shell/partition_shell.h"
#include "metadata/schema_settings.h"

namespace barnabas::partition {
namespace {

struct Reversal {
  bool cuts = false;       // the log must be cut at MirrorState::kept_end
  std::string conflict{};  // it must stay as it is
};

// Depends on the log and the committed state alone, so a crash or another leader repeats the cut.
Reversal reversal_of(const storage::Log& log, const metadata::MirrorState& mirror) {
  if (mirror.is_promoted() || mirror.kept_end == kNoOffset) return {};
  const LeaderEpoch last = log.epoch_before(log.end());
  // An empty log shows no epoch. Nothing is appended before the state's first change.
  if (last != kNoLeaderEpoch ? last >= mirror.first_epoch : mirror.version > 0) return {};
  if (log.end() > std::max(mirror.confirmed_end, mirror.kept_end)) {
    return {.conflict = absl::StrCat("this log ends at ", log.end().value(),
                                     ", but its truncation was confirmed only up to ",
                                     mirror.confirmed_end.value())};
  }
  const bool cuts = log.end() > mirror.kept_end;
  if (mirror.kept_end == Offset{0}) return {.cuts = cuts};
  const bool differs =
      mirror.kept_epoch != kNoLeaderEpoch &&
      (log.epoch_before(std::min(log.end(), mirror.kept_end)) > mirror.kept_epoch ||
       (cuts && log.epoch_end(mirror.kept_epoch).epoch != mirror.kept_epoch));
  if (differs || log.start() > mirror.kept_end) {
    return {.conflict = absl::StrCat("this log no longer has the records below offset ",
                                     mirror.kept_end.value(), " that the source copied from it")};
  }
  return {.cuts = cuts};
}

}  // namespace

void PartitionShell::cut_for_reversal(const metadata::PartitionImage& state, Outcome& outcome) {
  if (state.leader != context_.environment.self || replica_.is_out_of_service() ||
      state.leader_epoch <= replica_.core().leader_epoch() ||
      !reversal_of(replica_.log(), *state.mirror).cuts) {
    return;
  }
  const Offset to = state.mirror->kept_end;
  LOG(WARNING) << context_ << ": truncating from " << replica_.log().end() << " to " << to
               << " for the reversed mirror " << state.mirror->name;
  const absl::Status status =
      to == Offset{0} ? follower_.restart_log_at(to, outcome) : follower_.cut(to, outcome);
  if (status.ok()) return;
  replica_.fence(absl::StrCat("truncating for a reversed mirror: ", status.message()), outcome);
}

void PartitionShell::end_copy(Outcome& outcome) {
  if (!appender_.must_end_copy()) return;
  // The registry appends only at the offset that it expects (S50).
  appender_.end_copy(/*for_write=*/context_.topic == metadata::kSchemasTopic, outcome);
  settle(outcome);
}

std::optional<CopyPosition> PartitionShell::copy_position() {
  MutexLock lock(mutex_);
  const PartitionCore& core = replica_.core();
  if (replica_.is_out_of_service() || !core.leading() || !core.state().mirror) return std::nullopt;
  const storage::Log& log = replica_.log();
  CopyPosition position{.mirror = core.state().mirror,
                        .leader_epoch = core.leader_epoch(),
                        .start = replica_.earliest(),
                        .high_watermark = core.high_watermark(),
                        .end = log.end(),
                        .open_transactions = producers_.state().transactions().open_count(),
                        .compacted = replica_.settings().compacted,
                        .delete_retention_ms = replica_.settings().delete_retention_ms};
  if (position.mirror->is_promoted()) {
    const LeaderEpoch last_copied{position.mirror->promoted_epoch.value() - 1};
    position.end = std::max(log.epoch_end(last_copied).end, log.start());
  } else {
    position.obstacle = appender_.copy_obstacle();
    position.conflict = reversal_of(log, *position.mirror).conflict;
  }
  position.last_epoch = log.epoch_before(position.end);
  return position;
}

absl::Status PartitionShell::append_copied(LeaderEpoch epoch, Offset at, std::string_view batches) {
  Step step(*this);
  if (replica_.check_epoch(epoch) != kafka::ErrorCode::kNone ||
      !replica_.core().state().is_mirrored() || replica_.log().end() != at) {
    return absl::AbortedError("the partition has changed");
  }
  absl::Status status = appender_.append_copied(batches, step.outcome);
  settle(step.outcome);
  return status;
}

void PartitionShell::follow_start(LeaderEpoch epoch, Offset start) {
  Step step(*this);
  if (replica_.check_epoch(epoch) != kafka::ErrorCode::kNone ||
      !replica_.core().state().is_mirrored()) {
    return;
  }
  log_start_.trim(std::min(start, replica_.core().high_watermark()), step.outcome);
  settle(step.outcome);
}

}  // namespace barnabas::partition
