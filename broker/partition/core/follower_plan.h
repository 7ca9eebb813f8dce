// Decides what a follower does with its log after a fetch: keep, append, truncate or restart (S32).
// Pure. FollowerSync gathers the facts and carries out the plan.
//
// Leader epochs show where two logs diverge, but not what was removed below that point. Suppose
// this replica compacted k=1 away in favour of k=2, and an unclean election then lost k=2. After
// the truncation the leader has k=1, and this replica has no k. So it must restart, and copy
// everything.

#pragma once

#include <optional>

#include "broker/replication/follower.h"
#include "common/ids.h"

namespace barnabas::partition {

// A fetch from here always diverges: the leader returns the epoch's end and records no progress.
inline constexpr Offset kBeyondEveryLog{INT64_MAX / 2};

struct FollowerFacts {
  Offset local_start{0};
  Offset end{0};
  Offset high_watermark{0};
  LeaderEpoch last_record_epoch = kNoLeaderEpoch;
  bool has_agreed = false;      // with this leader, in this epoch
  bool may_be_elected = false;  // in the ISR or ELR, so it has every committed record
  bool missed_unclean_election = false;
  bool is_compacted = false;
  // No epoch and no producers of its own, as after a restart of the log.
  bool is_blank = false;
  bool has_open_transactions = false;
  // Since the last agreement, a truncation went below the high watermark.
  bool compaction_in_doubt = false;
  // Since the last agreement, a move may have removed this replica and added it again.
  bool maybe_added_again = false;
  bool restart_is_due = false;         // after FollowerPlan::Action::kFindDivergence or kRestart
  bool restart_is_unsynced = false;    // a crash can bring the old log back
  bool keeps_dropped_records = false;  // S31
};

// A leader's response, as far as the plan depends on it.
struct LeaderFacts {
  bool is_out_of_range = false;
  Offset local_start = kNoOffset;
  // Set if the logs diverge: the offset up to which their epochs agree.
  std::optional<Offset> agreement_end{};
  bool may_truncate_to_start = true;  // S13
};

struct FollowerPlan {
  enum class Action {
    kIgnore,           // the response says nothing about the log as it is now
    kWait,             // keep the log, and fetch again after a pause
    kAppend,           // the logs agree
    kRaiseStart,       // to `offset`
    kTruncate,         // to `offset`; see plan_truncation()
    kFindDivergence,   // a restart is due, but S31 first needs to know which records the leader
                       // lacks
    kRestart,          // at `offset`, after keeping the records from there on (S31)
    kRestartCompared,  // at `offset`; the leader has every record that would be kept
  };
  Action action;
  Offset offset = kNoOffset;
  const char* reason = "";  // of a restart
};

// Whether the log may differ from the leader's although their epochs agree.
bool must_restart(const FollowerFacts& log);
// Whether the next fetch must be from kBeyondEveryLog.
bool must_find_divergence(const FollowerFacts& log);
// `asked` is in the current leader epoch, and the response has no error but OFFSET_OUT_OF_RANGE.
FollowerPlan plan_follower(const FollowerFacts& log, const replication::FetchPosition& asked,
                           const LeaderFacts& leader);
// Carries out kTruncate, or one step of it, in a log that starts at `start`. Returns kTruncate, or
// kRestartCompared if nothing of the log would be left to continue.
FollowerPlan plan_truncation(Offset start, Offset to, Offset leader_start);
// Carries out kAppend of batches whose first one has the offsets `first` to `last`. A leader's log
// may start in the middle of a batch, which it serves whole. An empty log that is to continue there
// restarts at that batch (kRestartCompared).
FollowerPlan plan_append(Offset start, Offset end, Offset first, Offset last);
// False if the log has changed since the request.
bool is_current(const FollowerFacts& log, const replication::FetchPosition& asked);

}  // namespace barnabas::partition
