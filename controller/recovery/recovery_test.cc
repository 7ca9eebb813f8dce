#include "metadata/recovery.h"

#include <gtest/gtest.h>

#include <set>

#include "common/sim/simulation.h"
#include "controller/decide/testing/cluster.h"
#include "controller/recovery/backup.h"
#include "controller/recovery/restore.h"
#include "controller/recovery/resume.h"
#include "controller/recovery/testing/recovered.h"
#include "metadata/feature_levels.h"
#include "metadata/rules/internal_topics.h"
#include "metadata/settings/config_keys.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::controller {
namespace {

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
  EXPECT_TRUE(metadata::is_finalized(first.image, metadata::Level::kBaseline));
  EXPECT_EQ(first.partition("old", 0).leader, kNoBroker);
  const Backup second = prepare_recovery(first.backup(), kDisasterTime + std::chrono::minutes(1));
  EXPECT_GT(second.image.index().value(), first.image.index().value() + 1'000'000);
  EXPECT_GT(second.image.next_producer_id().value(),
            first.image.next_producer_id().value() + 1'000'000);
}

TEST(Recover, AResumptionBelowABrokersEpochNamesTheIndexToRecoverAbove) {
  Recovered state;
  const metadata::Image fast =
      prepare_recovery(state.backup(), kDisasterTime + std::chrono::hours(2)).image;
  const int64_t epoch = fast.index().value() + 5;
  for (const int32_t broker : {1, 2, 3}) state.report(broker);
  state.inventories[BrokerId{2}].set_last_epoch(epoch);
  for (const bool validate_only : {true, false}) {
    proto::ResumeClusterRequest request;
    request.set_validate_only(validate_only);
    const auto refused = decide_resume(state.image, state.inventories, request, {});
    EXPECT_TRUE(refused.failure.message.ends_with("--above " + std::to_string(epoch) + "."));
    EXPECT_TRUE(refused.decision.records().empty());
  }
  state.image =
      prepare_recovery({"cluster", kDisasterTime, Term{3}, state.image}, kDisasterTime, epoch)
          .image;
  state.resume();
  EXPECT_GT(state.image.broker(BrokerId{2})->epoch.value(), epoch);
  EXPECT_GT(state.image.next_producer_id().value(), fast.next_producer_id().value() + 1'000'000);
}

TEST(Recover, ExceedsAndForgetsTheIndexThatProvedARollback) {
  Recovered state;
  const int64_t seen = state.image.index().value() + 3 * metadata::kRecoveryIndexGap;
  proto::Decision proof;
  add_config(proof, proto::RESOURCE_BROKER_FILE, metadata::kRollbackResource, "2")
      .set_value(std::to_string(seen));
  state.cluster.commit(proof);
  const metadata::Image image = prepare_recovery(state.backup(), kDisasterTime).image;
  EXPECT_GT(image.index().value(), seen);
  EXPECT_GT(image.next_producer_id().value(), seen);
  EXPECT_EQ(image.configs(metadata::ResourceType::kBrokerFile, metadata::kRollbackResource),
            nullptr);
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
    const Uuid offsets = Uuid::make(state.cluster.random());
    state.report(2, "__consumer_offsets", offsets, 0, 0, 1);
    state.list(1, 900, id, 1);
    state.list(2, 900, offsets, 1);
    if (old_exists) state.list(2, 900, state.old_id, 2);
    if (old_exists) state.report(2, "old", state.old_id, 0, 0, 1);
    EXPECT_EQ(state.resume(),
              old_exists ? (Outcomes{"__consumer_offsets adopted 1", "old empty 1", "old kept 1"})
                         : (Outcomes{"__consumer_offsets adopted 1", "old replaced 1"}));
    EXPECT_EQ(state.image.topic_by_name("old")->id, old_exists ? state.old_id : id);
    EXPECT_EQ(metadata::topic_settings(state.image, "old").retention_ms == -1, !old_exists);
    EXPECT_TRUE(metadata::topic_settings(state.image, "__consumer_offsets").compacted);
  }
}

