// Plans replica moves. Pure and deterministic.
//
// A balance plan has these goals, and never gives up an earlier one for a later one:
//
//   1. No replica is on a leaving broker.
//   2. Each partition spans as many racks as it can.
//   3. Replica counts differ by at most one.
//   4. Bytes per broker differ by at most a tenth of the mean.
//   5. Preferred-leader counts differ by at most one. This only reorders replicas.
//
// Racks, free space and large partitions can put goals 3 to 5 out of reach. The planner stops when
// no step improves anything, so planning again on the result yields no move.

#pragma once

#include <absl/container/inlined_vector.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "common/ids.h"

namespace barnabas::plan {

enum class Role {
  kActive,
  kFrozen,  // neither gains nor loses replicas
  kLeaving,
};

inline constexpr int64_t kUnlimitedRoom = INT64_MAX / 2;

struct Broker {
  BrokerId id;
  std::string rack = {};  // empty: no rack constraint
  Role role = Role::kActive;
  int64_t room = kUnlimitedRoom;  // net bytes that it may gain; negative: not even an empty replica
  int64_t largest = kUnlimitedRoom;  // the size of a replica that fits into one of its directories
};

using Replicas = absl::InlinedVector<BrokerId, 4>;

struct Partition {
  Replicas replicas;  // all are in Layout::brokers; the first is the preferred leader
  int64_t bytes = 0;
  uint32_t topic = 0;  // the planner prefers moves that spread a topic
  bool movable = true;
};

struct Layout {
  std::vector<Broker> brokers;
  std::vector<Partition> partitions;
};

struct Load {
  int32_t replicas = 0;
  int32_t leaders = 0;
  int64_t bytes = 0;
};

struct Move {
  size_t partition = 0;  // index into Layout::partitions
  Replicas replicas;
};

struct Plan {
  std::vector<Move> moves;       // in the order of the partitions
  std::vector<size_t> stranded;  // partitions that keep a replica on a leaving broker
  std::vector<Load> before;      // in the order of the brokers
  std::vector<Load> after;
  int32_t replicas_to_copy = 0;
  int64_t bytes_to_copy = 0;
};

// Differences in bytes up to `ignored_bytes` cause no move.
Plan plan_balance(const Layout& layout, int64_t ignored_bytes);

// Pursues goal 1 only, and changes no partition that has no replica on a leaving broker.
Plan plan_evacuation(const Layout& layout);

}  // namespace barnabas::plan
