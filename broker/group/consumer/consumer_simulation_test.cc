// Random histories of one group. Consumers of all protocols start, stop, crash and stall, responses
// are lost, topics change, appends fail and the coordinator moves. The checks:
//
//   - no two consumers that the coordinator cannot have removed yet own the same partition;
//   - a commit from an older epoch is refused once the partition has another owner;
//   - a load gives the state that was appended;
//   - after the faults end, the group becomes stable and each partition has its owner.

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <map>

#include "broker/group/testing/first_violation.h"
#include "broker/group/testing/simulated_consumer.h"
#include "common/sim/bug_search.h"
#include "common/sim/probes.h"

namespace barnabas::group {
namespace {

class ConsumerHistory {
 public:
  explicit ConsumerHistory(uint64_t seed)
      : random_(seeded_random(seed)),
        world_({.initial_rebalance_delay = std::chrono::milliseconds(seed % 2 * 500)}, seed),
        classic_percent_(static_cast<uint32_t>(seed % 3 * 40)),
        slots_(2 + random_->below(4)) {
    metadata::ConsumerGroupSettings settings;
    settings.session_timeout = SimulatedConsumer::kTimeout;
    settings.assignment_interval = std::chrono::milliseconds(random_->below(2) * 1000);
    settings.may_downgrade = random_->chance(80);
    if (random_->chance(30)) settings.assignors = {"range"};
    world_.catalog.set_settings(settings);
    for (const char* topic : {"a", "b"}) world_.catalog.set_topic(topic, 3);
    world_.commits_at_once = false;
  }

  // Returns the first violation.
  std::string run() {
    for (int i = 0; i < 1500 && violation_.empty(); ++i) step_with_faults();
    if (violation_.empty()) converge();
    if (!world_.violations().empty()) report(world_.violations().front());
    return violation_;
  }

 private:
  struct Slot {
    std::unique_ptr<SimulatedConsumer> consumer;
    Instant stalled_until{};
  };
  // A commit that a consumer has prepared and sends later.
  struct LateCommit {
    std::string member_id;
    int32_t epoch = 0;
    PartitionId partition;
  };

  void report(const std::string& what) {
    if (violation_.empty()) violation_ = what;
  }

  std::vector<std::string> random_topics() {
    std::vector<std::string> topics = {"a", "b", "c"};
    if (random_->chance(40)) topics.erase(topics.begin() + static_cast<int>(random_->below(3)));
    return topics;
  }

  void start(size_t index) {
    using Kind = SimulatedConsumer::Kind;
    const Kind classic = random_->chance(30) ? Kind::kEager : Kind::kCooperative;
    const Kind kind = random_->chance(classic_percent_) ? classic : Kind::kConsumer;
    std::optional<std::string> instance;
    if (index % 3 == 2) instance = absl::StrCat("instance-", index);
    slots_[index].consumer = std::make_unique<SimulatedConsumer>(
        world_, kind, absl::StrCat("member-", ++started_), instance, random_topics());
  }

  void step_with_faults() {
    const uint64_t draw = random_->below(1000);
    const size_t index = random_->below(slots_.size());
    Slot& slot = slots_[index];
    if (draw < 200) {
      if (!world_.uncommitted().empty()) world_.commit_next();
    } else if (draw < 300) {
      world_.advance(std::chrono::milliseconds(random_->below(800)));
    } else if (draw < 306) {
      fail_coordinator();
    } else if (draw < 310) {
      change_topic();
    } else if (slot.consumer == nullptr) {
      if (draw < 400) start(index);
    } else if (draw < 322) {
      if (draw < 319) slot.consumer->leave();
      slot = {};
    } else if (draw < 325) {
      slot.stalled_until = world_.now().steady + std::chrono::seconds(random_->below(15));
    } else if (draw < 329) {
      slot.consumer->subscribe(random_topics());
    } else if (draw < 345) {
      slot.consumer->lose_response();
    } else if (draw < 365) {
      commit_late(*slot.consumer);
    } else if (world_.now().steady >= slot.stalled_until) {
      slot.consumer->step();
      check_owners(*slot.consumer);
    }
  }

  void fail_coordinator() {
    if (!world_.uncommitted().empty()) {
      return world_.fail_next(kafka::ErrorCode::kRequestTimedOut, /*kept=*/random_->chance(50));
    }
    const std::string before = world_.stored_consumers();
    random_->chance(50) ? world_.restart() : world_.restart_compacted();
    if (world_.stored_consumers() != before) report("a load gives another state");
  }

  void change_topic() {
    const std::string name(1, static_cast<char>('a' + random_->below(3)));
    const int32_t partitions = world_.catalog.topic_by_name(name).value_or(TopicInfo()).partitions;
    world_.catalog.set_topic(name, partitions + 1);
  }

