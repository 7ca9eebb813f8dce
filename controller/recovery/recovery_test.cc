#include "metadata/recovery.h"

#include <gtest/gtest.h>

#include <set>

#include "common/sim/simulation.h"
#include "controller/decide/fencing.h"
#include "controller/decide/registration.h"
#include "controller/decide/testing/cluster.h"
#include "controller/recovery/backup.h"
#include "controller/recovery/restore.h"
#include "controller/recovery/resume.h"
#include "metadata/config_keys.h"
#include "metadata/feature_levels.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::controller {
namespace {

constexpr WallTime kDisasterTime{std::chrono::milliseconds(1'800'000'000'000)};

// Brokers 1 to 3 and the topic "old" on brokers 1 and 2, recovered.
struct Recovered {
  explicit Recovered(uint64_t seed = 1) : cluster(seed) {
    for (const int32_t broker : {1, 2, 3}) cluster.start(broker);
    cluster.create("old", {{1, 2}, {2, 1}});
    old_id = cluster.id("old").topic;
    image = prepare_recovery(backup(), kDisasterTime).image;
  }
  Backup backup() const { return {"cluster", kDisasterTime, Term{3}, cluster.image()}; }

  proto::Inventory& report(int32_t broker) {
    if (!inventories.contains(BrokerId{broker})) {
      inventories[BrokerId{broker}] = cluster.command(broker, {});
    }
    return *inventories[BrokerId{broker}].mutable_inventory();
  }
  proto::Inventory::Log& report(int32_t broker, const std::string& name, const Uuid& id,
                                int32_t partition, int32_t epoch, int64_t end) {
    proto::Inventory::Topic& topic = *report(broker).add_topics();
    topic.set_name(name);
    topic.set_id(id.bytes());
    proto::Inventory::Log& log = *topic.add_logs();
    log.set_partition(partition);
    log.set_last_epoch(epoch);
    log.set_end(end);
    return log;
  }
  void commit(const proto::Decision& decision) { image.apply(image.index().next(), decision); }

  // Resumes, starts the brokers that reported, and returns the plan as "topic outcome count".
  std::set<std::string> resume(size_t max_changes = 10'000) {
    proto::ResumeClusterRequest request;
    request.set_validate_only(true);
    const auto plan = decide_resume(image, inventories, request, {});
    EXPECT_TRUE(plan.decision.records().empty());
    request.set_validate_only(false);
    *request.mutable_without() = plan.answer.missing();
    for (int step = 0; step < 1000 && metadata::is_recovery_pending(image); ++step) {
      commit(decide_resume(image, inventories, request, {.max_changes = max_changes}).decision);
    }
    EXPECT_FALSE(metadata::is_recovery_pending(image));
    for (const auto& [id, command] : inventories) {
      EXPECT_TRUE(decide_registration(image, command, "cluster", {}).known.has_value());
      EXPECT_TRUE(metadata::may_hold_unknown_replicas(image, id));
      commit(decide_unfence(image, {id, image.broker(id)->epoch}, {}));
      EXPECT_FALSE(metadata::may_hold_unknown_replicas(image, id));
    }
    std::set<std::string> out;
    for (const proto::RecoveredTopic& topic : plan.answer.topics()) {
      out.insert(topic.name() + " " + topic.outcome() + " " + std::to_string(topic.partitions()));
    }
    return out;
  }
  const metadata::PartitionImage& partition(const std::string& topic, size_t index) const {
    return image.topic_by_name(topic)->partitions[index];
  }

  Cluster cluster;
  Uuid old_id;
  metadata::Image image;
  Inventories inventories;
};

using Outcomes = std::set<std::string>;

TEST(Backup, RoundTripsAndDetectsEveryCutAndFlippedByte) {
  const Backup source = Recovered().backup();
  const std::string bytes =
      encode_backup(source.cluster_id, source.time, source.term, source.image);
  const absl::StatusOr<Backup> read = decode_backup(bytes);
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(read->image.hash(), source.image.hash());
  EXPECT_EQ(read->time, source.time);
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string flipped = bytes;
    flipped[i] ^= 1;
    EXPECT_FALSE(decode_backup(flipped).ok()) << i;
    EXPECT_FALSE(decode_backup(bytes.substr(0, i)).ok()) << i;
  }
}

