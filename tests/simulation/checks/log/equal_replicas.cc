#include "tests/simulation/checks/log/equal_replicas.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::simulation {
namespace {

// The lowest key with different entries in the two maps, which must differ.
template <class Map>
typename Map::key_type first_different_key(const Map& one, const Map& other) {
  const auto [a, b] = std::ranges::mismatch(one, other);
  if (a == one.end()) return b->first;
  return b == other.end() ? a->first : std::min(a->first, b->first);
}

// A replica that started over knows a partly trimmed transaction only from a later batch.
bool has_trimmed_transaction(const ReplicaState& state) {
  return std::ranges::any_of(state.open_transactions,
                             [&](const auto& open) { return open.second < state.log_start; });
}

ReplicaState as_if_all_began_at_the_log_start(ReplicaState state) {
  for (auto& [producer, first] : state.open_transactions) first = state.log_start;
  state.last_stable = state.log_start;
  state.records.clear();
  return state;
}

std::string replica_difference(const ReplicaState& replica, const ReplicaState& leader) {
  const auto offsets = [](const ReplicaState& state) {
    return absl::StrCat("log start ", state.log_start.value(), ", last stable offset ",
                        state.last_stable.value(), " and log end ", state.log_end.value());
  };
  if (offsets(replica) != offsets(leader)) {
    return absl::StrCat("has ", offsets(replica), "; the leader has ", offsets(leader));
  }
  if (replica.open_transactions != leader.open_transactions) {
    return absl::StrCat("differs in the open transaction of producer ",
                        first_different_key(replica.open_transactions, leader.open_transactions));
  }
  if (replica.records != leader.records) {
    return absl::StrCat("differs in the committed record at offset ",
                        first_different_key(replica.records, leader.records).value());
  }
  for (const auto& [id, position] : leader.producers) {
    const auto own = replica.producers.find(id);
    if (!leader.writers.contains(id)) continue;
    if (own != replica.producers.end() && own->second == position) continue;
    const auto text = [](const auto& at) {
      return absl::StrCat("epoch ", at.first, ", sequence ", at.second);
    };
    return absl::StrCat("has ", own == replica.producers.end() ? "nothing" : text(own->second),
                        " for producer ", id, "; the leader has ", text(position));
  }
  return "";
}

}  // namespace

void ReplicaState::keep_latest_of_each_key() {
  std::map<std::string, Offset> latest;
  for (const auto& [offset, record] : records) latest[record.key] = offset;
  std::erase_if(records, [&](const auto& entry) {
    return !entry.second.value.has_value() || latest[entry.second.key] != entry.first;
  });
}

void judge_replica(const std::string& name, const ReplicaState& replica, const ReplicaState& leader,
                   Findings& findings) {
  const std::string difference = has_trimmed_transaction(replica) || has_trimmed_transaction(leader)
                                     ? replica_difference(as_if_all_began_at_the_log_start(replica),
                                                          as_if_all_began_at_the_log_start(leader))
                                     : replica_difference(replica, leader);
  if (difference.empty()) return;
  findings.report("I63 a replica ends up equal to its leader", absl::StrCat(name, " ", difference));
}

}  // namespace barnabas::simulation
