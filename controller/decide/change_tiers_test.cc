#include "controller/decide/change_tiers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/decide/registration.h"
#include "controller/decide/testing/cluster.h"
#include "controller/decide/topics/configs.h"
#include "controller/decide/topics/create_partitions.h"
#include "controller/decide/topics/delete_topics.h"
#include "controller/decide/topics/tiers.h"
#include "metadata/tiered_store.h"

namespace barnabas::controller {
namespace {

class TiersTest : public testing::Test {
 protected:
  using Settings = std::map<std::string, std::string>;

  TiersTest() {
    for (const int32_t id : {1, 2}) start(id, /*has_store=*/true);
    claim("");
    cluster.create("t", {{1, 2}, {1, 2}}, {{"remote.storage.enable", "true"}});
  }
  void TearDown() override { EXPECT_EQ(cluster.broken(), ""); }

  void start(int32_t id, bool has_store) {
    proto::Register command = cluster.command(id, {});
    if (has_store) (*command.mutable_features())[metadata::kTieredStorageFeature].set_max(1);
    proto::Decision decision;
    add_registration_record(command, decision);
    cluster.commit(decision);
    cluster.unfence(id);
  }
  // True if anything changed.
  bool send(proto::ChangeTiers command, int32_t from = 1) {
    command.set_epoch(cluster.epoch(from).value());
    const proto::Decision decision = decide_change_tiers(
        cluster.image(), BrokerId{from}, command,
        [&](const metadata::BrokerImage& broker) { return broker.id == with_other_store; }, {});
    cluster.commit(decision);
    return !decision.records().empty();
  }
  bool claim(const std::string& previous) {
    proto::ChangeTiers command;
    command.set_owner(Uuid::make(cluster.random()).text());
    command.set_previous_owner(previous);
    return send(command);
  }
  std::string owner() const { return metadata::tier_owner(cluster.image()); }
  const metadata::TierState& tier(const std::string& topic = "t") const {
    return *cluster.partition(topic).tier;
  }
  proto::ChangeTiers upload(int64_t end, const std::string& topic = "t") {
    proto::ChangeTiers command;
    proto::ChangeTiers::Partition& change = *command.add_partitions();
    change.set_topic_id(cluster.id(topic).topic.bytes());
    change.set_leader_epoch(cluster.partition(topic).leader_epoch.value());
    change.mutable_next()->set_version(tier(topic).version + 1);
    change.mutable_next()->set_end(end);
    change.mutable_next()->set_manifest(
        metadata::tier_folder(owner(), cluster.id(topic), tier(topic).generation) + "m.manifest");
    return command;
  }
  // The error message; empty: done.
  std::string alter(const Settings& settings, const std::string& topic = "t") {
    proto::AlterConfigsRequest request;
    proto::ConfigResource& resource = *request.add_resources();
    resource.set_type(proto::RESOURCE_TOPIC);
    resource.set_name(topic);
    for (const auto& [key, value] : settings) {
      proto::ConfigChange& change = *resource.add_changes();
      change.set_operation(proto::ConfigChange::SET);
      change.set_key(key);
      change.set_value(value);
    }
    const auto decided = decide_alter_configs(cluster.image(), request, {});
    cluster.commit(decided.decision);
    return decided.answer.resources(0).error().message();
  }

