// Repairs damaged segments, one at a time, while their replicas keep serving.
//
//   roll the segment -> fetch each gap from the peers -> write a copy -> swap it in
//
// The replica's remote log is asked after the peers. A gap that none of them can supply is marked
// lost and retried. Its bytes are kept until the operator lists it in discard.damaged.offsets, or
// the log start offset passes it.
//
// Compaction may copy the same segment meanwhile. The first copy to be swapped in voids the other.

#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/partition/replica/partition.h"
#include "broker/scrub/damage_report.h"
#include "broker/scrub/patch.h"
#include "broker/scrub/peers.h"
#include "common/backoff.h"
#include "common/executor.h"
#include "common/timer.h"
#include "storage/disk/disk.h"

namespace barnabas::scrub {

class Repairer {
 public:
  // Named limits.
  static constexpr size_t kMaxPatchBytes = size_t{64} << 20;  // in memory, for one rewrite
  static constexpr Duration kFirstRetry = std::chrono::milliseconds(100);
  static constexpr Duration kLastRetry = std::chrono::seconds(2);
  // After a failed rewrite, which may have copied a whole segment.
  static constexpr Duration kRewriteRetry = std::chrono::seconds(30);
  // A gap is lost once the peers have failed to supply it for this long.
  static constexpr Duration kPatience = std::chrono::seconds(10);
  // A remote log loads in the background, so it is asked this often, and for this long.
  static constexpr Duration kRemotePoll = std::chrono::milliseconds(20);
  static constexpr Duration kRemoteTimeout = std::chrono::seconds(5);

  Repairer(storage::Disk& disk, Peers& peers, Executor& loop, DamageReport& report,
           const std::atomic<bool>& stopped);

  // Records the result of a check: `gaps` replace the segment's known gaps. With `refresh`, a
  // segment without gaps is rewritten from the page cache, because the device's copy is damaged.
  void checked(const std::shared_ptr<partition::Partition>& replica,
               const storage::SegmentSnapshot& segment, std::vector<storage::Gap> gaps,
               bool refresh);

 private:
  struct Job {
    std::weak_ptr<partition::Partition> replica;
    Instant failing_since;
    Instant due;
    Backoff retry{kFirstRetry, kLastRetry};
    bool refresh = false;
    std::string detail;  // why the last attempt failed
  };
  struct Attempt {
    SegmentKey key;
    std::shared_ptr<partition::Partition> replica;
    storage::SegmentSnapshot segment;
    Peers::View peers;
    std::vector<Patch> patches;
    size_t patch = 0;      // index of the patch being fetched
    size_t peer = 0;       // index of the peer being asked
    bool probing = false;  // before a discard: asking for the last offset of the gap
    size_t bytes = 0;
    std::map<BrokerId, absl::Status> errors;
    std::optional<Instant> remote_deadline;  // of the read that is awaited
    absl::Status remote_error;               // OK: the remote log has not failed
    bool used_remote = false;
  };

  void schedule();
  void begin(const SegmentKey& key);
  void fetch_next();
  void fetched(const absl::StatusOr<std::string>& batches);
  enum class Remote : uint8_t { kSupplied, kAwaited, kLacks };
  Remote read_remote(Patch& patch);
  void next_patch();
  bool may_discard(const Patch& patch) const;
  void conclude();
  absl::Status rewrite();
  void mark_lost(const Job& job);
  // Clears the lost mark from the gaps that a peer has supplied.
  void mark_supplied();
  // False: the segment or its gaps have changed since the attempt began.
  bool replace_gaps(const std::vector<storage::Gap>& gaps);
  // Reports the segment's gaps, and drops the job if nothing is left to do.
  void publish(const SegmentKey& key);

  storage::Disk& disk_;
  Peers& peers_;
  Executor& loop_;
  DamageReport& report_;
  const std::atomic<bool>& stopped_;
  std::map<SegmentKey, Job> jobs_;
  std::unique_ptr<Attempt> attempt_;
  Timer timer_{loop_};
  Timer remote_timer_{loop_};
};

}  // namespace barnabas::scrub
