// barnabas tier status, verify and restore, on a store in a temporary directory.

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "broker/tier/objects/manifest.h"
#include "broker/tier/objects/names.h"
#include "broker/tier/open/opened_store.h"
#include "cli/commands/doctor/doctor_readiness.h"
#include "cli/commands/testing/verb_test.h"
#include "cli/commands/tier/store_access.h"
#include "kafka/records/builder.h"
#include "metadata/tiered_store.h"

namespace barnabas::cli {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class TierVerbTest : public VerbTest {
 protected:
  TierVerbTest() {
    std::filesystem::remove_all(directory);
    std::filesystem::create_directories(directory);
    broker::TierSettings settings;
    settings.url = "file://" + directory;
    opened = tier::OpenedStore::open(settings, system_clock(), *random).value();
    store.emplace(opened->objects(), system_clock());
    given(Kind::kDescribeTopics, "describe_topics {}");
    given(Kind::kDescribeCluster, "describe_cluster {}");
    given(Kind::kDescribeConfigs, "describe_configs { resources {} resources {} }");
    given(Kind::kRestoreTopics, "restore_topics { topics {} }");
  }

  std::string new_owner() {
    const Uuid owner = Uuid::make(*random);
    EXPECT_TRUE(store->claim(owner).ok());
    return owner.text();
  }

  // Partition 0 of two: offsets 0 to 29, in three objects of ten blocks.
  tier::Manifest upload(const std::string& owner, const std::string& name, int64_t written_ms) {
    const Uuid id = Uuid::make(*random);
    const std::string folder = metadata::tier_folder(owner, id, 0) + "0/";
    tier::Manifest manifest;
    manifest.set_key(folder + tier::ObjectName().text(0, tier::kManifestSuffix));
    manifest.set_topic(name);
    manifest.set_topic_id(id.bytes());
    manifest.set_partitions(2);
    manifest.set_replication_factor(3);
    manifest.set_written_ms(written_ms);
    for (const auto& [key, value] : {std::pair("leader.replication.throttled.replicas", "0:1"),
                                     std::pair("retention.bytes", "1")}) {
      tier::Manifest::Config& config = *manifest.add_configs();
      config.set_key(key);
      config.set_value(value);
    }
    for (int64_t first = 0; first < 30; first += 10) {
      tier::ObjectBuilder builder(/*block_bytes=*/1, /*expected_bytes=*/0);
      for (int64_t offset = first; offset < first + 10; ++offset) {
        kafka::BatchBuilder batch({.base_offset = Offset{offset}, .leader_epoch = LeaderEpoch{0}});
        batch.append(1000, "k", "v");
        const std::string bytes = batch.finish();
        EXPECT_TRUE(builder.add(kafka::BatchStream(bytes).next().value()).ok());
      }
      const tier::ObjectBuilder::Built object = std::move(builder).finish({}, "");
      const std::string key =
          folder + tier::ObjectName{.offset = Offset{first}}.text(0, tier::kRecordsSuffix);
      EXPECT_TRUE(store->put(key, object.bytes).ok());
      tier::append(manifest, key, object, WallTime());
    }
    EXPECT_TRUE(store->put(manifest.key(), tier::encode(manifest)).ok());
    return manifest;
  }

  // The next version of `manifest` in `folder`, which lists the same objects.
  tier::Manifest put_next(tier::Manifest manifest, const std::string& folder) {
    const tier::ObjectName name{.version = 1, .offset = tier::end_of(manifest)};
    manifest.set_key(folder + name.text(0, tier::kManifestSuffix));
    manifest.set_topic_id(metadata::tier_name_of(folder).value().topic.bytes());
    EXPECT_TRUE(store->put(manifest.key(), tier::encode(manifest)).ok());
    return manifest;
  }
  std::string new_folder() {
    return metadata::tier_folder(new_owner(), Uuid::make(*random), 0) + "0/";
  }

