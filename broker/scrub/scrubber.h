// Checks every segment on this broker at a limited rate, and passes damage on to the Repairer.
// Each pass also restores the damaged files that hold no records (side_files.h).
// A segment in which a read has failed is checked at once and without that limit.
//
// Runs on the background loop, in steps of about kStepBytes.

#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "broker/partition/partitions.h"
#include "broker/scrub/damage_report.h"
#include "broker/scrub/peers.h"
#include "broker/scrub/repairer.h"
#include "broker/scrub/side_files.h"
#include "common/executor.h"
#include "common/mutex.h"
#include "common/task_scope.h"
#include "storage/log/segment/segment_walk.h"

namespace barnabas::scrub {

struct ScrubOptions {
  uint64_t bytes_per_second = 0;  // log.scrub.bytes.per.second; 0: only after a failed read
  Duration interval{};            // log.scrub.interval.ms: the pause between two passes
};

class Scrubber final : public partition::DamageListener {
 public:
  // Named limits.
  static constexpr uint64_t kStepBytes = uint64_t{1} << 20;
  static constexpr uint64_t kSegmentCostBytes = uint64_t{256}
                                                << 10;  // opening and reading a small file
  static constexpr Duration kFirstPassDelay = std::chrono::seconds(5);
  // A replica goes offline if its reads fail this often in one pass while its files look intact.
  static constexpr int kMaxUnexplained = 5;

  Scrubber(ScrubOptions options, storage::Disk& disk, std::unique_ptr<Peers> peers, Executor& loop);

  // All of these are thread-safe. `partitions` must outlive the loop's last task.
  void start(partition::Partitions& partitions);
  void stop() { stopped_ = true; }
  void read_failed(const metadata::TopicPartition& id) override;
  // Counts damaged files that other components have found.
  void count_damaged_files(uint64_t count) { report_.other_files += count; }
  const DamageReport& report() const { return report_; }

 private:
  using Replica = std::shared_ptr<partition::Partition>;
  struct Check {
    Replica replica;
    std::unique_ptr<storage::SegmentWalk> walk;
    bool confirming = false;  // through the page cache, after the device returned damage
    std::unique_ptr<SideFiles> side_files = nullptr;  // set only during a pass
  };

  void after(Duration delay, void (Scrubber::*step)());
  void adopt_known_gaps();
  void begin_pass();
  void continue_pass();
  void continue_suspects();
  // Returns the bytes read. Resets `check.walk` when it is done.
  uint64_t step(Check& check, bool suspect);
  void finish(Check& check, bool suspect);

  const ScrubOptions options_;
  storage::Disk& disk_;
  Executor& loop_;
  const std::unique_ptr<Peers> peers_;
  partition::Partitions* partitions_ = nullptr;
  std::atomic<bool> stopped_{false};
  DamageReport report_;
  Repairer repairer_;

  std::deque<metadata::TopicPartition> pass_;  // partitions left in this pass
  Offset pass_offset_{0};                      // in pass_.front()
  Check pass_check_;
  std::deque<SegmentKey> suspects_;
  Check suspect_check_;
  std::map<metadata::TopicPartition, int> unexplained_;

  Mutex mutex_;
  std::set<metadata::TopicPartition> failed_ GUARDED_BY(mutex_);
  bool following_up_ GUARDED_BY(mutex_) = true;  // continue_suspects() is due, or start() is
  TaskScope tasks_{loop_};
};

}  // namespace barnabas::scrub