TEST(Backup, PagesComeFromOneImageAndTheirTokensExpire) {
  Simulation simulation(1);
  BackupPages pages(simulation.start_node("controller"), 100);
  Recovered state;
  std::string bytes;
  std::string token;
  std::string last_token;
  do {
    proto::BackupMetadataAnswer page;
    const metadata::Image& image = token.empty() ? state.cluster.image() : state.image;
    ASSERT_FALSE(pages.read(token, "cluster", Term{1}, image, page).failed());
    bytes += page.data();
    last_token = std::exchange(token, page.next_page_token());
    EXPECT_EQ(pages.last_completed().has_value(), token.empty());
  } while (!token.empty());
  EXPECT_EQ(decode_backup(bytes)->image.hash(), state.cluster.image().hash());
  simulation.run_for(BackupPages::kKeptFor * 2);
  proto::BackupMetadataAnswer page;
  EXPECT_TRUE(pages.read(last_token, "cluster", Term{1}, state.image, page).failed());
}

TEST(Recover, NoCounterGoesBackEvenIfOneBackupIsRestoredTwice) {
  const Recovered first;
  EXPECT_TRUE(
      metadata::predates_recovery(BrokerEpoch{1'000'000}, first.image.broker(BrokerId{1})->epoch));
  EXPECT_TRUE(metadata::is_finalized(first.image, metadata::Level::kReassignments));
  EXPECT_EQ(first.partition("old", 0).leader, kNoBroker);
  const Backup second = prepare_recovery(first.backup(), kDisasterTime + std::chrono::minutes(1));
  EXPECT_GT(second.image.index().value(), first.image.index().value() + 1'000'000);
  EXPECT_GT(second.image.next_producer_id().value(),
            first.image.next_producer_id().value() + 1'000'000);
}

TEST(Recover, APowerCutLeavesTheOldFilesOrABackupOrTheResult) {
  const Backup source = Recovered().backup();
  const auto random = seeded_random(7);
  for (uint64_t changes = 1;; ++changes) {
    storage::MemoryDisk disk;
    ASSERT_TRUE(disk.make_directories("/data").ok());
    ASSERT_TRUE(disk.sync_and_wait({{}, {"/"}}).ok());
    ASSERT_TRUE(storage::replace_file(disk, "/data/vote", "old").ok());
    disk.power_off_after(changes);
    const bool done =
        install_recovery(disk, "/data", ControllerId{1}, source, kDisasterTime, *random).ok();
    disk.crash(*random);
    if (!disk.exists("/data/meta.properties")) {
      EXPECT_EQ(storage::read_file(disk, "/data/vote").value_or(""), "old");
      continue;
    }
    const auto copy =
        storage::read_file(disk, "/data/before-recovery.1800000000000/metadata.backup");
    EXPECT_TRUE(decode_backup(copy.value_or("")).ok()) << changes;
    if (!done) continue;
    const auto result = read_survivor(disk, "/data", kDisasterTime);
    ASSERT_TRUE(result.ok()) << result.status();
    EXPECT_TRUE(metadata::is_recovery_pending(result->metadata.image));
    EXPECT_FALSE(check_target(disk, "/data", ControllerId{2}).ok());
    break;
  }
}

TEST(Resume, AsksEachIncarnationForItsLogsAndWaitsForKnownBrokers) {
  Recovered state;
  proto::Register command = state.cluster.command(1, {});
  EXPECT_TRUE(take_report(state.image, "cluster", command, state.inventories).wants_inventory());
  command.mutable_inventory();
  EXPECT_FALSE(take_report(state.image, "cluster", command, state.inventories).wants_inventory());
  command.clear_inventory();
  EXPECT_FALSE(take_report(state.image, "cluster", command, state.inventories).wants_inventory());
  EXPECT_EQ(decide_resume(state.image, state.inventories, {}, {}).failure.message,
            "These brokers have not reported their logs: 2, 3.");
  command = state.cluster.command(1, {});
  EXPECT_TRUE(take_report(state.image, "cluster", command, state.inventories).wants_inventory());
  command.set_cluster_id("another");
  EXPECT_TRUE(take_report(state.image, "cluster", command, state.inventories).final());
}

