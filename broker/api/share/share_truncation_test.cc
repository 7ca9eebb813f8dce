// Random histories of a share partition whose log loses its tail in unclean elections (S36).

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "broker/api/share/testing/share_port.h"
#include "broker/partition/testing/change_log.h"
#include "common/sim/missed_bugs.h"

namespace barnabas::api {
namespace {

class TruncationHistory {
 public:
  // Returns what went wrong: every record of the final log must be delivered.
  static std::string play(uint64_t seed) {
    TruncationHistory history(seed);
    for (int step = 0; step < kSteps; ++step) history.step();
    for (int round = 0; round < kSteps && !history.undelivered_.empty(); ++round) {
      history.consume(/*accept=*/true);
    }
    if (history.undelivered_.empty()) return "";
    return absl::StrCat("offset ", *history.undelivered_.begin(), " is never delivered");
  }

 private:
  static constexpr int kSteps = 25;

  explicit TruncationHistory(uint64_t seed) : random_(seeded_random(seed)) {}

  void step() {
    const uint64_t draw = random_->below(100);
    if (draw < 35) return produce();
    if (draw < 65) return consume(random_->chance(70));
    if (draw < 80) return elect_uncleanly();
    if (draw < 87) return port_.lead(port_.job(0), 1);
    if (draw < 94) return port_.lead({port_.state_topic, PartitionIndex{0}}, 1);
    port_.shares.tick();
    port_.simulation.run_for(std::chrono::seconds(2));
  }
  void produce() {
    const auto count = static_cast<int32_t>(1 + random_->below(5));
    port_.produce(count);
    for (int32_t i = 0; i < count; ++i) undelivered_.insert(batch_ends_.back() + i);
    batch_ends_.push_back(batch_ends_.back() + count);
  }
  // A fetch is described as "first-last#count" for each range, or as an error.
  void consume(bool accept) {
    const std::vector<std::string> ranges = absl::StrSplit(member_.fetch(), ' ');
    for (const std::string& range : ranges) {
      const std::vector<std::string> parts = absl::StrSplit(range, absl::ByAnyChar("-#"));
      if (parts.size() != 3) continue;
      const int64_t first = std::stoll(parts[0]);
      const int64_t last = std::stoll(parts[1]);
      undelivered_.erase(undelivered_.lower_bound(first), undelivered_.upper_bound(last));
      if (accept) member_.acknowledge({{first, last, {1}}});
    }
  }
  void elect_uncleanly() {
    batch_ends_.resize(1 + random_->below(batch_ends_.size()));
    const Offset end{batch_ends_.back()};
    undelivered_.erase(undelivered_.lower_bound(end.value()), undelivered_.end());
    const metadata::TopicPartition id = port_.job(0);
    port_.lead(id, -1);
    partition::truncate_log(*port_.partitions.find(id), end);
    proto::PartitionChange change;
    change.set_lineage(port_.session.image.partition(id)->lineage.value() + 1);
    port_.change_partition(id, change);
    port_.lead(id, 1);
  }

  const std::unique_ptr<Random> random_;
  testing_support::SharePort port_;
  testing_support::ShareMember member_{port_, "one"};
  std::vector<int64_t> batch_ends_{0};
  std::set<int64_t> undelivered_;
};

constexpr uint64_t kTruncationSeeds = 100;

TEST(TruncationHistories, S36_EveryRecordOfTheFinalLogIsDelivered) {
  for (uint64_t seed = 1; seed <= kTruncationSeeds; ++seed) {
    EXPECT_EQ(TruncationHistory::play(seed), "") << "seed " << seed;
  }
}

TEST(TruncationHistories, CatchInjectedBugs) {
  const auto bugs = {"share: the state outlives a truncation of the log"};
  EXPECT_EQ(missed_bugs(TruncationHistory::play, kTruncationSeeds, bugs), "");
}

}  // namespace
}  // namespace barnabas::api
