// A store that loses objects, is full, or is newer than the metadata (S75, S76, S87, S90).

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "broker/tier/objects/names.h"
#include "common/sim/probes.h"
#include "tests/simulation/checks/log/tiered_batches.h"
#include "tests/simulation/scenarios/tier_scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::seconds;

class StoreLossScenario : public TierScenario {
 protected:
  static SwarmOptions audited(uint64_t seed) {
    SwarmOptions options = tiered(seed);
    options.workload.topics = 1;
    options.cluster.broker.tier.audit_interval = seconds(2);
    return options;
  }
  bool leader_reports(Condition condition) {
    const std::string leader = leader_of(topic_);
    return !leader.empty() && cluster().running(leader) &&
           cluster().conditions(leader).list().contains(condition);
  }
  std::string marker() { return "owners/" + image()->tiered_store().owner + ".id"; }
};

TEST_F(StoreLossScenario, S75_LostObjectsAreUploadedAgainBeforeTheirSegmentsAreDeleted) {
  SwarmOptions options = audited(41);
  options.cluster.tier.lost_objects_percent = 70;
  set_up(options);
  ASSERT_TRUE(offloads(topic_, 200)) << run_->report();
  ASSERT_TRUE(offloads(topic_, 200)) << run_->report();
  finish();
  EXPECT_EQ(reached_branches().count("tier: a lost object was uploaded again"), 1U);
}

TEST_F(StoreLossScenario, ALostManifestIsWrittenAgainByItsLeaderOrTheNext) {
  SwarmOptions options = audited(47);
  options.cluster.tier.lost_manifests_percent = 50;
  set_up(options);
  ASSERT_TRUE(offloads(topic_, 200)) << run_->report();
  const auto is_lost = [&] {
    return !tier_of(topic_).is_empty() && !store().objects().contains(tier_of(topic_).manifest);
  };
  ASSERT_TRUE(reaches(is_lost, seconds(20))) << run_->report();
  const std::string first = leader_of(topic_);
  cluster().kill(first);
  ASSERT_TRUE(reaches([&] { return !is_lost(); }, seconds(30))) << run_->report();
  cluster().start(first);
  finish();
}

TEST_F(StoreLossScenario, AnExpiredMarkerIsWrittenAgain) {
  set_up(audited(42));
  ASSERT_TRUE(offloads(topic_, 100)) << run_->report();
  const std::string key = marker();
  ASSERT_EQ(store().objects().erase(key), 1U);
  ASSERT_TRUE(reaches([&] { return store().objects().contains(key); }, seconds(10)))
      << run_->report();
  ASSERT_TRUE(offloads(topic_, 100)) << run_->report();
  finish();
}

TEST_F(StoreLossScenario, AnEmptiedStoreIsFilledAgainOnceItIsClaimed) {
  SwarmOptions options = audited(43);
  options.cluster.tier.topic_configs["local.retention.bytes"] = "-2";
  set_up(options);
  ASSERT_TRUE(reaches([&] { return tier_of(topic_).end > Offset{100}; }, seconds(20)));
  run_->workload().finish();
  pass(seconds(4));
  const auto stored = [&, end = tier_of(topic_).end] {
    return read_tiered_batches(store().objects(), tier_of(topic_), Offset{0}, end).value_or("");
  };
  const std::string before = stored();
  ASSERT_FALSE(before.empty());

  // The next leader has no manifest in memory.
  const std::string first = leader_of(topic_);
  cluster().kill(first);
  store().objects().clear();
  run_->tiering().ledger().expect_absent_objects();
  ASSERT_TRUE(reaches([&] { return leader_reports(Condition::kTieredStoreMismatch); }, seconds(15)))
      << run_->report();
  EXPECT_TRUE(store().objects().empty());

  store().objects()[marker()] = image()->tiered_store().owner;
  ASSERT_TRUE(reaches([&] { return stored() == before; }, seconds(90))) << run_->report();
  pass(seconds(3));
  EXPECT_FALSE(leader_reports(Condition::kTieredObjectDamaged));
  cluster().start(first);
  finish();
}

// A follower stops with all records, and the other replicas then delete theirs.
class LastCopyScenario : public StoreLossScenario {
 protected:
  void set_up_with_local_records(uint64_t seed) {
    SwarmOptions options = audited(seed);
    options.cluster.tier.topic_configs["local.retention.bytes"] = "-2";
    options.cluster.tier.topic_configs["local.retention.ms"] = "12000";
    set_up(options);
    ASSERT_TRUE(reaches([&] { return tier_of(topic_).end > Offset{100}; }, seconds(20)));
  }
  void stop_follower_until_the_others_have_deleted_its_records() {
    away_ = followers_of(topic_).front();
    const partition::PartitionView view = view_at(away_, topic_);
    ASSERT_EQ(view.local_start, Offset{0});
    cluster().kill(away_);
    const auto has_deleted = [&](const std::string& broker) {
      return broker == away_ || view_at(broker, topic_).local_start >= view.log_end;
    };
    ASSERT_TRUE(reaches([&] { return std::ranges::all_of(cluster().broker_names(), has_deleted); },
                        seconds(40)))
        << run_->report();
    run_->tiering().expect_damage();
  }
  std::string stored_below(Offset end) {
    return read_tiered_batches(store().objects(), tier_of(topic_), Offset{0}, end).value_or("");
  }

  std::string away_;
};