  Cluster cluster;
  BrokerId with_other_store = kNoBroker;
};

TEST_F(TiersTest, S40_OnlyTheNextManifestOfTheCurrentLeaderCommits) {
  const proto::ChangeTiers first = upload(10);
  proto::ChangeTiers retried = upload(12);
  EXPECT_FALSE(send(first, /*from=*/2));
  EXPECT_TRUE(send(first));
  EXPECT_FALSE(send(retried));
  EXPECT_FALSE(send(upload(9)));
  proto::ChangeTiers elsewhere = upload(20);
  elsewhere.mutable_partitions(0)->mutable_next()->set_manifest("other/m.manifest");
  EXPECT_FALSE(send(elsewhere));
  const proto::ChangeTiers late = upload(20);
  cluster.fence(1);
  EXPECT_FALSE(send(late));
  EXPECT_EQ(tier().end, Offset{10});
}

TEST_F(TiersTest, S87_AFollowerCommitsOnlyARepair) {
  ASSERT_TRUE(send(upload(10)));
  start(3, /*has_store=*/true);
  EXPECT_FALSE(send(upload(10), /*from=*/3));
  EXPECT_FALSE(send(upload(11), /*from=*/2));
  proto::ChangeTiers trim = upload(10);
  trim.mutable_partitions(0)->set_start(5);
  EXPECT_FALSE(send(trim, /*from=*/2));

  const proto::ChangeTiers of_leader = upload(20);
  EXPECT_TRUE(send(upload(10), /*from=*/2));
  EXPECT_FALSE(send(of_leader)) << "it lacks the repair";
  EXPECT_EQ(tier().version, 2);
}

TEST_F(TiersTest, TheFolderOfImportedObjectsIsStored) {
  const auto stored_folder = [&] {
    proto::ChangeTiers command = upload(10);
    command.mutable_partitions(0)->mutable_next()->set_foreign_folder("source/");
    EXPECT_TRUE(send(command));
    return tier().foreign_folder;
  };
  EXPECT_EQ(stored_folder(), "source/");
}

TEST_F(TiersTest, S73_AFullStorePurgesOnlyTieredTopicsInTheTrash) {
  cluster.create("plain", {{1}});
  proto::ChangeTiers full;
  for (const char* name : {"t", "t", "plain"}) full.add_purge(cluster.id(name).topic.bytes());
  EXPECT_FALSE(send(full));
  proto::DeleteTopicsRequest remove;
  for (const char* name : {"t", "plain"}) remove.add_topics()->set_name(name);
  cluster.commit(decide_delete_topics(cluster.image(), remove, {}, &system_clock()).decision);
  EXPECT_TRUE(send(full));
  ASSERT_EQ(cluster.image().trash().size(), 1);
  EXPECT_EQ(cluster.image().trash().begin()->second.topic.name, "plain");
  EXPECT_EQ(cluster.image().tiered_store().deleted.size(), 1);
}

TEST_F(TiersTest, AStartCommitsAloneAndNeverGoesBack) {
  const proto::ChangeTiers slow = upload(10);
  proto::ChangeTiers trim = upload(0);
  trim.mutable_partitions(0)->clear_next();
  trim.mutable_partitions(0)->set_start(15);
  EXPECT_TRUE(send(trim));
  EXPECT_TRUE(send(slow));
  EXPECT_EQ(tier().start, Offset{15});
  EXPECT_EQ(tier().end, Offset{15});
  EXPECT_EQ(tier().last_epoch, kNoLeaderEpoch);
}

TEST_F(TiersTest, NoUploadCommitsWhileAReplicaHasAnotherStore) {
  with_other_store = BrokerId{2};
  EXPECT_FALSE(send(upload(10)));
  cluster.fence(2);
  EXPECT_FALSE(send(upload(10))) << "nothing shows that the store is shared";
  start(3, /*has_store=*/true);
  EXPECT_TRUE(send(upload(10)));
  cluster.fence(3);
  EXPECT_TRUE(send(upload(20)));
}

TEST_F(TiersTest, TheStoreChangesOnlyWhileNothingRefersToIt) {
  const proto::ChangeTiers in_old_store = upload(10);
  EXPECT_FALSE(claim(""));
  EXPECT_TRUE(claim(owner()));
  EXPECT_FALSE(send(in_old_store));
  EXPECT_TRUE(send(upload(10)));
  EXPECT_FALSE(claim(owner()));
}

TEST_F(TiersTest, SettingsAreRefusedAsInKafka) {
  using testing::HasSubstr;
  EXPECT_THAT(alter({{"cleanup.policy", "compact,delete"}}), HasSubstr("compacted"));
  EXPECT_THAT(alter({{"retention.ms", "5"}, {"local.retention.ms", "6"}}), HasSubstr("exceeds"));
  EXPECT_THAT(alter({{"local.retention.ms", "-1"}}), HasSubstr("exceeds"));
  EXPECT_THAT(alter({{"remote.storage.enable", "false"}}), HasSubstr("delete.on.disable"));
  EXPECT_EQ(alter({{"local.retention.bytes", "1"}}), "");
  EXPECT_THAT(alter({{"remote.log.copy.disable", "true"}}), HasSubstr("must be -2"));
  cluster.create("__consumer_offsets", {{1}});
  EXPECT_THAT(alter({{"remote.storage.enable", "true"}}, "__consumer_offsets"),
              HasSubstr("internal"));
  cluster.create("plain", {{1}});
  start(3, /*has_store=*/false);
  EXPECT_THAT(alter({{"remote.storage.enable", "true"}}, "plain"), HasSubstr("on broker 3"));
}

TEST_F(TiersTest, S43_EachEnablingHasItsOwnFolderAndEpoch) {
  const proto::ChangeTiers late = upload(10);
  ASSERT_EQ(alter({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}}),
            "");
  EXPECT_FALSE(cluster.partition("t", 1).tier);
  ASSERT_EQ(alter({{"remote.storage.enable", "true"}}), "");
  EXPECT_EQ(cluster.partition("t", 1).leader_epoch, LeaderEpoch{2});
  EXPECT_FALSE(send(late));
  const std::string folder =
      metadata::tier_folder(owner(), cluster.id("t").topic, tier().generation);
  const auto deleted = cluster.image().tiered_store().deleted;
  ASSERT_EQ(deleted.size(), 1);
  EXPECT_FALSE(deleted.contains(folder));

