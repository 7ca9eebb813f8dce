#include "broker/scrub/repairer.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/scrub/repair_target.h"
#include "broker/scrub/segment_rewrite.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::scrub {
namespace {

proto::DamagedRange range_of(const partition::Partition& replica, Offset first, Offset end) {
  proto::DamagedRange range;
  range.set_topic(replica.topic());
  range.set_partition(replica.id().index.value());
  range.set_first_offset(first.value());
  range.set_last_offset(end.value() - 1);
  return range;
}

std::string offsets_of(const partition::Partition& replica, Offset first, Offset end) {
  return absl::StrCat(replica.topic(), "-", replica.id().index.value(), ": offsets ", first.value(),
                      " to ", end.value() - 1);
}

// The segment with this base offset, if it has readable records left.
std::optional<storage::SegmentSnapshot> snapshot_of(partition::Partition& replica, Offset base) {
  std::optional<storage::SegmentSnapshot> segment;
  RepairTarget(replica).inspect([&](storage::LogDamage& log) { segment = log.segment_at(base); });
  if (segment.has_value() && segment->base != base) segment.reset();
  return segment;
}

}  // namespace

Repairer::Repairer(storage::Disk& disk, Peers& peers, Executor& loop, DamageReport& report,
                   const std::atomic<bool>& stopped)
    : disk_(disk), peers_(peers), loop_(loop), report_(report), stopped_(stopped) {}

void Repairer::checked(const std::shared_ptr<partition::Partition>& replica,
                       const storage::SegmentSnapshot& segment, std::vector<storage::Gap> gaps,
                       bool refresh) {
  if (gaps.empty() && segment.gaps.empty() && !refresh) return;
  const SegmentKey key{replica->id(), segment.base};
  std::vector<storage::Gap> found;
  bool current = false;
  RepairTarget(*replica).inspect([&](storage::LogDamage& log) {
    const std::optional<storage::SegmentSnapshot> now = log.segment_at(segment.base);
    current = now.has_value() && now->base == segment.base && log.is_current(segment);
    if (!current) return;
    for (storage::Gap& gap : gaps) {
      const auto known = std::ranges::find_if(now->gaps, [&](const storage::Gap& other) {
        return other.begin == gap.begin && other.end == gap.end;
      });
      if (known != now->gaps.end()) gap.lost = known->lost;
      if (known == now->gaps.end() || !jobs_.contains(key)) found.push_back(gap);
    }
    log.set_gaps(segment.base, gaps);
  });
  if (!current) return;
  for (const storage::Gap& gap : found) {
    reached("scrub: damage was located");
    LOG(ERROR) << offsets_of(*replica, gap.begin.offset, gap.end.offset) << " are damaged, at byte "
               << gap.begin.position << " of " << segment.path
               << ". Check the device (dmesg, SMART). Looking for a good copy";
  }
  const auto [entry, added] = jobs_.try_emplace(key);
  Job& job = entry->second;
  job.replica = replica;
  job.refresh |= refresh;
  if (added || !found.empty()) job.failing_since = job.due = loop_.now();
  publish(key);
  schedule();
}

void Repairer::publish(const SegmentKey& key) {
  const Job& job = jobs_.at(key);
  const std::shared_ptr<partition::Partition> replica = job.replica.lock();
  const auto segment = replica == nullptr ? std::nullopt : snapshot_of(*replica, key.second);
  std::vector<proto::DamagedRange> ranges;
  if (segment.has_value()) {
    for (const storage::Gap& gap : segment->gaps) {
      if (gap.end.offset <= segment->local_start) continue;
      proto::DamagedRange& range = ranges.emplace_back(
          range_of(*replica, std::max(gap.begin.offset, segment->local_start), gap.end.offset));
      range.set_no_good_copy(gap.lost);
      range.set_detail(job.detail);
    }
  }
  report_.set(key, std::move(ranges));
  const bool busy = attempt_ != nullptr && attempt_->key == key;
  if (!busy && (!segment.has_value() || (segment->gaps.empty() && !job.refresh))) jobs_.erase(key);
}

