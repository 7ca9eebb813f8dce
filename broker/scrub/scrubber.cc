#include "broker/scrub/scrubber.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/scrub/repair_target.h"

namespace barnabas::scrub {

Scrubber::Scrubber(ScrubOptions options, storage::Disk& disk, std::unique_ptr<Peers> peers,
                   Executor& loop)
    : options_(options),
      disk_(disk),
      loop_(loop),
      peers_(std::move(peers)),
      repairer_(disk, *peers_, loop, report_, stopped_) {}

void Scrubber::after(Duration delay, void (Scrubber::*step)()) {
  tasks_.after(delay, [this, step] {
    if (!stopped_) (this->*step)();
  });
}

void Scrubber::start(partition::Partitions& partitions) {
  tasks_.post([this, &partitions] {
    partitions_ = &partitions;
    report_.directory_files = partitions.restore_files();
    adopt_known_gaps();
    continue_suspects();
    if (options_.bytes_per_second == 0) return;
    after(std::min(options_.interval, kFirstPassDelay), &Scrubber::begin_pass);
  });
}

// Passes the gaps that log recovery found to the repairer.
void Scrubber::adopt_known_gaps() {
  for (const Replica& replica : partitions_->all()) {
    std::vector<storage::SegmentSnapshot> damaged;
    RepairTarget(*replica).inspect(
        [&](const storage::LogDamage& log) { damaged = log.segments_with_gaps(); });
    for (const auto& segment : damaged) repairer_.checked(replica, segment, segment.gaps, false);
  }
}

// ---- Passes ----

void Scrubber::begin_pass() {
  unexplained_.clear();
  report_.directory_files = partitions_->restore_files();
  for (const Replica& replica : partitions_->all()) pass_.push_back(replica->id());
  // A broker that restarts often must not check the same partitions every time.
  const auto now = static_cast<size_t>(loop_.clock().wall().time_since_epoch().count());
  if (!pass_.empty()) {
    std::ranges::rotate(pass_, pass_.begin() + static_cast<std::ptrdiff_t>(now % pass_.size()));
  }
  continue_pass();
}

void Scrubber::continue_pass() {
  uint64_t cost = 0;
  while (pass_check_.walk == nullptr && !pass_.empty()) {
    const Replica replica = partitions_->find(pass_.front());
    std::optional<storage::SegmentSnapshot> segment;
    if (replica != nullptr) {
      RepairTarget(*replica).inspect(
          [&](const storage::LogDamage& log) { segment = log.segment_at(pass_offset_); });
    }
    // The pass leaves a partition after its active segment, however fast that grows.
    const bool more = segment.has_value() && segment->closed;
    pass_offset_ = more ? segment->end.offset : Offset{0};
    if (!more) pass_.pop_front();
    if (!segment.has_value()) continue;
    pass_check_ = {replica, std::make_unique<storage::SegmentWalk>(
                                disk_, *std::move(segment), storage::SegmentWalk::Source::kDevice)};
    pass_check_.side_files = std::make_unique<SideFiles>(disk_, pass_check_.walk->segment());
    cost = kSegmentCostBytes;
  }
  if (pass_check_.walk == nullptr) {
    ++report_.passes;
    return after(options_.interval, &Scrubber::begin_pass);
  }
  cost += step(pass_check_, /*suspect=*/false);
  const std::chrono::duration<double> pause(static_cast<double>(cost) /
                                            static_cast<double>(options_.bytes_per_second));
  after(std::chrono::duration_cast<Duration>(pause), &Scrubber::continue_pass);
}

// ---- Failed reads ----

void Scrubber::read_failed(const metadata::TopicPartition& id) {
  {
    MutexLock lock(mutex_);
    failed_.insert(id);
    if (std::exchange(following_up_, true)) return;
  }
  tasks_.post([this] {
    if (!stopped_) continue_suspects();
  });
}

void Scrubber::continue_suspects() {
  if (suspect_check_.walk == nullptr && suspects_.empty()) {
    std::set<metadata::TopicPartition> failed;
    {
      MutexLock lock(mutex_);
      failed.swap(failed_);
      following_up_ = !failed.empty();
    }
    if (failed.empty()) return;
    for (const metadata::TopicPartition& id : failed) {
      const Replica replica = partitions_->find(id);
      if (replica == nullptr) continue;
      RepairTarget(*replica).inspect([&](storage::LogDamage& log) {
        for (const Offset base : log.take_suspects()) suspects_.emplace_back(id, base);
      });
    }
  }
  if (suspect_check_.walk == nullptr && !suspects_.empty()) {
    const SegmentKey key = suspects_.front();
    suspects_.pop_front();
    if (const Replica replica = partitions_->find(key.first)) {
      RepairTarget(*replica).inspect([&](const storage::LogDamage& log) {
        std::optional<storage::SegmentSnapshot> segment = log.segment_at(key.second);
        if (!segment.has_value()) return;
        suspect_check_ = {
            replica, std::make_unique<storage::SegmentWalk>(
                         disk_, *std::move(segment), storage::SegmentWalk::Source::kPageCache)};
      });
    }
  }
  if (suspect_check_.walk != nullptr) step(suspect_check_, /*suspect=*/true);
  after(Duration::zero(), &Scrubber::continue_suspects);
}

// ---- One segment ----

uint64_t Scrubber::step(Check& check, bool suspect) {
  storage::SegmentWalk& walk = *check.walk;
  const uint64_t from = walk.position();
  absl::Status status;
  while (status.ok() && !walk.done() && walk.position() - from < kStepBytes) {
    const uint64_t position = walk.position();
    const absl::StatusOr<std::optional<kafka::BatchView>> batch = walk.next();
    status = batch.status();
    if (batch.ok() && batch->has_value() && check.side_files != nullptr) {
      check.side_files->see(**batch, position);
    }
  }
  const uint64_t bytes = walk.position() - from;
  report_.checked_bytes += bytes;
  if (absl::IsDataLoss(status)) {
    RepairTarget(*check.replica).change([&](const storage::LogDamage& log) {
      return log.is_current(walk.segment()) ? status : absl::OkStatus();
    });
  }
  if (!status.ok()) {
    LOG(WARNING) << "cannot check " << walk.segment().path << ": " << status.message();
    check = {};
  } else if (walk.done()) {
    finish(check, suspect);
  }
  return bytes;
}

void Scrubber::finish(Check& check, bool suspect) {
  const Check done = std::exchange(check, {});
  const storage::SegmentSnapshot& segment = done.walk->segment();
  const std::vector<storage::Gap>& gaps = done.walk->gaps();
  if (done.side_files != nullptr) {
    report_.other_files += done.side_files->restore(*done.replica, !gaps.empty());
  }
  const bool as_known = std::ranges::equal(gaps, segment.gaps, [](const auto& a, const auto& b) {
    return a.begin == b.begin && a.end == b.end;
  });
  if (as_known && !suspect && !done.confirming) return;
  if (!suspect && !done.confirming) {
    // Reads use the page cache, which may still hold the only good copy.
    check = {done.replica,
             std::make_unique<storage::SegmentWalk>(disk_, segment,
                                                    storage::SegmentWalk::Source::kPageCache),
             true};
    return;
  }
  if (suspect && !as_known) unexplained_.erase(done.replica->id());
  if (suspect && as_known && ++unexplained_[done.replica->id()] >= kMaxUnexplained) {
    RepairTarget(*done.replica).change([&](const storage::LogDamage& log) {
      if (!log.is_current(segment)) return absl::OkStatus();
      return absl::DataLossError(absl::StrCat("reads of ", segment.path,
                                              " keep failing, but a check finds no new damage"));
    });
  }
  // The file may have been damaged only on the device, or been replaced under an open descriptor.
  const bool refresh = gaps.empty() && (done.confirming || !segment.gaps.empty());
  repairer_.checked(done.replica, segment, gaps, refresh);
}

}  // namespace barnabas::scrub
