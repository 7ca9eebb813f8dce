// What a replica must do to its log before it leads. The features decide that, each in a pure
// function of a LogHistory and the committed state, so a crash or another leader repeats it.

#pragma once

#include <absl/functional/function_ref.h>

#include <string>

#include "common/ids.h"

namespace barnabas::partition {

// The leader epochs of a log's records.
struct LogHistory {
  Offset local_start;
  Offset end;
  // The epoch of the record just below an offset; -1: the log has no such record.
  absl::FunctionRef<LeaderEpoch(Offset)> epoch_before;
  absl::FunctionRef<bool(LeaderEpoch)> has_epoch;
};

struct LeaderPlan {
  enum class Action {
    kKeep,
    kTruncate,  // to `offset`, even below the high watermark
    kRestart,   // empty, at `offset`. The records below it count as committed
  };
  Action action = Action::kKeep;
  Offset offset = kNoOffset;
  std::string reason{};  // for the log
};

}  // namespace barnabas::partition