void Repairer::schedule() {
  timer_.cancel();
  if (attempt_ != nullptr || jobs_.empty() || stopped_) return;
  const auto first =
      std::ranges::min_element(jobs_, {}, [](const auto& job) { return job.second.due; });
  timer_.at(std::max(first->second.due, loop_.now()), [this, key = first->first] { begin(key); });
}

void Repairer::begin(const SegmentKey& key) {
  Job& job = jobs_.at(key);
  const std::shared_ptr<partition::Partition> replica = job.replica.lock();
  auto segment = replica == nullptr ? std::nullopt : snapshot_of(*replica, key.second);
  // Only a closed and synced segment can be replaced: the journal must not be needed for it.
  if (!segment.has_value() || !segment->closed || segment->file_synced_end < segment->end.offset) {
    if (segment.has_value()) {
      RepairTarget(*replica).change(
          [&](storage::LogDamage& log) { return log.close_segment(key.second); });
    }
    job.due = loop_.now() + kFirstRetry;
    publish(key);
    return schedule();
  }
  attempt_ = std::make_unique<Attempt>();
  attempt_->key = key;
  attempt_->replica = replica;
  attempt_->segment = *std::move(segment);
  attempt_->peers = peers_.view(key.first);
  for (const storage::Gap& gap : attempt_->segment.gaps) {
    attempt_->patches.emplace_back(attempt_->segment, gap);
  }
  fetch_next();
}

bool Repairer::may_discard(const Patch& patch) const {
  return patch.gap().lost && std::ranges::any_of(attempt_->peers.discarded, [&](const auto& range) {
           return range.first <= patch.wanted() &&
                  patch.gap().end.offset.value() - 1 <= range.last.value();
         });
}

void Repairer::next_patch() {
  attempt_->bytes += attempt_->patches[attempt_->patch].bytes().size();
  ++attempt_->patch;
  attempt_->peer = 0;
  attempt_->probing = false;
}

void Repairer::fetch_next() {
  Attempt& attempt = *attempt_;
  while (attempt.patch < attempt.patches.size() && !stopped_) {
    Patch& patch = attempt.patches[attempt.patch];
    if (attempt.bytes + patch.bytes().size() >= kMaxPatchBytes) break;
    if (patch.complete()) {
      next_patch();
    } else if (attempt.peer < attempt.peers.replicas.size()) {
      const BrokerId peer = attempt.peers.replicas[attempt.peer];
      const auto error = attempt.errors.find(peer);
      if (error != attempt.errors.end() && absl::IsDeadlineExceeded(error->second)) {
        ++attempt.peer;
        continue;
      }
      const Offset offset =
          attempt.probing ? advance(patch.gap().end.offset, int64_t{-1}) : patch.wanted();
      return peers_.fetch(peer, attempt.key.first, offset,
                          [this](const absl::StatusOr<std::string>& batches) { fetched(batches); });
    } else if (attempt.probing) {
      patch.discard_rest();
    } else if (const Remote remote = read_remote(patch); remote != Remote::kLacks) {
      if (remote == Remote::kSupplied) continue;
      remote_timer_.after(kRemotePoll, [this] { fetch_next(); });
      return;
    } else if (may_discard(patch)) {
      attempt.probing = true;
      attempt.peer = 0;
    } else {
      next_patch();
    }
  }
  conclude();
}

Repairer::Remote Repairer::read_remote(Patch& patch) {
  Attempt& attempt = *attempt_;
  if (absl::IsDeadlineExceeded(attempt.remote_error)) return Remote::kLacks;
  const absl::StatusOr<Buffer> batches =
      RepairTarget(*attempt.replica).read_remote_copy(patch.wanted());
  absl::Status status = batches.ok() ? patch.add(batches->view()) : batches.status();
  if (absl::IsUnavailable(batches.status())) {
    if (!attempt.remote_deadline.has_value())
      attempt.remote_deadline = loop_.now() + kRemoteTimeout;
    if (loop_.now() < *attempt.remote_deadline) return Remote::kAwaited;
    status = absl::DeadlineExceededError(status.message());
  }
  attempt.remote_deadline.reset();
  attempt.used_remote |= status.ok();
  if (!status.ok() && !absl::IsNotFound(status)) attempt.remote_error = status;
  return status.ok() ? Remote::kSupplied : Remote::kLacks;
}

