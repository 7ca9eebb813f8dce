// The safety rules of tiered storage (S39 to S45). The checks are in tests/simulation/tier.

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>

#include "common/sim/probes.h"
#include "kafka/records/batch.h"
#include "tests/simulation/scenarios/tier_scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// On the topic that allows unclean elections. Its checks skip the batches of the transaction.
class TierTransactionScenario : public TierScenario {
 protected:
  void set_up_with_open_transaction(uint64_t seed) {
    SwarmOptions options = tiered(seed);
    options.workload.producers = 0;
    options.workload.risky = {.partitions = 1, .pause = milliseconds(5)};
    set_up(options);
    ASSERT_TRUE(offloads(risky_, 50)) << run_->report();
    writer_ = std::make_unique<TransactionalClient>(
        std::make_unique<Client>(cluster().network(), cluster().simulation().start_node("writer"),
                                 cluster().fork("writer"), cluster().bootstrap()),
        TransactionalClient::Options{"writer", false, seconds(60), nullptr});
    const TransactionalWrite record{risky_, 0, "value", "key"};
    call([&](auto done) { writer_->init(done); });
    call([&](auto done) { writer_->add_partitions({record}, done); });
    call([&](auto done) { writer_->produce(record, done); });
  }
  void commit() {
    call([&](auto done) { writer_->end(true, done); });
  }

  const std::string risky_ = RiskyRecords::kTopic;

 private:
  void call(const std::function<void(TransactionalClient::Done)>& request) {
    std::optional<kafka::ErrorCode> result;
    request([&](kafka::ErrorCode error) { result = error; });
    ASSERT_TRUE(reaches([&] { return result.has_value(); }, seconds(10))) << run_->report();
    ASSERT_EQ(*result, kafka::ErrorCode::kNone);
  }

  std::unique_ptr<TransactionalClient> writer_;
};

TEST_F(TierTransactionScenario, S39_UploadsWaitForAnOpenTransaction) {
  ASSERT_NO_FATAL_FAILURE(set_up_with_open_transaction(12));
  pass(seconds(3));
  const partition::PartitionView view = view_at(leader_of(risky_), risky_);
  EXPECT_GT(view.high_watermark, advance(view.last_stable_offset, int64_t{200}));
  EXPECT_LE(tier_of(risky_).end, view.last_stable_offset);
  commit();
  ASSERT_TRUE(offloads(risky_, 200)) << run_->report();
  finish();
}

TEST_F(TierScenario, S39_RecordsThatTheFollowersLackAreNotUploaded) {
  SwarmOptions options = tiered(1);
  options.cluster.tier.topic_configs["segment.bytes"] = "500";
  options.workload.producers = 3;
  set_up(options);
  ASSERT_TRUE(offloads(topic_, 100)) << run_->report();
  const std::string leader = leader_of(topic_);
  const std::vector<std::string> followers = followers_of(topic_);
  for (const std::string& follower : followers) cluster().pause(follower);
  pass(seconds(3));
  const partition::PartitionView view = view_at(leader, topic_);
  EXPECT_GT(view.durable_end, advance(view.high_watermark, int64_t{15}));
  EXPECT_LE(tier_of(topic_).end, view.high_watermark);
  for (const std::string& follower : followers) cluster().resume(follower);
  finish();
}

TEST_F(TierScenario, S39_TransactionsAreUploadedWithTheirOutcome) {
  SwarmOptions options = tiered(2);
  options.workload.producers = 0;
  options.transactions = {.writers = 2, .life = seconds(1)};
  set_up(options);
  pass(seconds(1));
  ASSERT_TRUE(offloads(TransactionStage::kLogTopic, 100)) << run_->report();
  finish();
}

TEST_F(TierScenario, S40_AFailedUploadIsNotCommitted) {
  SwarmOptions options = tiered(3);
  options.cluster.tier.faults.put_errors_percent = 15;
  set_up(options);
  ASSERT_TRUE(offloads(topic_, 500)) << run_->report();
  finish();
}

TEST_F(TierScenario, S41_LocalRecordsOutlastAnOutageOfTheStore) {
  set_up(tiered(4));
  ASSERT_TRUE(offloads(topic_, 100)) << run_->report();
  set_outage(true);
  pass(seconds(1));
  const Offset end = tier_of(topic_).end;
  pass(seconds(3));
  EXPECT_EQ(tier_of(topic_).end, end);
  EXPECT_GT(view_at(leader_of(topic_), topic_).high_watermark, advance(end, int64_t{300}));
  finish();
}

