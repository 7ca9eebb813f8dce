#include "controller/plan/planner.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "common/random.h"

namespace barnabas::plan {
namespace {

constexpr int64_t kMiB = 1 << 20;

// Broker ids equal their index. The partitions are striped over the first `used` brokers.
Layout striped(int brokers, int used, int partitions, int factor, int64_t bytes) {
  Layout layout;
  for (int id = 0; id < brokers; ++id) layout.brokers.push_back({BrokerId{id}});
  for (int i = 0; i < partitions; ++i) {
    Partition& partition = layout.partitions.emplace_back();
    for (int r = 0; r < factor; ++r) partition.replicas.push_back(BrokerId{(i + r) % used});
    partition.bytes = bytes;
  }
  return layout;
}

Broker& broker_of(Layout& layout, BrokerId id) {
  return layout.brokers[static_cast<size_t>(id.value())];
}

Layout applied(Layout layout, const Plan& plan) {
  for (const Move& move : plan.moves) {
    Partition& partition = layout.partitions[move.partition];
    for (const BrokerId id : partition.replicas) broker_of(layout, id).room += partition.bytes;
    partition.replicas = move.replicas;
    for (const BrokerId id : partition.replicas) broker_of(layout, id).room -= partition.bytes;
  }
  return layout;
}

size_t racks_spanned(Layout& layout, const Replicas& replicas) {
  std::set<std::string> racks;
  for (const BrokerId id : replicas) {
    const Broker& broker = broker_of(layout, id);
    if (broker.role == Role::kLeaving) continue;
    racks.insert(broker.rack.empty() ? std::to_string(id.value()) : broker.rack);
  }
  return racks.size();
}

template <class Value>
int64_t spread_of(const std::vector<Load>& loads, Value Load::* field) {
  const auto [least, most] =
      std::minmax_element(loads.begin(), loads.end(),
                          [&](const Load& a, const Load& b) { return a.*field < b.*field; });
  return (*most).*field - (*least).*field;
}

// `constrained` adds racks, roles, small disks and partitions that may not move.
Layout random_layout(Random& random, bool constrained) {
  Layout layout;
  const uint64_t brokers = 1 + random.below(9);
  const uint64_t racks = constrained ? random.below(5) : 0;
  for (uint64_t id = 0; id < brokers; ++id) {
    Broker broker{BrokerId{static_cast<int32_t>(id)}};
    if (racks > 0) broker.rack = "rack" + std::to_string(random.below(racks));
    if (constrained && random.chance(20)) {
      broker.role = random.chance(50) ? Role::kFrozen : Role::kLeaving;
    }
    if (constrained && random.chance(30)) {
      broker.room = (static_cast<int64_t>(random.below(600)) - 50) * kMiB;
    }
    layout.brokers.push_back(broker);
  }
  const uint64_t used = 1 + random.below(brokers);
  for (uint64_t left = random.below(70); left > 0; --left) {
    Partition& partition = layout.partitions.emplace_back();
    const uint64_t factor = 1 + random.below(std::min<uint64_t>(used, 4));
    while (partition.replicas.size() < factor) {
      const BrokerId id{static_cast<int32_t>(random.below(used))};
      if (std::count(partition.replicas.begin(), partition.replicas.end(), id) == 0) {
        partition.replicas.push_back(id);
      }
    }
    partition.bytes = random.chance(20) ? 0 : static_cast<int64_t>(kMiB << random.below(9));
    partition.topic = static_cast<uint32_t>(random.below(5));
    partition.movable = !constrained || random.chance(90);
  }
  return layout;
}

void expect_rules_hold(Layout before, const Plan& plan) {
  Layout after = applied(before, plan);
  for (const Move& move : plan.moves) {
    const Partition& old = before.partitions[move.partition];
    const std::set<BrokerId> was(old.replicas.begin(), old.replicas.end());
    const std::set<BrokerId> is(move.replicas.begin(), move.replicas.end());
    EXPECT_TRUE(old.movable);
    EXPECT_NE(move.replicas, old.replicas);
    EXPECT_EQ(is.size(), old.replicas.size());
    EXPECT_GE(racks_spanned(after, move.replicas), racks_spanned(before, old.replicas));
    for (const Broker& broker : before.brokers) {
      const bool gains = is.contains(broker.id) && !was.contains(broker.id);
      const bool loses = was.contains(broker.id) && !is.contains(broker.id);
      EXPECT_FALSE(gains && broker.role != Role::kActive);
      EXPECT_FALSE(loses && broker.role == Role::kFrozen);
    }
  }
  for (size_t i = 0; i < before.brokers.size(); ++i) {
    EXPECT_GE(after.brokers[i].room, std::min<int64_t>(before.brokers[i].room, 0));
    EXPECT_EQ(plan.after[i].bytes - plan.before[i].bytes,
              before.brokers[i].room - after.brokers[i].room);
  }
  for (size_t i = 0; i < after.partitions.size(); ++i) {
    const Replicas& replicas = after.partitions[i].replicas;
    const bool stays = std::any_of(replicas.begin(), replicas.end(), [&](BrokerId id) {
      return broker_of(after, id).role == Role::kLeaving;
    });
    EXPECT_EQ(stays, std::count(plan.stranded.begin(), plan.stranded.end(), i) == 1);
  }
}

TEST(Planner, RandomPlansObeyTheRulesAndASecondRunPlansNothing) {
  for (uint64_t seed = 1; seed <= 400; ++seed) {
    SCOPED_TRACE(seed);
    const Layout layout = random_layout(*seeded_random(seed), /*constrained=*/true);
    const Plan plan = plan_balance(layout, kMiB);
    expect_rules_hold(layout, plan);
    EXPECT_EQ(plan_balance(applied(layout, plan), kMiB).moves.size(), 0u);
  }
}

TEST(Planner, WithoutConstraintsReplicaCountsDifferByOneAtMost) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    const Plan plan =
        plan_balance(random_layout(*seeded_random(seed), /*constrained=*/false), kMiB);
    EXPECT_LE(spread_of(plan.after, &Load::replicas), 1);
  }
}