TEST_F(LastCopyScenario, S87_AFollowerUploadsALostObjectBeforeItStartsAgain) {
  ASSERT_NO_FATAL_FAILURE(set_up_with_local_records(51));
  ASSERT_NO_FATAL_FAILURE(stop_follower_until_the_others_have_deleted_its_records());
  ASSERT_TRUE(offloads(topic_, 10)) << run_->report();
  const std::string before = stored_below(Offset{100});
  ASSERT_FALSE(before.empty());
  const tier::Manifest manifest = stored_manifest(store().objects(), tier_of(topic_)).value();
  ASSERT_EQ(store().objects().erase(tier::key_of(manifest, manifest.objects(0))), 1U);
  ASSERT_TRUE(reaches([&] { return leader_reports(Condition::kTieredObjectDamaged); }, seconds(20)))
      << run_->report();

  cluster().start(away_);
  ASSERT_TRUE(
      reaches([&] { return !leader_reports(Condition::kTieredObjectDamaged); }, seconds(60)))
      << run_->report();
  EXPECT_EQ(stored_below(Offset{100}), before);
  finish();
  EXPECT_EQ(reached_branches().count("tier: a follower uploads its copy of a lost object"), 1U);
}

TEST_F(LastCopyScenario, S87_AFollowerRebuildsALostManifestAndAllItsObjects) {
  ASSERT_NO_FATAL_FAILURE(set_up_with_local_records(52));
  run_->workload().finish();
  pass(seconds(2));
  ASSERT_NO_FATAL_FAILURE(stop_follower_until_the_others_have_deleted_its_records());
  const Offset end = tier_of(topic_).end;
  const std::string before = stored_below(end);
  ASSERT_FALSE(before.empty());

  // The next leader has no manifest in memory.
  const std::string first = leader_of(topic_);
  cluster().kill(first);
  const std::string folder = tier::folder_of(tier_of(topic_).manifest);
  std::erase_if(store().objects(),
                [&](const auto& object) { return object.first.starts_with(folder); });
  run_->tiering().ledger().expect_absent_objects();
  cluster().start(first);
  ASSERT_TRUE(reaches([&] { return leader_reports(Condition::kTieredObjectDamaged); }, seconds(30)))
      << run_->report();

  cluster().start(away_);
  ASSERT_TRUE(reaches([&] { return stored_below(end) == before; }, seconds(120))) << run_->report();
  finish();
}

TEST_F(StoreLossScenario, ATrimEmptiesAFullStore) {
  SwarmOptions options = audited(44);
  options.workload.trims = {.partitions = 1, .every = seconds(3), .everything_percent = 100};
  set_up(options);
  ASSERT_TRUE(reaches([&] { return !tier_of(Trimmer::kTopic).is_empty(); }, seconds(20)));
  store().faults().capacity = 0;
  const std::string folder = tier::folder_of(tier_of(Trimmer::kTopic).manifest);
  const auto has_records = [&](const auto& object) {
    return object.first.starts_with(folder) && object.first.ends_with(tier::kRecordsSuffix);
  };
  ASSERT_TRUE(
      reaches([&] { return std::ranges::none_of(store().objects(), has_records); }, seconds(30)))
      << run_->report();
  finish();
}

TEST_F(StoreLossScenario, ARefusedUploadStaysReportedAndDoesNotUseUpTheCopyRate) {
  SwarmOptions options = audited(46);
  options.cluster.broker.tier.copy_bytes_per_second = 1;
  set_up(options);
  ASSERT_TRUE(reaches([&] { return !image()->tiered_store().owner.empty(); }, seconds(5)));
  store().faults().capacity = 0;
  pass(seconds(35));
  ASSERT_TRUE(tier_of(topic_).is_empty());
  EXPECT_TRUE(leader_reports(Condition::kTieredStoreFailing));
  store().heal();
  EXPECT_TRUE(reaches([&] { return !tier_of(topic_).is_empty(); }, seconds(15))) << run_->report();
}

TEST_F(StoreLossScenario, S90_ALeaderTakesNoWritesWhileTheStoreIsAheadOfTheMetadata) {
  set_up(audited(47));
  ASSERT_TRUE(offloads(topic_, 100)) << run_->report();
  const std::string newer = tier::folder_of(tier_of(topic_).manifest) +
                            tier::ObjectName{.version = 999'999}.text(0, tier::kRecordsSuffix);
  store().objects()[newer] = "records";
  pass(seconds(5));  // two audits
  const Offset end = view_at(leader_of(topic_), topic_).log_end;
  pass(seconds(2));
  EXPECT_EQ(view_at(leader_of(topic_), topic_).log_end, end);
  EXPECT_EQ(store().objects().erase(newer), 1U);
  ASSERT_TRUE(
      reaches([&] { return view_at(leader_of(topic_), topic_).log_end > end; }, seconds(15)))
      << run_->report();
  finish();
}

TEST_F(StoreLossScenario, S76_ALeaderChangesNothingInAStoreThatIsAheadOfTheMetadata) {
  set_up(audited(45));
  ASSERT_TRUE(offloads(topic_, 100)) << run_->report();
  const std::string newer = tier::folder_of(tier_of(topic_).manifest) +
                            tier::ObjectName{.version = 999'999}.text(0, tier::kRecordsSuffix);
  store().objects()[newer] = "records";
  ASSERT_TRUE(reaches([&] { return leader_reports(Condition::kTieredStoreFailing); }, seconds(15)))
      << run_->report();
  const StoredObjects before = store().objects();
  pass(seconds(5));
  EXPECT_TRUE(store().objects() == before);
  EXPECT_EQ(store().objects().erase(newer), 1U);
  finish();
}

}  // namespace
}  // namespace barnabas::simulation