  void check_owners(const SimulatedConsumer& consumer) {
    if (!consumer.trouble().empty()) report("unexpected error " + consumer.trouble());
    const Instant now = world_.now().steady;
    if (consumer.lease() <= now) return;
    for (const Slot& slot : slots_) {
      const SimulatedConsumer* other = slot.consumer.get();
      if (other == nullptr || other == &consumer || other->lease() <= now) continue;
      for (const PartitionId& id : consumer.owned()) {
        if (!contains(other->owned(), id)) continue;
        report(absl::StrCat("a partition has two owners: ", consumer.member_id(), " and ",
                            other->member_id()));
      }
    }
  }

  void commit_late(const SimulatedConsumer& consumer) {
    if (consumer.kind() != SimulatedConsumer::Kind::kConsumer) return;
    const auto late = late_commits_.find(consumer.member_id());
    if (late == late_commits_.end()) {
      if (consumer.owned().empty()) return;
      late_commits_[consumer.member_id()] = {
          consumer.member_id(), consumer.epoch(),
          consumer.owned()[random_->below(consumer.owned().size())]};
      return;
    }
    const LateCommit commit = late->second;
    if (consumer.epoch() <= commit.epoch) return;
    late_commits_.erase(late);
    const bool has_moved = std::ranges::any_of(slots_, [&](const Slot& slot) {
      return slot.consumer != nullptr && slot.consumer.get() != &consumer &&
             slot.consumer->lease() > world_.now().steady &&
             contains(slot.consumer->owned(), commit.partition);
    });
    CommitOffsetsCommand command;
    command.group = "g";
    command.member_id = commit.member_id;
    command.generation = commit.epoch;
    command.is_v9_or_later = true;
    command.topics = {{world_.catalog.topic(commit.partition.topic).value_or(TopicInfo()).name,
                       {{commit.partition.index, 1, -1, ""}}}};
    const Token token = world_.commit_offsets(std::move(command));
    world_.commit_all();
    if (has_moved && world_.commit_error(token) == kafka::ErrorCode::kNone) {
      report("a commit was accepted after the partition had moved");
    }
  }

  void converge() {
    world_.commits_at_once = true;
    world_.commit_all();
    for (size_t index = 0; index < slots_.size(); ++index) {
      if (slots_[index].consumer == nullptr) start(index);
    }
    for (int round = 0; round < 150; ++round) {
      if (round == 100) change_topic();
      for (const Slot& slot : slots_) {
        slot.consumer->step();
        check_owners(*slot.consumer);
      }
      world_.advance(std::chrono::milliseconds(300));
    }
    const auto listed = world_.get<ListGroupsAnswer>(world_.list_groups({})).groups;
    if (listed.size() != 1 || listed[0].state != GroupState::kStable) {
      report("the group does not converge: it is not stable");
    }
    PartitionSet subscribed;
    PartitionSet owned;
    for (const Slot& slot : slots_) {
      PartitionSet its_topics;
      for (const std::string& name : slot.consumer->topics()) {
        const TopicInfo topic = world_.catalog.topic_by_name(name).value_or(TopicInfo());
        for (int32_t i = 0; i < topic.partitions; ++i) its_topics.push_back({topic.id, i});
      }
      normalize(its_topics);
      subscribed.insert(subscribed.end(), its_topics.begin(), its_topics.end());
      for (const PartitionId& id : slot.consumer->owned()) {
        if (!contains(its_topics, id)) report("the group does not converge: a stray partition");
        owned.push_back(id);
      }
    }
    normalize(subscribed);
    std::sort(owned.begin(), owned.end());
    if (owned != subscribed) {
      report(absl::StrCat("the group does not converge: ", owned.size(), " of ", subscribed.size(),
                          " partitions have an owner"));
    }
  }

  const std::unique_ptr<Random> random_;
  ConsumerWorld world_;
  const uint32_t classic_percent_;
  std::vector<Slot> slots_;
  std::map<std::string, LateCommit> late_commits_;
  int started_ = 0;
  std::string violation_;
};

TEST(ConsumerSimulation, HoldsInRandomHistories) {
  const char* seeds = std::getenv("BARNABAS_SEEDS");
  EXPECT_EQ(
      first_violation<ConsumerHistory>(seeds == nullptr ? 200 : std::strtoull(seeds, nullptr, 10)),
      "");
  EXPECT_GT(reached_branches()["group: a live group was upgraded"], 50U);
  EXPECT_GT(reached_branches()["group: a live group was downgraded"], 50U);
}

TEST(ConsumerSimulation, FindsInjectedBugs) {
  for (const auto& [bug, violation] : std::map<std::string, std::string>{
           {"group: does not wait for a revocation", "two owners"},
           {"group: sends an assignment before its commit", "two owners"},
           {"group: an upgrade ignores owned partitions", "two owners"},
           {"group: keeps the partitions of a removed consumer", "does not converge"},
           {"group: ignores changed topics", "does not converge"},
           {"group: skips the member epoch check", "after the partition had moved"}}) {
    const auto search = [&text = violation] {
      return first_violation<ConsumerHistory>(1000, text);
    };
    EXPECT_NE(finding_with_bug(bug, search), "") << bug;
  }
}

}  // namespace
}  // namespace barnabas::group
