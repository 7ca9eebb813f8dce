// Returns leadership to a preferred replica some time after it is in sync again. The delay keeps a
// flapping replica from moving the leadership each time.

#pragma once

#include <absl/container/btree_map.h>

#include "common/executor.h"
#include "common/timer.h"
#include "controller/decide/rules/decided.h"
#include "controller/state/ledger.h"

namespace barnabas::controller {

class Balance {
 public:
  Balance(Ledger& ledger, Executor& loop, const Limits& limits, Duration delay)
      : ledger_(ledger), loop_(loop), limits_(limits), delay_(delay) {}

  void active();
  void passive();
  void committed(const metadata::Delta& delta);  // while active

 private:
  void consider(const metadata::TopicPartition& id, const metadata::PartitionImage& partition);
  void arm();
  void elect();

  Ledger& ledger_;
  Executor& loop_;
  const Limits& limits_;
  const Duration delay_;
  absl::btree_map<metadata::TopicPartition, Instant> due_;
  Timer timer_{loop_};
};

}  // namespace barnabas::controller