  // Makes the controller describe this manifest as committed.
  proto::TierView& commit(const tier::Manifest& manifest) {
    given(Kind::kDescribeTopics, R"(describe_topics { topics { name: "t" partitions { leader: 1 }
        configs { key: "remote.storage.enable" value: "true" } } })");
    proto::TopicView& topic =
        *answers[Kind::kDescribeTopics].mutable_describe_topics()->mutable_topics(0);
    topic.set_id(manifest.topic_id());
    answers[Kind::kDescribeCluster].mutable_describe_cluster()->set_tier_owner(
        manifest.key().substr(0, manifest.key().find('/')));
    const metadata::TierState state = tier::state_of(manifest, tier::encode(manifest).size());
    proto::TierView& view = *topic.mutable_partitions(0)->mutable_tier();
    view.set_start(state.start.value());
    view.set_end(state.end.value());
    view.set_bytes(state.bytes);
    view.set_manifest(state.manifest);
    view.set_manifest_bytes(state.manifest_bytes);
    view.set_foreign_end(state.foreign_end.value());
    return view;
  }

  std::string path_of(const tier::Manifest& manifest, int object) const {
    return absl::StrCat(directory, "/", tier::key_of(manifest, manifest.objects(object)));
  }

  int run_on_store(std::vector<std::string> words) {
    out.str("");
    err.str("");
    words.insert(words.begin(), "tier");
    words.insert(words.end(), {"--url", "file://" + directory});
    return run(words);
  }

  const std::string directory = testing::TempDir() + "tier_verbs";
  const std::unique_ptr<Random> random = seeded_random(1);
  std::unique_ptr<tier::OpenedStore> opened;
  std::optional<tier::Store> store;
};

TEST_F(TierVerbTest, StatusShowsBothTiersAndFailsOnACondition) {
  commit(upload(new_owner(), "t", 1));
  brokers.logs[{"t", 0}] = {.end = 42, .times = {}, .local_start = 20};
  EXPECT_EQ(run({"tier", "status", "--format", "json"}), 0);
  EXPECT_THAT(out.str(), HasSubstr(R"("local_records":22,"not_uploaded":12)"));

  brokers.result = Problem{ExitCode::kUnreachable, "connect", "refused", "", ""};
  given(Kind::kDescribeCluster, R"(describe_cluster { brokers { id: 2
      conditions { name: "tiered_store_failing" detail: "503" } } })");
  EXPECT_EQ(run({"tier", "status", "--topic", "t"}), 1);
  EXPECT_THAT(out.str(), HasSubstr("broker 2: tiered_store_failing: 503"));
  EXPECT_THAT(err.str(), HasSubstr("local offsets are not shown: refused"));
}

TEST_F(TierVerbTest, DoctorNamesATieredTopicThatFreesNoDisk) {
  given(Kind::kDescribeTopics, R"(describe_topics {
      topics { name: "plain" }
      topics { name: "keeps" configs { key: "remote.storage.enable" value: "true" } }
      topics { name: "frees" configs { key: "remote.storage.enable" value: "true" }
                             configs { key: "local.retention.bytes" value: "1000" } } })");
  EXPECT_THAT(advise_local_retention(client).value().met, testing::StartsWith("topic keeps: "));
}

TEST_F(TierVerbTest, DoctorSaysWhenAclsHideTopicsFromIt) {
  given(Kind::kDescribeTopics,
        R"(describe_topics { topics { name: "seen" replication_factor: 2 } })");
  proto::DescribeClusterAnswer cluster;
  cluster.add_brokers();
  cluster.add_brokers();
  cluster.set_topics(1);
  EXPECT_TRUE(advise_readiness(client, cluster).empty());
  cluster.set_topics(3);
  EXPECT_EQ(advise_readiness(client, cluster).at(0).met, "only 1 of 3 topics were checked");
}

TEST_F(TierVerbTest, DoctorSaysWhenAclsHideSettingsAndBlamesNoTopicForThem) {
  given(Kind::kDescribeTopics, R"(describe_topics { topics { name: "t" replication_factor: 3 } })");
  proto::DescribeClusterAnswer cluster;
  for (int broker = 0; broker < 3; ++broker) cluster.add_brokers();
  cluster.set_topics(1);
  EXPECT_EQ(advise_readiness(client, cluster).at(0).met, "topic t: min.insync.replicas is 1");
  given(Kind::kDescribeConfigs,
        R"(describe_configs { resources { name: "t" error { code: 29 } } })");
  const std::vector<Advice> advice = advise_readiness(client, cluster);
  ASSERT_EQ(advice.size(), 1U);
  EXPECT_EQ(advice[0].met, "the topics' settings were not all checked");
}