void Repairer::fetched(const absl::StatusOr<std::string>& batches) {
  Attempt& attempt = *attempt_;
  if (attempt.probing && batches.ok() && !batches->empty()) {
    // This peer's gap is shorter. It discards first, and then supplies the rest.
    next_patch();
    return fetch_next();
  }
  absl::Status status = batches.status();
  if (status.ok()) status = attempt.patches[attempt.patch].add(*batches);
  if (status.ok()) {
    attempt.peer = 0;
    return fetch_next();
  }
  const BrokerId peer = attempt.peers.replicas[attempt.peer++];
  attempt.errors[peer] = status;
  if (absl::IsFailedPrecondition(status) && batches.ok()) {
    // The epoch checkpoint is damaged, or this log has diverged. A patch cannot fix either.
    RepairTarget(*attempt.replica).change([&](const storage::LogDamage& log) {
      if (!log.is_current(attempt.segment)) return absl::OkStatus();
      return absl::DataLossError(absl::StrCat(attempt.segment.path, " is damaged, and broker ",
                                              peer.value(), " ", status.message()));
    });
    attempt.patches.clear();
  }
  fetch_next();
}

void Repairer::conclude() {
  const SegmentKey key = attempt_->key;
  Job& job = jobs_.at(key);
  job.detail = attempt_->peers.replicas.empty() ? "the partition has no other replica" : "";
  for (const auto& [peer, error] : attempt_->errors) {
    absl::StrAppend(&job.detail, job.detail.empty() ? "" : ", ", "broker ", peer.value(), " ",
                    error.message());
  }
  if (!attempt_->remote_error.ok()) {
    absl::StrAppend(&job.detail, job.detail.empty() ? "" : ", ",
                    "the object store has no usable copy: ", attempt_->remote_error.message());
  }
  job.due = loop_.now() + job.retry.next();
  const bool patched =
      std::ranges::any_of(attempt_->patches, [](const Patch& patch) { return !patch.empty(); });
  if (stopped_) {
    // Nothing is changed while the logs close.
  } else if (!patched && !job.refresh) {
    mark_lost(job);
  } else if (const absl::Status status = rewrite(); status.ok()) {
    job = {job.replica, loop_.now(), loop_.now(), Backoff(kFirstRetry, kLastRetry), false, ""};
  } else {
    job.detail = absl::StrCat("the repair failed: ", status.message());
    job.failing_since = job.due = loop_.now() + kRewriteRetry;
    LOG(WARNING) << attempt_->segment.path << ": " << job.detail << "; it will be retried";
  }
  attempt_.reset();
  publish(key);
  schedule();
}

bool Repairer::replace_gaps(const std::vector<storage::Gap>& gaps) {
  const storage::SegmentSnapshot& segment = attempt_->segment;
  bool replaced = false;
  RepairTarget(*attempt_->replica).inspect([&](storage::LogDamage& log) {
    const std::optional<storage::SegmentSnapshot> now = log.segment_at(segment.base);
    replaced = log.is_current(segment) && now.has_value() && now->gaps == segment.gaps;
    if (replaced) log.set_gaps(segment.base, gaps);
  });
  return replaced;
}

// The rewrite may fail or take long. Meanwhile consumers must retry, and producers must wait.
void Repairer::mark_supplied() {
  std::vector<storage::Gap> gaps = attempt_->segment.gaps;
  for (size_t i = 0; i < attempt_->patches.size(); ++i) {
    const Patch& patch = attempt_->patches[i];
    if (patch.complete() && patch.discarded_from() == kNoOffset) gaps[i].lost = false;
  }
  if (gaps != attempt_->segment.gaps && replace_gaps(gaps)) attempt_->segment.gaps = gaps;
}

