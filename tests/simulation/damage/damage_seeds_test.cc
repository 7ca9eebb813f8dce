// Damage at places that seeds draw, where the matrix (damage_test.cc) has fixed ones.

#include <absl/strings/str_cat.h>
#include <glog/logging.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string>
#include <vector>

#include "common/sim/missed_bugs.h"
#include "tests/simulation/damage/damage.h"
#include "tests/simulation/faults/file_damage.h"
#include "tools/sanitizers/seeds.h"

namespace barnabas::simulation {
namespace {

class DamageSeeds : public testing::Test {
 protected:
  DamageSeeds() { FLAGS_minloglevel = google::GLOG_FATAL; }

  // Empty if the promise holds.
  static std::string play(uint64_t seed) {
    constexpr std::array kRebuilt = {".snapshot", ".index", ".timeindex", ".txnindex"};
    const auto random = seeded_random(seed);
    const int replicas = random->chance(65) ? 1 : 3;
    const auto ending = static_cast<Ending>(random->below(3));
    const Damage damage = draw_damage(replicas, ending, *random);
    const std::string removed = random->chance(30) ? kRebuilt.at(random->below(4)) : "";
    const std::string wrong = trial_of(replicas, ending, damage, removed);
    if (wrong.empty()) return "";
    return absl::StrCat("seed ", seed, ", RF ", replicas, ", ending ", static_cast<int>(ending),
                        ", ", damage.text(), ", without '", removed, "': ", wrong);
  }

 private:
  static Damage draw_damage(int replicas, Ending ending, Random& random) {
    DamageTrial plan(replicas);  // every trial has the same files
    plan.end(ending);
    const std::vector<std::string> files = plan.files();
    Damage damage;
    while (std::ranges::count(files, damage.path) == 0) {
      damage.path = pick_file(plan.disk(), "/broker", "", random);
    }
    damage.kind = static_cast<Damage::Kind>(random.chance(40) ? 0 : random.below(4));
    const std::string bytes = storage::read_file(plan.disk(), damage.path).value();
    const uint64_t used = std::max<uint64_t>(bytes.find_last_not_of('\0') + 1, 1);
    damage.at = damage.kind == Damage::Kind::kMissing ? 0 : random.below(used);
    if (damage.kind == Damage::Kind::kZeros) damage.at -= damage.at % Damage::kZeroBytes;
    damage.bit = static_cast<int>(random.below(8));
    return damage;
  }
};

// BARNABAS_SEEDS=N searches further.
TEST_F(DamageSeeds, S35_DamageAtAnyPlaceCostsOnlyTheBatchesThatItHits) {
  const char* const count = std::getenv("BARNABAS_SEEDS");
  const uint64_t seeds = count == nullptr ? seeds_in_this_build(300) : std::stoull(count);
  for (uint64_t seed = 1; seed <= seeds; ++seed) EXPECT_EQ(play(seed), "");
}

TEST_F(DamageSeeds, CatchInjectedBugs) {
  const auto bugs = {
      "partition: a topic id is believed unverified",
      "partition: unknown damage stops the replay",
      "storage: a checkpoint is believed unverified",
      "storage: a time index is believed unverified",
      "storage: recovery cuts sound batches behind damage",
  };
  EXPECT_EQ(missed_bugs(play, 1000, bugs), "");
}

}  // namespace
}  // namespace barnabas::simulation