TEST_F(TierVerbTest, VerifyNamesTheOffsetsOfMissingAndDamagedObjects) {
  const tier::Manifest manifest = upload(new_owner(), "t", 1);
  commit(manifest);
  EXPECT_EQ(run_on_store({"verify", "--full"}), 0) << out.str() << err.str();
  EXPECT_THAT(out.str(), HasSubstr(" 0 B unreferenced"));

  std::fstream(path_of(manifest, 2), std::ios::in | std::ios::out).put('x');
  EXPECT_EQ(run_on_store({"verify"}), 0);
  std::filesystem::remove(path_of(manifest, 0));
  EXPECT_EQ(run_on_store({"verify", "--full"}), 1);
  EXPECT_THAT(out.str(), testing::ContainsRegex("0 to 9 +missing"));
  EXPECT_THAT(out.str(), testing::ContainsRegex("20 to 20 +wrong checksum in 1 of 10 blocks"));
}

TEST_F(TierVerbTest, VerifyReportsNothingThatTheClusterHasDeletedMeanwhile) {
  const tier::Manifest first = upload(new_owner(), "t", 1);
  tier::Manifest next = first;
  tier::trim(next, Offset{10});
  next.set_key(tier::folder_of(first.key()) +
               tier::ObjectName{.version = 1}.text(0, tier::kManifestSuffix));
  ASSERT_TRUE(store->put(next.key(), tier::encode(next)).ok());
  on = [&](const proto::AdminRequest&) {
    commit(asked[Kind::kDescribeTopics] == 1 ? first : next);
  };
  for (const std::string& deleted : {path_of(first, 0), directory + "/" + first.key()}) {
    asked.clear();
    std::filesystem::remove(deleted);
    EXPECT_EQ(run_on_store({"verify"}), 0) << out.str();
  }
}

TEST_F(TierVerbTest, VerifyReportsNoObjectThatTheClusterHasRebuiltMeanwhile) {
  const tier::Manifest first = upload(new_owner(), "t", 1);
  tier::Manifest next = first;
  next.mutable_objects(1)->set_name(tier::ObjectName{.version = 1}.text(0, tier::kRecordsSuffix));
  next.set_key(tier::folder_of(first.key()) +
               tier::ObjectName{.version = 1}.text(0, tier::kManifestSuffix));
  std::filesystem::rename(path_of(first, 1), path_of(next, 1));
  ASSERT_TRUE(store->put(next.key(), tier::encode(next)).ok());
  on = [&](const proto::AdminRequest&) {
    commit(asked[Kind::kDescribeTopics] == 1 ? first : next);
  };
  EXPECT_EQ(run_on_store({"verify"}), 0) << out.str();
}

TEST_F(TierVerbTest, ClaimWritesTheMarkerOfTheCommittedManifests) {
  const std::string owner = new_owner();
  commit(upload(owner, "t", 1));
  EXPECT_EQ(run_on_store({"claim", "--format", "json"}), 0) << err.str();
  EXPECT_THAT(out.str(), HasSubstr(R"("claimed":false)"));
  std::filesystem::remove_all(directory);
  std::filesystem::create_directories(directory);
  EXPECT_NE(run_on_store({"claim"}), 0);
  EXPECT_TRUE(std::filesystem::is_empty(directory));
  EXPECT_EQ(run_on_store({"claim", "--yes"}), 0) << err.str();
  EXPECT_TRUE(store->check(Uuid::parse(owner).value()).ok());
}

TEST_F(TierVerbTest, ClaimAndRestoreKnowTheOwnerWithoutALiveTopic) {
  const std::string own = new_owner();
  const std::string other = new_owner();
  upload(own, "t", 2000);  // in the trash
  upload(other, "t", 1000);
  answers[Kind::kDescribeCluster].mutable_describe_cluster()->set_tier_owner(own);
  EXPECT_EQ(run_on_store({"restore", "--dry-run"}), 0) << err.str();
  EXPECT_THAT(last.restore_topics().topics(0).folder(), testing::StartsWith(other));

  std::filesystem::remove(absl::StrCat(directory, "/owners/", own, ".id"));
  EXPECT_EQ(run_on_store({"claim", "--yes"}), 0) << err.str();
  EXPECT_TRUE(store->check(Uuid::parse(own).value()).ok());
}

TEST_F(TierVerbTest, RestoreTakesACutObject) {
  tier::Manifest repaired = upload(new_owner(), "t", 1);
  repaired.mutable_objects(0)->set_cut(true);
  put_next(repaired, tier::folder_of(repaired.key()));
  given(Kind::kDescribeCluster, R"(describe_cluster {
      features { key: "metadata.version" value: 10 } })");
  EXPECT_EQ(run_on_store({"restore", "--dry-run"}), 0) << err.str();
}