// At the end, every replica must know each producer's last sequence number.
TEST_F(TierScenario, S42_ANewReplicaKnowsProducersWhoseBatchesAreOnlyInTheStore) {
  SwarmOptions options = tiered(5);
  options.cluster.tier.topic_configs["local.retention.ms"] = "500";
  set_up(options);
  ASSERT_TRUE(offloads(topic_, 100)) << run_->report();
  run_->workload().finish();
  pass(seconds(4));
  const partition::PartitionView view = view_at(leader_of(topic_), topic_);
  ASSERT_EQ(view.local_start, view.log_end);
  const std::string blank = followers_of(topic_).front();
  cluster().cut_power(blank);
  cluster().wipe(blank);
  set_outage(true);
  cluster().start(blank);
  pass(seconds(4));
  EXPECT_EQ(partition(topic_)->in_sync.size(), 2U);
  finish();
  EXPECT_EQ(reached_branches().count("tier: a replica inherited producers"), 1U);
}

TEST_F(TierScenario, S43_ASweepKeepsTheObjectsOfLaterVersions) {
  SwarmOptions options = tiered(6);
  options.workload.trims = {.partitions = 1, .every = seconds(1)};
  options.cluster.tier.faults.job_delay_max = milliseconds(500);
  set_up(options);
  ASSERT_TRUE(offloads(topic_, 500)) << run_->report();
  finish();
  EXPECT_GT(tier_of(Trimmer::kTopic).start, Offset{0});
}

TEST_F(TierScenario, S43_APutThatLandsAfterItsTopicIsDeletedIsDeletedToo) {
  SwarmOptions options = tiered(7);
  options.workload.producers = 0;
  options.cluster.tier.switch_every = std::chrono::hours(1);
  options.cluster.broker.tier.late_put_limit = seconds(15);
  set_up(options);
  ASSERT_TRUE(offloads(TierSwitcher::kTopic, 20)) << run_->report();
  store().faults() = {.put_errors_percent = 100, .effective_percent = 0, .late_percent = 100};
  pass(seconds(3));
  const std::string id = image()->topic_by_name(TierSwitcher::kTopic)->id.text();
  delete_topic(TierSwitcher::kTopic);
  EXPECT_GT(store().late_writes(), 0U);
  run_->tiering().finish();
  ASSERT_TRUE(settles()) << run_->report();
  for (const auto& [key, bytes] : store().objects()) EXPECT_EQ(key.find(id), key.npos) << key;
}

TEST_F(TierScenario, S43_ATopicThatIsTieredAgainGetsANewFolder) {
  SwarmOptions options = tiered(8);
  options.workload.producers = 0;
  options.cluster.tier.switch_every = seconds(1);
  set_up(options);
  ASSERT_TRUE(reaches([&] { return run_->tiering().switches() == 6; }, seconds(20)))
      << run_->report();
  finish();
  EXPECT_GT(tier_of(TierSwitcher::kTopic).generation, 0);
}

// The other replicas then start again with empty logs, and with producers from the store.
TEST_F(TierTransactionScenario, S44_AnUncleanLeaderContinuesAtTheTieredEnd) {
  ASSERT_NO_FATAL_FAILURE(set_up_with_open_transaction(9));
  commit();
  ASSERT_TRUE(offloads(risky_, 100)) << run_->report();
  const std::string last = leader_of(risky_);
  const std::vector<std::string> followers = followers_of(risky_);
  for (const std::string& follower : followers) cluster().kill(follower);
  ASSERT_TRUE(offloads(risky_, 200)) << run_->report();
  cluster().kill(last);
  for (const std::string& follower : followers) cluster().start(follower);
  ASSERT_TRUE(reaches([&] { return leader_of(risky_) != last; }, seconds(10))) << run_->report();
  ASSERT_TRUE(offloads(risky_, 200)) << run_->report();
  EXPECT_EQ(partition(risky_)->lineage, Lineage(1));
  cluster().start(last);
  finish();
  EXPECT_EQ(reached_branches().count("tier: a leader started again at the tiered end"), 1U);
}

