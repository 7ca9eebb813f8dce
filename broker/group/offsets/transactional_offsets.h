// Offsets that are committed in a producer's transaction: TxnOffsetCommit and markers.
//
// The partition may refuse either append. So both change state only when they are committed, and a
// refusal has nothing to undo.

#pragma once

#include <absl/functional/function_ref.h>

#include <deque>
#include <string>
#include <vector>

#include "broker/group/state/commands.h"
#include "broker/group/state/effects.h"
#include "broker/group/state/group_table.h"

namespace barnabas::group {

class TransactionalOffsets {
 public:
  explicit TransactionalOffsets(GroupTable& table) : table_(table) {}

  // Appends offsets that the group has accepted, and sends `answer` when they are pending.
  void commit(Answer answer, const partition::TransactionGuard& guard, std::string group,
              std::vector<OffsetChange> changes, std::vector<LogRecord> records, Now now,
              Effects& effects);
  // `apply` runs when the marker is committed, and must call apply_marker().
  void append_marker(Token token, const MarkerCommand& command,
                     coordinator::Uncommitted<Effects>::Apply apply, Now now, Effects& effects);
  // The marker is committed or replayed.
  void apply_marker(ProducerId producer, bool commit);
  void refused(AppendId id, kafka::ErrorCode error, Effects& effects);

  // True if the group has an offset that is pending, or on its way to the log.
  bool involves(const std::string& group) const;
  // Visits all such offsets.
  void each_open(PendingOffsets::Visit visit) const;
  void each_open(const std::string& group, PendingOffsets::Visit visit) const;
  void clear() { in_flight_.clear(); }

 private:
  struct InFlight {
    AppendId id;
    ProducerId producer;
    std::string group;
    std::vector<OffsetChange> changes;
  };

  GroupTable& table_;
  std::deque<InFlight> in_flight_;  // commits, in log order
};

}  // namespace barnabas::group
