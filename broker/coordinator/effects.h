// The output of a coordinator's state machine. The runner appends first, then sends the responses.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/partition/producers/transaction_types.h"
#include "common/clock.h"

namespace barnabas::coordinator {

// Matches a response to its request. The caller chooses it; opaque, and unique among open requests.
using Token = uint64_t;
// Numbers the batches that one shard appends, upwards from 1. Only the id of a refused
// append (StateMachine::append_refused) is used again.
using AppendId = uint64_t;

// One moment on both clocks. Decisions use `steady`; `wall` is only written into records and
// compared with stored timestamps.
struct Now {
  Instant steady;
  WallTime wall;
  bool may_expire = true;  // false: `wall` may be wrong (S64)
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
  // An append failed and the shard has dropped its state: replay the log again, then call loaded().
  bool reload = false;
};

}  // namespace barnabas::coordinator
