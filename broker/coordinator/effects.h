// The output of a coordinator's state machine. The runner appends first, then sends the answers.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/partition/producers/transaction_types.h"
#include "common/clock.h"

namespace barnabas::coordinator {

// By which an answer finds its request; chosen by the caller, opaque here, unique while open.
using Token = uint64_t;
// Counts the batches that one shard wants appended, upwards from 1. Only the id of a refused
// append (StateMachine::append_refused) is used again.
using AppendId = uint64_t;

// Both times of one moment: every decision is by `steady`, `wall` only goes into records and is
// compared with what records say.
struct Now {
  Instant steady;
  WallTime wall;
};

// One record of the internal topic; no value: a tombstone.
struct LogRecord {
  std::string key;
  std::optional<std::string> value;
};

// To be appended as one batch, in the order of the ids.
struct Append {
  AppendId id = 0;
  WallTime at;  // the records' timestamp
  std::vector<LogRecord> records;
  // A guard makes the batch part of a producer's transaction, and a marker, which has no records,
  // ends one. Such an append must be the only one of its step.
  std::variant<std::monostate, partition::TransactionGuard, partition::MarkerArgs> transaction{};
};

template <class Result>
struct Answer {
  Token token = 0;
  Result result;
};

// A state machine with further effects derives from this (see StateMachine::perform).
template <class ResultType>
struct Effects {
  using Result = ResultType;

  std::vector<Append> appends;
  std::vector<Answer<Result>> answers;
  // The shard has dropped its state (an append failed): replay the log anew, then call loaded().
  bool reload = false;
};

}  // namespace barnabas::coordinator