// The leader loses its epoch checkpoint, and the last tiered batches, which began an epoch. With a
// guessed epoch its log would not continue the tier, and it would drop the records after it (S44).
TEST_F(TierScenario, S25_DamageAtTheTieredEndDropsNoLaterRecords) {
  SwarmOptions options = tiered(912300028);
  options.cluster.tier.topic_configs["local.retention.bytes"] = "10000000";
  ASSERT_NO_FATAL_FAILURE(set_up(options));
  const auto stop = [&](const std::string& name) {
    cluster().stop(name);
    return reaches([&] { return !cluster().running(name); }, seconds(20));
  };
  ASSERT_TRUE(reaches([&] { return !tier_of(topic_).is_empty(); }, seconds(20))) << run_->report();
  const LeaderEpoch first_epoch = partition(topic_)->leader_epoch;
  const std::string first_leader = leader_of(topic_);
  ASSERT_TRUE(stop(first_leader)) << run_->report();
  cluster().start(first_leader);
  ASSERT_TRUE(reaches([&] { return tier_of(topic_).last_epoch > first_epoch; }, seconds(20)));
  set_outage(true);
  ASSERT_TRUE(reaches(
      [&] {
        return view_at(leader_of(topic_), topic_).high_watermark >
               advance(tier_of(topic_).end, int64_t{200});
      },
      seconds(20)));
  const std::string victim = leader_of(topic_);
  for (const std::string& follower : followers_of(topic_)) ASSERT_TRUE(stop(follower));
  ASSERT_TRUE(stop(victim)) << run_->report();

  const metadata::TierState tier = tier_of(topic_);
  const std::string directory = "/broker/" + topic_ + "-0/";
  storage::MemoryDisk& disk = cluster().disk(victim);
  ASSERT_TRUE(disk.unlink(directory + "leader-epoch-checkpoint").ok());
  for (const std::string& path : cluster().log_files(victim)) {
    if (!path.starts_with(directory)) continue;
    const std::string bytes = storage::read_file(disk, path).value();
    uint64_t position = 0;
    for (kafka::BatchStream batches(bytes); const auto batch = batches.next();) {
      if (batch->leader_epoch() == tier.last_epoch && batch->base_offset() < tier.end) {
        disk.flip_bit(path, position, 0);  // in the base offset
      }
      position += batch->size();
    }
  }
  cluster().start(victim);
  pass(seconds(3));
  set_outage(false);
  cluster().start_all();
  finish();
}

TEST_F(TierScenario, S45_ReadersWaitForTheStore) {
  set_up(tiered(10));
  ASSERT_TRUE(offloads(topic_, 200)) << run_->report();
  set_outage(true);
  // The new leader has nothing in its cache.
  const std::string first = leader_of(topic_);
  cluster().kill(first);
  pass(seconds(1));
  const TierReaders::Counts before = run_->tiering().reads();
  pass(seconds(5));
  EXPECT_EQ(run_->tiering().reads().records, before.records);
  set_outage(false);
  cluster().start(first);
  pass(seconds(5));
  EXPECT_GT(run_->tiering().reads().records, before.records + 200);
  EXPECT_GT(run_->tiering().reads().lookups, before.lookups);
  finish();
}

TEST_F(TierScenario, S45_ADamagedObjectIsReportedAndNotServed) {
  set_up(tiered(11));
  ASSERT_TRUE(offloads(topic_, 100)) << run_->report();
  // A new leader that still had the records would upload them again.
  const Offset offloaded = view_at(leader_of(topic_), topic_).local_start;
  for (const std::string& follower : followers_of(topic_)) {
    ASSERT_TRUE(
        reaches([&] { return view_at(follower, topic_).local_start >= offloaded; }, seconds(10)))
        << run_->report();
  }
  const auto flip = [&] {
    for (auto& [key, bytes] : store().objects()) {
      if (key.ends_with(".log") && key.find("/1-") != key.npos) bytes[kafka::kBatchHeaderSize] ^= 1;
    }
  };
  flip();
  run_->tiering().expect_damage();
  const std::string first = leader_of(topic_);
  cluster().kill(first);
  ASSERT_TRUE(reaches([&] { return run_->tiering().reads().corrupt > 3; }, seconds(10)))
      << run_->report();
  EXPECT_EQ(reached_branches().count("tier: a read found damage"), 1U);
  flip();
  cluster().start(first);
  finish();
}

}  // namespace
}  // namespace barnabas::simulation
