// Random histories of a partition and of the topics, which three brokers have followed to different
// points when the quorum is lost.

#include <gtest/gtest.h>

#include <array>

#include "common/sim/missed_bugs.h"
#include "controller/decide/topics/topic_name.h"
#include "controller/recovery/newest_log.h"
#include "controller/recovery/testing/recovered.h"
#include "metadata/rules/internal_topics.h"

namespace barnabas::controller {
namespace {

class RecoveryHistory {
 public:
  // Returns what the recovery got wrong.
  static std::string play(uint64_t seed) {
    RecoveryHistory history(seed);
    for (uint64_t steps = history.random_->below(30); steps > 0; --steps) {
      history.change_log();
      history.change_topics();
    }
    history.report();
    history.state_.resume(1 + history.random_->below(10));
    return history.judge();
  }

 private:
  struct Topic {
    std::string name;
    int32_t partitions = 1;
    bool deleted = false;
  };
  struct Broker {
    ReportedLog log;
    int64_t index = 0;  // of the metadata that it has seen
    std::map<Uuid, Topic> topics;
  };

  explicit RecoveryHistory(uint64_t seed) : random_(seeded_random(seed)) { append(); }

  int32_t any_broker() { return 1 + static_cast<int32_t>(random_->below(3)); }
  ReportedLog& leaders_log() { return brokers_[leader_].log; }
  void append() {
    leaders_log().end += 1 + static_cast<int64_t>(random_->below(1000));
    leaders_log().last_epoch = epoch_;
  }
  void change_log() {
    ReportedLog& log = leaders_log();
    const int32_t other = any_broker();
    switch (random_->below(5)) {
      case 0:
        return append();
      case 1:
        log.start = random_->chance(50) ? log.end : (log.start + log.end) / 2;
        if (log.start == log.end) log.last_epoch = -1;
        return;
      case 2:
        ++epoch_;
        if (brokers_[other].log.matches(log) && brokers_[other].log.lineage == log.lineage) {
          leader_ = other;
        } else {
          brokers_[other].log.lineage = log.lineage + 1;
          leader_ = other;
          append();
        }
        return;
      default:
        brokers_[other].log = log;
    }
  }
  void change_topics() {
    constexpr std::array kNames = {"a", "b", "__consumer_offsets", "__transaction_state"};
    const std::string name = kNames.at(random_->below(kNames.size()));
    const auto live = std::ranges::find_if(
        topics_, [&](const auto& one) { return one.second.name == name && !one.second.deleted; });
    if (live == topics_.end()) {
      topics_[Uuid::make(*random_)] = {name};
    } else if (is_internal_topic(name) || random_->chance(50)) {
      ++live->second.partitions;
    } else {
      live->second.deleted = true;
    }
    ++index_;
    for (const int32_t id : {any_broker(), any_broker()}) {
      brokers_[id].index = index_;
      brokers_[id].topics = topics_;
    }
  }

  // The last partition of a topic with several has no log yet.
  void report() {
    for (const int32_t id : {1, 2, 3}) {
      const Broker& broker = brokers_[id];
      auto& log = state_.report(id, "old", state_.old_id, 0, broker.log.last_epoch, broker.log.end);
      log.set_start(broker.log.start);
      log.set_lineage(broker.log.lineage);
      for (const auto& [topic_id, topic] : broker.topics) {
        if (topic.deleted) {
          state_.catalog(id, broker.index).add_deleted(topic_id.bytes());
          continue;
        }
        state_.list(id, broker.index, topic_id, topic.partitions);
        for (int32_t index = 0; index < std::max(1, topic.partitions - 1); ++index) {
          state_.report(id, topic.name, topic_id, index, 0, 1);
        }
      }
    }
  }
  std::string judge() {
    const BrokerId elected = state_.partition("old", 0).leader;
    if (!brokers_[elected.value()].log.matches(leaders_log())) return "an older log leads";
    for (const auto& [id, topic] : topics_) {
      const metadata::TopicImage* const found = state_.image.topic(id);
      if ((found == nullptr) != topic.deleted) return topic.name + " is lost, or is back";
      if (found == nullptr) continue;
      if (std::ssize(found->partitions) != topic.partitions) return topic.name + " has shrunk";
      if (is_internal_topic(topic.name) &&
          *state_.image.configs(metadata::ResourceType::kTopic, topic.name) !=
              metadata::internal_topic_configs(topic.name)) {
        return topic.name + " has other settings";
      }
    }
    return "";
  }

  const std::unique_ptr<Random> random_;
  Recovered state_;
  std::map<int32_t, Broker> brokers_;
  std::map<Uuid, Topic> topics_;
  int64_t index_ = 900;
  int32_t leader_ = 1;
  int32_t epoch_ = 0;
};

constexpr uint64_t kRecoverySeeds = 500;

TEST(RecoveryHistories, S38_TheNewestLogLeadsAndTheTopicsAreAsTheyWere) {
  for (uint64_t seed = 1; seed <= kRecoverySeeds; ++seed) {
    EXPECT_EQ(RecoveryHistory::play(seed), "") << "seed " << seed;
  }
}

TEST(RecoveryHistories, CatchInjectedBugs) {
  const auto bugs = {
      "recovery: an emptied log loses to one that missed the trim",
      "recovery: compares offsets across lineages",
      "recovery: counts only the partitions that have logs",
      "recovery: internal topics get the defaults",
      "recovery: revives a deleted topic",
  };
  EXPECT_EQ(missed_bugs(RecoveryHistory::play, kRecoverySeeds, bugs), "");
}

}  // namespace
}  // namespace barnabas::controller