TEST(Resume, TheNewestHistoryLeadsWhateverTheLogStarts) {
  struct Log {
    int32_t epoch;
    int64_t start;
    int64_t end;
    int32_t lineage = 0;
  };
  struct Case {
    const char* name;
    Log winner;
    Log loser;
    bool untrimmed = false;
  };
  const Case cases[] = {
      {"missed a full trim", {-1, 100, 100}, {0, 0, 100}},
      {"missed a partial trim", {0, 50, 100}, {0, 0, 100}},
      {"missed records and a trim", {-1, 100, 100}, {0, 0, 40}},
      {"trimmed, then deposed uncleanly", {1, 0, 60, 1}, {0, 90, 100}},
      {"emptied, then deposed uncleanly", {1, 0, 60, 1}, {-1, 100, 100}},
      {"the same, and only the catalog has the lineage", {9, 0, 60}, {-1, 100, 100}},
      {"emptied after an unclean election", {-1, 30, 30, 1}, {0, 0, 100}},
      {"both emptied", {-1, 30, 30, 1}, {-1, 100, 100}},
      {"wrote behind the trim before a checkpoint", {1, 30, 40}, {-1, 30, 30, 1}},
      {"has records behind a trim that it missed", {0, 0, 120}, {-1, 100, 100}, true},
      {"recreated empty", {0, 0, 10}, {-1, 0, 0, 1}},
  };
  for (const Case& one : cases) {
    for (const int32_t winner : {1, 2}) {
      SCOPED_TRACE(one.name);
      Recovered state;
      for (const int32_t broker : {1, 2}) {
        const Log& log = broker == winner ? one.winner : one.loser;
        proto::Inventory::Log& reported =
            state.report(broker, "old", state.old_id, 0, log.epoch, log.end);
        reported.set_start(log.start);
        reported.set_lineage(log.lineage);
      }
      auto& since = *state.list(winner, 900, state.old_id, 2).add_lineages();
      since.set_lineage(1);
      since.set_leader_epoch(9);
      EXPECT_EQ(state.resume().contains("old untrimmed 1"), one.untrimmed);
      EXPECT_EQ(state.partition("old", 0).leader, BrokerId{winner});
    }
  }
}