  proto::CreatePartitionsRequest grow;
  grow.add_topics()->set_name("t");
  grow.mutable_topics(0)->set_count(3);
  cluster.commit(decide_create_partitions(cluster.image(), grow, cluster.random(), {}).decision);
  EXPECT_EQ(cluster.partition("t", 2).tier->generation, tier().generation);

  proto::DeleteTopicsRequest remove;
  remove.add_topics()->set_name("t");
  cluster.commit(decide_delete_topics(cluster.image(), remove, {}).decision);
  proto::ChangeTiers emptied;
  emptied.add_emptied(folder);
  EXPECT_TRUE(send(emptied));
  EXPECT_EQ(cluster.image().tiered_store().deleted, deleted);
}

TEST_F(TiersTest, S46_ARestoredTopicLeadsInAnEpochAboveItsRecords) {
  proto::RestoreTopicsRequest request;
  proto::RestoreTopicsRequest::Topic& asked = *request.add_topics();
  proto::NewTopic& topic = *asked.mutable_topic();
  topic.set_name("r");
  topic.set_partitions(-1);
  topic.set_replication_factor(-1);
  topic.add_assignments()->add_brokers(1);
  topic.add_configs()->set_key("remote.storage.enable");
  topic.mutable_configs(0)->set_value("true");
  const auto restore = [&](const std::string& folder) {
    asked.set_folder(folder);
    const auto decided = decide_restore_topics(cluster.image(), request, cluster.random(), {});
    if (!decided.failure.failed()) cluster.commit(decided.decision);
    return !decided.failure.failed();
  };
  const Uuid id = cluster.id("t").topic;
  const std::string folder = metadata::tier_folder(Uuid::make(cluster.random()).text(), id, 3);
  EXPECT_FALSE(restore(metadata::tier_folder(owner(), id, 0)));
  for (const std::string& bad : {std::string(), folder + "../", folder.substr(1), folder + "0/"}) {
    EXPECT_FALSE(restore(bad)) << bad;
  }
  ASSERT_TRUE(restore(folder));
  EXPECT_EQ(tier("r").import_from, folder + "0/");
  proto::ChangeTiers imported = upload(50, "r");
  imported.mutable_partitions(0)->set_imported_epoch(40);
  EXPECT_TRUE(send(imported));
  EXPECT_FALSE(tier("r").awaits_import());
  EXPECT_EQ(cluster.partition("r").leader_epoch, LeaderEpoch{41});
}

}  // namespace
}  // namespace barnabas::controller