TEST(Resume, AnEmptiedLogBeatsAnOutdatedOneAndAMissingBrokerIsAwaited) {
  Recovered state;
  state.report(1, "old", state.old_id, 0, 5, 50);
  state.report(4, "old", state.old_id, 0, -1, 100).set_start(100);
  EXPECT_EQ(state.resume(), (Outcomes{"old moved 1", "old offline 1"}));
  EXPECT_EQ(state.partition("old", 0).leader, BrokerId{4});
  EXPECT_EQ(state.partition("old", 0).replicas, brokers({1, 4}));
  EXPECT_EQ(state.partition("old", 1).leader, kNoBroker);
  EXPECT_EQ(state.partition("old", 1).eligible, brokers({2}));
}

TEST(Resume, ANamesakeReplacesATopicOnlyIfNoBrokerHasIt) {
  for (const bool old_exists : {false, true}) {
    Recovered state;
    const Uuid id = Uuid::make(state.cluster.random());
    state.report(1, "old", id, 0, 0, 1);
    state.report(2, "__consumer_offsets", Uuid::make(state.cluster.random()), 0, 0, 1);
    if (old_exists) state.report(2, "old", state.old_id, 0, 0, 1);
    EXPECT_EQ(state.resume(),
              old_exists ? (Outcomes{"__consumer_offsets adopted 1", "old empty 1", "old kept 1"})
                         : (Outcomes{"__consumer_offsets adopted 1", "old replaced 1"}));
    EXPECT_EQ(state.image.topic_by_name("old")->id, old_exists ? state.old_id : id);
    EXPECT_EQ(metadata::topic_settings(state.image, "old").retention_ms == -1, !old_exists);
    EXPECT_TRUE(metadata::topic_settings(state.image, "__consumer_offsets").compacted);
  }
}

TEST(Resume, AnyLogsInStepsOfAnySizeAreAssignedAndLedByTheNewest) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    Recovered state(seed);
    Random& random = state.cluster.random();
    const std::map<std::string, Uuid> ids = {{"old", state.old_id}, {"new", Uuid::make(random)}};
    using Position = std::pair<int32_t, int64_t>;
    std::map<std::pair<std::string, size_t>, std::map<BrokerId, Position>> logs;
    for (int32_t broker = 1; broker <= 4; ++broker) {
      state.report(broker);
      for (const auto& [name, id] : ids) {
        for (size_t index = 0; index < 5; ++index) {
          if (random.below(3) != 0) continue;
          const Position end{random.below(3) * 400'000, random.below(3)};
          state.report(broker, name, id, static_cast<int32_t>(index), end.first, end.second)
              .set_lineage(7);
          logs[{name, index}][BrokerId{broker}] = end;
        }
      }
    }
    state.resume(1 + random.below(6));
    for (const auto& [where, holders] : logs) {
      const metadata::PartitionImage& partition = state.partition(where.first, where.second);
      ASSERT_TRUE(holders.contains(partition.leader));
      EXPECT_GT(partition.lineage.value(), 7);
      for (const auto& [broker, end] : holders) {
        EXPECT_TRUE(partition.has_replica(broker));
        EXPECT_GE(holders.at(partition.leader), end);
        EXPECT_GT(partition.leader_epoch.value(), end.first + kRecoveryEpochGap);
      }
    }
    for (const auto& [name, id] : state.image.topics_by_name()) {
      for (const auto& partition : state.image.topic(id)->partitions) {
        EXPECT_NE(partition.leader, kNoBroker);
      }
    }
    EXPECT_EQ(broken_invariant(state.image, state.image, /*at_rest=*/true), "");
  }
}

}  // namespace
}  // namespace barnabas::controller