void Repairer::mark_lost(const Job& job) {
  const Attempt& attempt = *attempt_;
  const bool may_appear =
      !attempt.peers.replicas.empty() || absl::IsDeadlineExceeded(attempt.remote_error);
  if (may_appear && loop_.now() - job.failing_since < kPatience) return;
  std::vector<storage::Gap> gaps = attempt.segment.gaps;
  for (storage::Gap& gap : gaps) gap.lost = true;
  if (gaps == attempt.segment.gaps || !replace_gaps(gaps)) return;
  for (const storage::Gap& gap : attempt.segment.gaps) {
    if (gap.lost) continue;
    const Offset first = std::max(gap.begin.offset, attempt.segment.local_start);
    LOG(ERROR) << offsets_of(*attempt.replica, first, gap.end.offset)
               << " are damaged and have no good copy: " << job.detail
               << ". Fetching them fails with CORRUPT_MESSAGE; other offsets stay readable. Start "
                  "any stopped replica, restore "
               << attempt.segment.path << " from a backup, or give the records up: "
               << metadata::discard_command(
                      attempt.replica->topic(),
                      {{attempt.key.first.index, first, advance(gap.end.offset, int64_t{-1})}});
  }
}

absl::Status Repairer::rewrite() {
  mark_supplied();
  const Attempt& attempt = *attempt_;
  const storage::SegmentSnapshot& segment = attempt.segment;
  const absl::StatusOr<std::vector<storage::Gap>> left =
      write_repaired_copy(disk_, segment, attempt.patches, [this] { return stopped_.load(); });
  absl::StatusOr<bool> installed = false;
  const bool transactional = std::ranges::any_of(attempt.patches, &Patch::has_transactional_batch);
  const auto install = [&](storage::LogDamage& log) {
    if (!log.is_current(segment)) return absl::OkStatus();
    if (!left.ok()) return absl::IsDataLoss(left.status()) ? left.status() : absl::OkStatus();
    installed = log.replace_segment(segment, *left);
    return installed.status();
  };
  if (left.ok() && !attempt.patches.empty()) {
    RepairTarget(*attempt.replica).patch(transactional, install);
  } else {
    RepairTarget(*attempt.replica).change(install);
  }
  remove_repaired_copy(disk_, segment);
  RETURN_IF_ERROR(left.status());
  RETURN_IF_ERROR(installed.status());
  if (!*installed) return absl::OkStatus();
  // If this fails, so does the flush that RepairTarget has asked for, which stops the broker.
  RETURN_IF_ERROR(storage::sync_directory(disk_, storage::parent_directory(segment.path)));
  LOG_IF(WARNING, attempt.patches.empty())
      << segment.path << " was damaged on the device and has been rewritten from the page cache";
  for (const Patch& patch : attempt.patches) {
    const Offset first = patch.gap().begin.offset;
    const bool applied = std::ranges::none_of(*left, [&](const storage::Gap& gap) {
      return gap.begin.offset < patch.end() && first < gap.end.offset;
    });
    if (!applied || patch.empty() || patch.end() <= segment.local_start) continue;
    if (patch.discarded_from() == kNoOffset) {
      reached("scrub: a gap was repaired from a peer");
      ++report_.repaired;
      LOG(INFO) << offsets_of(*attempt.replica, first, patch.end()) << " were repaired from "
                << (attempt.used_remote ? "the object store" : "another replica");
    } else {
      ++report_.discarded;
      LOG(WARNING) << offsets_of(*attempt.replica, patch.discarded_from(), patch.end())
                   << " were discarded, as " << metadata::kDiscardDamagedOffsets << " allows";
    }
  }
  return absl::OkStatus();
}

}  // namespace barnabas::scrub