TEST(Planner, AnEvacuationMovesOnlyTheReplicasOfLeavingBrokers) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    const Layout layout = random_layout(*seeded_random(seed), /*constrained=*/true);
    const Plan plan = plan_evacuation(layout);
    expect_rules_hold(layout, plan);
    int32_t left = 0;
    for (size_t i = 0; i < layout.brokers.size(); ++i) {
      if (layout.brokers[i].role != Role::kLeaving) continue;
      left += plan.before[i].replicas - plan.after[i].replicas;
    }
    EXPECT_EQ(plan.replicas_to_copy, left);
    EXPECT_LE(static_cast<int32_t>(plan.moves.size()), left);
  }
}

TEST(Planner, DoublingAClusterCopiesHalfOfItAndSpreadsEachTopic) {
  Layout layout = striped(6, 3, 24, 3, 10 * kMiB);
  for (size_t i = 0; i < 24; ++i) layout.partitions[i].topic = static_cast<uint32_t>(i / 6);
  const Plan plan = plan_balance(layout, kMiB);
  EXPECT_EQ(plan.replicas_to_copy, 36);
  EXPECT_EQ(plan.bytes_to_copy, 360 * kMiB);
  EXPECT_EQ(spread_of(plan.after, &Load::replicas), 0);
  EXPECT_EQ(spread_of(plan.after, &Load::leaders), 0);
  std::map<std::pair<uint32_t, BrokerId>, int> counts;
  for (const Partition& partition : applied(layout, plan).partitions) {
    for (const BrokerId id : partition.replicas) ++counts[{partition.topic, id}];
  }
  EXPECT_EQ(counts.size(), 24u);
  for (const auto& [place, count] : counts) EXPECT_LE(count, 4);
}

TEST(Planner, SkewedSizesAreLeveledWithFewExtraMoves) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(seed);
    const auto random = seeded_random(seed);
    Layout layout = striped(8, 5, 400, 3, 0);
    int64_t total = 0;
    for (Partition& partition : layout.partitions) {
      partition.bytes = static_cast<int64_t>(random->below(kMiB << random->below(11)));
      total += 3 * partition.bytes;
    }
    const Plan plan = plan_balance(layout, kMiB);
    EXPECT_LE(spread_of(plan.after, &Load::bytes), total / 8 / 10);
    EXPECT_LE(spread_of(plan.after, &Load::leaders), 1);
    EXPECT_LE(plan.replicas_to_copy, 450 * 11 / 10);  // 450 fill the three new brokers
    EXPECT_LE(plan.bytes_to_copy, total * 3 / 8 * 12 / 10);
  }
}

TEST(Planner, EqualCountsWithUnequalBytesAreLeveledBySwaps) {
  Layout layout = striped(2, 2, 8, 1, kMiB);
  for (size_t i = 0; i < 8; i += 2) layout.partitions[i].bytes = 100 * kMiB;
  const Plan plan = plan_balance(layout, kMiB);
  EXPECT_EQ(plan.replicas_to_copy, 4);
  EXPECT_EQ(spread_of(plan.after, &Load::bytes), 0);
  EXPECT_TRUE(plan_balance(layout, 400 * kMiB).moves.empty());
}

TEST(Planner, LeadersAreLeveledWithoutCopying) {
  Layout layout = striped(3, 3, 9, 3, kMiB);
  for (Partition& partition : layout.partitions) partition = layout.partitions.front();
  const Plan plan = plan_balance(layout, kMiB);
  EXPECT_EQ(plan.moves.size(), 6u);
  EXPECT_EQ(plan.replicas_to_copy, 0);
  EXPECT_EQ(spread_of(plan.after, &Load::leaders), 0);
}

TEST(Planner, PartitionsSpreadOverRacksEvenIfThatUnlevelsBrokers) {
  Layout layout = striped(4, 3, 12, 2, kMiB);
  for (Broker& broker : layout.brokers) broker.rack = broker.id.value() < 3 ? "east" : "west";
  const Plan plan = plan_balance(layout, kMiB);
  EXPECT_EQ(plan.replicas_to_copy, 12);
  EXPECT_EQ(plan.after[3].replicas, 12);
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(plan.after[i].replicas, 4);
}

TEST(Planner, AReplicaThatFitsNowhereIsStranded) {
  Layout layout = striped(2, 1, 2, 1, 10 * kMiB);
  layout.brokers[0].role = Role::kLeaving;
  layout.brokers[1].room = 15 * kMiB;
  const Plan plan = plan_evacuation(layout);
  EXPECT_EQ(plan.moves.size(), 1u);
  EXPECT_EQ(plan.stranded.size(), 1u);
}

}  // namespace
}  // namespace barnabas::plan