// Nothing is written between the recoveries, so no log reports the epochs of the first one.
TEST(Resume, ASecondRecoveryFromOneBackupExceedsTheEpochsOfTheFirst) {
  // Partitions 0 and 1 are in the backup, 2 and 3 are newer. Only 0 and 2 have a log.
  const auto report_logs = [](Recovered& state) {
    for (const int32_t broker : {1, 2, 3}) state.report(broker);
    state.report(1, "old", state.old_id, 0, -1, 0);
    state.report(1, "old", state.old_id, 2, 0, 10);
  };
  Recovered first;
  report_logs(first);
  first.list(1, 900, first.old_id, 4);
  first.resume();

  for (const size_t max_changes : {size_t{1}, size_t{10'000}}) {
    Recovered second;
    second.image = prepare_recovery(second.backup(), kDisasterTime + std::chrono::hours(1)).image;
    report_logs(second);
    proto::TopicCatalog::Topic& listed =
        second.list(1, first.image.index().value(), second.old_id, 4);
    for (size_t index = 0; index < 4; ++index) {
      auto& since = *listed.add_lineages();
      since.set_partition(static_cast<int32_t>(index));
      since.set_lineage(first.partition("old", index).lineage.value());
      since.set_leader_epoch(first.partition("old", index).leader_epoch.value());
    }
    second.resume(max_changes);
    for (size_t index = 0; index < 4; ++index) {
      SCOPED_TRACE(index);
      const metadata::PartitionImage& before = first.partition("old", index);
      const metadata::PartitionImage& after = second.partition("old", index);
      EXPECT_NE(after.leader, kNoBroker);
      EXPECT_GT(after.leader_epoch.value(), before.leader_epoch.value() + kRecoveryEpochGap);
      EXPECT_EQ(after.lineage.value(), before.lineage.value() + 1);
    }
  }
}

TEST(Resume, PartitionCountsComeFromTheCatalogs) {
  for (size_t step = 1; step <= 8; ++step) {
    Recovered state;
    const Uuid id = Uuid::make(state.cluster.random());
    state.report(1, "new", id, 1, 0, 5);
    state.report(2);
    state.list(1, 900, id, 4);
    state.list(2, 901, id, 6);
    state.list(2, 901, state.old_id, 3);
    EXPECT_EQ(state.resume(step),
              (Outcomes{"new adopted 6", "new empty 5", "old empty 3", "old grown 1"}));
    EXPECT_EQ(state.image.topic(id)->partitions.size(), 6u);
    EXPECT_EQ(state.image.topic(state.old_id)->partitions.size(), 3u);
    EXPECT_EQ(broken_invariant(state.image, state.image, /*at_rest=*/true), "");
  }
}

TEST(Resume, InternalTopicsKeepTheirSettings) {
  Recovered state;
  const Uuid listed = Uuid::make(state.cluster.random());
  state.report(1, "__transaction_state", Uuid::make(state.cluster.random()), 0, 0, 1);
  state.report(1, "__consumer_offsets", listed, 0, 0, 1);
  proto::Config& config = *state.list(1, 900, listed, 1).add_configs();
  config.set_key("segment.bytes");
  config.set_value("2000000");
  state.resume();
  EXPECT_EQ(metadata::topic_settings(state.image, "__consumer_offsets").segment_bytes, 2'000'000);
  EXPECT_EQ(*state.image.configs(metadata::ResourceType::kTopic, "__transaction_state"),
            metadata::internal_topic_configs("__transaction_state"));
}

TEST(Resume, ATopicThatWasDeletedWhileABrokerWasDownStaysDeleted) {
  for (size_t step = 1; step <= 6; ++step) {
    for (const bool revive : {false, true}) {
      Recovered state;
      const Uuid newer = Uuid::make(state.cluster.random());
      for (const auto& [name, id] : {std::pair("old", state.old_id), std::pair("new", newer)}) {
        state.report(2, name, id, 0, 0, 5);
        state.list(2, 900, id, 1);
        state.catalog(1, 950).add_deleted(id.bytes());
      }
      state.revive = revive ? "new" : "";
      EXPECT_EQ(state.resume(step),
                revive ? (Outcomes{"old deleted 1", "new revived 1", "new adopted 1"})
                       : (Outcomes{"old deleted 1", "new deleted 1"}));
      EXPECT_EQ(state.image.topic_by_name("old"), nullptr);
      EXPECT_EQ(state.image.topic_by_name("new") != nullptr, revive);
    }
  }
}

TEST(Resume, ADeletedTopicYieldsItsNameAndOnlyADeletedOneCanBeRevived) {
  Recovered state;
  const Uuid namesake = Uuid::make(state.cluster.random());
  state.catalog(3, 950);
  state.catalog(2, 900);
  state.report(2, "old", state.old_id, 0, 0, 5);
  state.report(1, "old", namesake, 0, 0, 1);
  state.list(1, 950, namesake, 1);
  state.catalog(1, 950).add_deleted(state.old_id.bytes());
  proto::ResumeClusterRequest request;
  request.set_validate_only(true);
  request.add_revive("typo");
  EXPECT_TRUE(decide_resume(state.image, state.inventories, request, {}).failure.failed());
  EXPECT_EQ(state.resume(), (Outcomes{"old deleted 1", "old replaced 1"}));
  EXPECT_EQ(state.image.topic_by_name("old")->id, namesake);
}

TEST(Resume, NewerMetadataThatLacksAFencedBrokersTopicProvesItsDeletion) {
  for (const int32_t holder : {2, 3}) {
    for (const int64_t age : {-1, 1}) {
      Recovered state;
      proto::Decision finalize;
      proto::FeatureLevel& level = *finalize.add_records()->mutable_feature_level();
      level.set_name(metadata::kMetadataVersion);
      level.set_level(metadata::kNewestMetadataVersion);
      state.cluster.commit(finalize);
      state.cluster.fence(3);
      // A backup of a pending recovery must give the same result.
      state.image =
          prepare_recovery(prepare_recovery(state.backup(), kDisasterTime), kDisasterTime).image;
      const Uuid id = Uuid::make(state.cluster.random());
      state.report(holder, "gone", id, 0, 0, 5);
      state.list(holder, state.cluster.image().index().value() - age, id, 1);
      EXPECT_EQ(state.resume().contains("gone deleted 1"), holder == 3 && age > 0);
    }
  }
}

TEST(Resume, WithoutCatalogsThePlanNamesTopicsThatSomeBrokersLack) {
  Recovered state;
  const Uuid everywhere = Uuid::make(state.cluster.random());
  for (const int32_t broker : {1, 2, 3}) state.report(broker, "all", everywhere, 0, 0, 5);
  state.report(2, "old", state.old_id, 0, 0, 5);
  state.report(2, "new", Uuid::make(state.cluster.random()), 0, 0, 5);
  EXPECT_EQ(state.resume(), (Outcomes{"all adopted 1", "new adopted 1", "new uncertain 1",
                                      "old empty 1", "old uncertain 1"}));
}

TEST(Resume, ATopicIsUncertainIfABrokerThatLacksItHasLostItsCatalog) {
  Recovered state;
  state.report(1);
  state.report(2, "old", state.old_id, 0, 0, 5);
  state.list(2, 900, state.old_id, 2);
  EXPECT_TRUE(state.resume().contains("old uncertain 1"));
}

TEST(Resume, ATopicIsUncertainIfABrokerWithoutAReplicaHasLostItsCatalog) {
  for (const bool lost : {false, true}) {
    Recovered state;
    for (const int32_t broker : {1, 2}) {
      state.report(broker, "old", state.old_id, 0, 0, 5);
      state.list(broker, 900, state.old_id, 2);
    }
    state.report(3);
    if (!lost) state.list(3, 900, state.old_id, 2);
    EXPECT_EQ(state.resume().contains("old uncertain 1"), lost);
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