TEST_F(TierVerbTest, VerifyDoesNotTakeAnEmptyMountPointForDamage) {
  commit(upload(new_owner(), "t", 1));
  std::filesystem::remove_all(directory);
  std::filesystem::create_directories(directory);
  EXPECT_EQ(run_on_store({"verify"}), code(ExitCode::kPartial));
  EXPECT_THAT(out.str(), HasSubstr("0 problems, 1 partition not checked"));
}

TEST_F(TierVerbTest, RestorePlansTheNewestFolderAndSaysWhatIsMissing) {
  const std::string owner = new_owner();
  upload(owner, "t", 1000);
  const tier::Manifest newest = upload(owner, "t", 2000);
  std::filesystem::remove(path_of(newest, 1));
  EXPECT_EQ(run_on_store({"restore", "--dry-run", "--prefix", "old-", "-r", "1"}), 0) << err.str();
  for (const char* said : {"the most recently written folder", "partition 1 will start empty",
                           "offsets 10 to 19 of partition 0", "retention.bytes=1 deletes"}) {
    EXPECT_THAT(out.str(), HasSubstr(said));
  }
  EXPECT_TRUE(last.restore_topics().validate_only());
  const auto& asked_for = last.restore_topics().topics(0);
  EXPECT_EQ(asked_for.folder() + "0/", tier::folder_of(newest.key()));
  EXPECT_EQ(asked_for.topic().name(), "old-t");
  EXPECT_EQ(asked_for.topic().partitions(), 2);
  EXPECT_EQ(asked_for.topic().replication_factor(), 1);
  EXPECT_THAT(asked_for.DebugString(), Not(HasSubstr("throttled")));
}

TEST_F(TierVerbTest, RestoreNeedsAnOwnerIfSeveralHaveTheTopicAndEscapesItsName) {
  const std::string one = new_owner();
  const std::string other = new_owner();
  upload(one, "t\x1b[2J\n", 1000);
  upload(other, "t\x1b[2J\n", 2000);
  EXPECT_EQ(run_on_store({"restore"}), code(ExitCode::kUsage));
  EXPECT_THAT(err.str(), testing::AllOf(HasSubstr(one), HasSubstr(other), HasSubstr("[2J\\n")));
  EXPECT_EQ(asked[Kind::kRestoreTopics], 0);
  EXPECT_EQ(run_on_store({"restore", "--dry-run", "--owner", one}), 0);
  EXPECT_THAT(out.str(), Not(HasSubstr("\x1b")));
}

TEST_F(TierVerbTest, ASecondRestoreOnlyWaitsAndRefusesAnUnrelatedTopic) {
  const tier::Manifest source = upload(new_owner(), "t", 1);
  const tier::Manifest unrelated = upload(new_owner(), "t", 2);
  tier::Manifest imported = source;
  imported.set_topic_id(unrelated.topic_id());
  imported.set_key(tier::folder_of(unrelated.key()) +
                   tier::ObjectName{.version = 1}.text(0, tier::kManifestSuffix));
  ASSERT_TRUE(store->put(imported.key(), tier::encode(imported)).ok());

  proto::TierView& waiting = commit(imported);
  waiting.Clear();
  waiting.set_import_from(tier::folder_of(source.key()));
  EXPECT_EQ(run_on_store({"restore"}), code(ExitCode::kTimedOut));
  commit(imported);
  EXPECT_EQ(run_on_store({"restore"}), 0) << err.str();
  EXPECT_THAT(out.str(), HasSubstr("already restored"));
  commit(unrelated);
  EXPECT_EQ(run_on_store({"restore"}), code(ExitCode::kExists));
  EXPECT_EQ(asked[Kind::kRestoreTopics], 0);
}

TEST_F(TierVerbTest, ASecondRestoreSaysHowManyRecordsTheTopicLacks) {
  tier::Manifest rehearsed = upload(new_owner(), "t", 1);
  rehearsed.mutable_objects()->DeleteSubrange(1, 2);
  commit(put_next(rehearsed, new_folder()));
  EXPECT_EQ(run_on_store({"restore"}), code(ExitCode::kExists));
  EXPECT_THAT(err.str(), HasSubstr("lacks 20 records of partition 0"));
  EXPECT_THAT(out.str(), Not(HasSubstr("already restored")));
}

