// I63: "Once the cluster is quiet, every replica equals its leader in log start, producers,
// transactions and the records that a read_committed consumer gets." This also holds for compacted
// topics, whose files differ because each replica compacts on its own schedule.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "common/ids.h"
#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

struct ReplicaState {
  struct Record {
    std::string key;
    std::optional<std::string> value;
    bool operator==(const Record&) const = default;
  };

  Offset log_start, log_end, last_stable;
  std::map<Offset, Record> records{};                          // committed
  std::map<int64_t, Offset> open_transactions{};               // by producer id: the first offset
  std::map<int64_t, std::pair<int16_t, int32_t>> producers{};  // epoch and last sequence
  // The producers with records from the log start on. A replica may never have seen the others.
  std::set<int64_t> writers{};

  // Leaves what no compaction can remove: the last record of each key, unless it is a tombstone.
  void keep_latest_of_each_key();
};

void judge_replica(const std::string& name, const ReplicaState& replica, const ReplicaState& leader,
                   Findings& findings);

}  // namespace barnabas::simulation