TEST_F(TierVerbTest, RestoreNeedsNoMarkerAndNamesTheOffsetsOfANewerDamagedManifest) {
  const tier::Manifest sound = upload(new_owner(), "t", 1);
  const tier::ObjectName newer{.version = 1, .offset = Offset{50}};
  ASSERT_TRUE(
      store->put(tier::folder_of(sound.key()) + newer.text(0, tier::kManifestSuffix), "x").ok());
  std::filesystem::remove_all(directory + "/owners");
  EXPECT_EQ(run_on_store({"restore", "--dry-run"}), 0) << err.str();
  EXPECT_THAT(out.str(), HasSubstr("offsets 30 to 49 of partition 0 are left out"));
}

TEST_F(TierVerbTest, RestoreAndFoldersNameAFolderWithoutAManifest) {
  const std::string owner = new_owner();
  upload(owner, "t", 1);
  const std::string key = upload(owner, "solo", 1).key();
  const std::string folder = key.substr(0, key.rfind("/0/") + 1);
  std::filesystem::remove(directory + "/" + key);
  EXPECT_EQ(run_on_store({"restore", "--dry-run"}), 0) << err.str();
  EXPECT_THAT(err.str(), HasSubstr("may be incomplete: it skips " + folder));
  EXPECT_EQ(run_on_store({"restore", "--topic", "solo"}), code(ExitCode::kNotFound));
  EXPECT_THAT(err.str(), HasSubstr(folder));
  EXPECT_EQ(run_on_store({"folders"}), code(ExitCode::kPartial));
  EXPECT_THAT(out.str(), HasSubstr(folder + "  (no manifest)"));
}

TEST_F(TierVerbTest, RestorePlansTheRecordsOfAPartitionWithoutAManifest) {
  const std::string key = upload(new_owner(), "t", 1).key();
  const std::string folder = directory + "/" + key.substr(0, key.rfind("/0/") + 1);
  std::filesystem::copy(folder + "0", folder + "1");
  std::filesystem::remove(folder + "1" + key.substr(key.rfind('/')));
  EXPECT_EQ(run_on_store({"restore", "--dry-run"}), 0) << err.str();
  EXPECT_THAT(out.str(), HasSubstr("partition 1 will be rebuilt"));
  EXPECT_THAT(out.str(), testing::AllOf(HasSubstr(" 60 "), Not(HasSubstr("start empty"))));
}

TEST_F(TierVerbTest, FoldersTellsImportedOnesFromThoseOfOtherOwners) {
  given(Kind::kDescribeCluster, R"(describe_cluster { cluster_id: "here" })");
  tier::Manifest imported = upload(new_owner(), "t", 1);
  upload(new_owner(), "original", 1);
  tier::Manifest earlier = upload(new_owner(), "earlier", 1);
  earlier.set_cluster_id("here");
  put_next(earlier, tier::folder_of(earlier.key()));
  imported.set_topic("copy");
  commit(put_next(imported, new_folder()));
  EXPECT_EQ(run_on_store({"folders"}), 0) << err.str();
  for (const char* row : {" t +imported", " original +other cluster", " earlier +earlier owner",
                          " copy +this cluster"}) {
    EXPECT_THAT(out.str(), testing::ContainsRegex(row));
  }
}

TEST(StoreRetries, RepeatOnlyPassingErrorsAndNotForEver) {
  Milliseconds now{0};
  const Patience patience{[&] { return now; }, [&](Milliseconds time) { now += time; }};
  const std::unique_ptr<Random> random = seeded_random(1);
  const auto calls_with = [&](const absl::Status& error, int failures) {
    int calls = 0;
    const absl::Status status = store_retries(
        patience, *random)([&] { return ++calls > failures ? absl::OkStatus() : error; });
    EXPECT_EQ(status.ok(), calls > failures);
    return calls;
  };
  EXPECT_EQ(calls_with(absl::PermissionDeniedError("403"), 3), 1);
  EXPECT_EQ(now, Milliseconds(0));
  EXPECT_EQ(calls_with(absl::UnavailableError("503"), 3), 4);
  EXPECT_GE(now, Milliseconds(350));
  EXPECT_EQ(calls_with(absl::UnavailableError("503"), 100), 8);
}

}  // namespace
}  // namespace barnabas::cli
