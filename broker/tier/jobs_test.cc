#include <gmock/gmock.h>

#include "broker/tier/closing_markers.h"
#include "broker/tier/import_source.h"
#include "broker/tier/objects/names.h"
#include "broker/tier/testing/tiered_nodes.h"

namespace barnabas::tier {
namespace {

using kafka::ErrorCode;
using TierJobs = TieredNodes;

TEST_F(TierJobs, S41_LocalRetentionWaitsForTheCommit) {
  produce_records(20);
  const absl::StatusOr<Written> written = write_objects(a);
  ASSERT_TRUE(written.ok());
  run();
  EXPECT_EQ(a.partition->view().local_start, Offset{0});
  commit_manifest(*written);
  EXPECT_EQ(a.partition->view().local_start, Offset{20});
}

TEST_F(TierJobs, UploadsWaitForTheCopyLagButNotBeyondLocalRetention) {
  produce_records(40);
  const auto due_with = [&](int64_t lag_ms, int64_t lag_bytes, int64_t local_bytes) {
    topic.copy_lag_ms = lag_ms;
    topic.copy_lag_bytes = lag_bytes;
    topic.local_retention_bytes = local_bytes;
    configure(topic);
    a.partition->check_retention();
    return TierSource(a.partition).work().upload_end;
  };
  constexpr int64_t kCentury = int64_t{100} * 365 * 86'400'000;
  const Offset closed = due_with(0, -1, -1);
  EXPECT_GT(closed, Offset{20});
  EXPECT_EQ(due_with(kCentury, -1, -1), Offset{0});
  EXPECT_EQ(TierSource(a.partition).work().backlog_bytes, 0);
  const Offset by_size = due_with(kCentury, 1200, -1);
  EXPECT_GT(by_size, Offset{0});
  EXPECT_LT(by_size, closed);
  EXPECT_EQ(due_with(kCentury, -1, 1200), by_size);
  EXPECT_EQ(due_with(kCentury, 1'000'000, 1200), by_size);
  EXPECT_EQ(due_with(kCentury, 0, -1), closed);
}

TEST_F(TierJobs, S39_OnlyCommittedRecordsAreDue) {
  image.in_sync = {partition::kSelf, partition::kOther};
  commit();
  produce_records(20);
  a.partition->check_retention();
  EXPECT_EQ(TierSource(a.partition).work().upload_end, Offset{0});
  EXPECT_GT(TierSource(a.partition).work().backlog_bytes, 0);
}

TEST_F(TierJobs, S40_AnUploadFailsWithItsStoreOrItsLeadership) {
  produce_records(20);
  bucket.failure = absl::UnavailableError("down");
  EXPECT_FALSE(write_objects(a).ok());
  bucket.failure = absl::OkStatus();
  const NextManifest next = next_manifest();
  lead(partition::kSelf);
  EXPECT_TRUE(absl::IsAborted(
      upload(store, limits, TierSource(a.partition), *manifest, next, Offset{20}).status()));
  EXPECT_EQ(bucket.objects.size(), 1) << "only the owner's marker";
}

TEST_F(TierJobs, S41_DeleteRecordsWaitsForTheCommittedStart) {
  produce_records(20);
  tier_all(a);
  std::optional<partition::DeleteRecordsResult> answer;
  a.partition->delete_records(Offset{7}, a.loop.now() + std::chrono::seconds(9), a.loop,
                              [&](partition::DeleteRecordsResult late) { answer = late; });
  run();
  EXPECT_FALSE(answer.has_value());
  commit_start(TierSource(a.partition).work().start);
  ASSERT_TRUE(answer.has_value());
  EXPECT_EQ(answer->low_watermark, Offset{7});
  EXPECT_EQ(consume_all(a, 7).values(), "7890123456789");
}

TEST_F(TierJobs, TotalRetentionCountsBothTiersAndNeedsNoStoreForAWholeTier) {
  produce_records(30);
  tier_all(a);
  consume_all(a);
  topic.retention_bytes =
      image.tier->bytes - static_cast<int64_t>(manifest->objects(0).record_bytes());
  configure(topic);
  a.partition->check_retention();
  EXPECT_EQ(TierSource(a.partition).work().start.value(), manifest->objects(0).end());

  loader.forget({});
  bucket.failure = absl::UnavailableError("down");
  topic.retention_ms = 1;
  configure(topic);
  a.partition->check_retention();
  EXPECT_EQ(TierSource(a.partition).work().start, Offset{30});
}

TEST_F(TierJobs, S42_ANewReplicaRecognisesARetryOfATieredBatch) {
  const partition::Batch first{.producer = 7, .sequence = 0};
  ASSERT_EQ(a.produce(first, 1)->base_offset, Offset{0});
  produce_records(15);
  tier_all(a);
  ASSERT_EQ(a.produce({.producer = 7, .sequence = 1}, 1)->base_offset, Offset{16});
  replicate(a, b);
  EXPECT_EQ(b.partition->view().log_end, Offset{16}) << "it must wait for the producers";
  restart(b, /*clean=*/true, *random);
  lead(partition::kSelf);
  ASSERT_EQ(TierSource(b.partition).work().lacks_producers_below, Offset{16});
  ASSERT_TRUE(inherit_producers(store, *image.tier, TierSource(b.partition), Offset{16}).ok());
  replicate(a, b);
  restart(b, /*clean=*/false, *random);
  image.in_sync = {partition::kOther};
  lead(partition::kOther);
  run();
  EXPECT_EQ(b.produce(first, 1)->base_offset, Offset{0});
  EXPECT_EQ(b.partition->view().log_end, Offset{17});
}

TEST_F(TierJobs, AFollowerThatStartsAgainReportsDespiteALateResponse) {
  struct Listener : replication::FollowerListener {
    void flushed(const std::shared_ptr<replication::Follower>&) override { ++calls; }
    int calls = 0;
  };
  produce_records(3);
  copy(a, b);
  run();
  const partition::DurableReport late = b.partition->report_due(partition::kSelf).value();
  produce_records(10);
  tier_all(a);
  copy(a, b);
  ASSERT_EQ(b.partition->view().local_start, Offset{13});
  b.partition->report_answered(partition::kSelf, late,
                               {ErrorCode::kNone, Offset{3}, image.leader_epoch});
  run();
  ASSERT_TRUE(inherit_producers(store, *image.tier, TierSource(b.partition), Offset{13}).ok());
  run();
  const auto listener = std::make_shared<Listener>();
  b.partition->set_flush_listener(listener);
  copy(a, b);
  EXPECT_GT(listener->calls, 0);
  EXPECT_EQ(b.partition->report_due(partition::kSelf).value().durable_end, Offset{13});
}

TEST_F(TierJobs, WithCopiesDisabledTheTierStaysAndNothingElseLeavesTheDisk) {
  produce_records(10);
  tier_all(a);
  topic.copy_disabled = true;
  configure(topic);
  produce_records(10);
  a.partition->check_retention();
  EXPECT_EQ(TierSource(a.partition).work().upload_end, kNoOffset);
  EXPECT_EQ(consume_all(a).records.size(), 20);
  EXPECT_EQ(a.partition->view().local_start, Offset{10});
}

TEST_F(TierJobs, S44_AnEmptyLeaderContinuesAfterTheTier) {
  produce_records(12);
  tier_all(a);
  image.in_sync = {partition::kOther};
  image.lineage = image.lineage.next();
  lead(partition::kOther);
  EXPECT_EQ(b.produce({}, 1)->error, ErrorCode::kKafkaStorageError);
  ASSERT_TRUE(inherit_producers(store, *image.tier, TierSource(b.partition), Offset{12}).ok());
  EXPECT_EQ(b.produce({.value = "n"}, 1)->base_offset, Offset{12});
  run();
  EXPECT_EQ(consume_all(b).values(), "012345678901n");
}

TEST_F(TierJobs, S43_ASweepKeepsWhatMayStillCommit) {
  produce_records(10);
  const absl::StatusOr<Written> lost = write_objects(a);
  tier_all(a);
  produce_records(10);
  const absl::StatusOr<Written> pending = write_objects(a);
  const std::string last = key_of(*pending->manifest, *pending->manifest->objects().rbegin());
  ASSERT_TRUE(sweep(store, folder, *manifest, image.tier->version, image.leader_epoch).ok());
  EXPECT_FALSE(bucket.objects.contains(lost->manifest->key()));
  EXPECT_FALSE(bucket.objects.contains(key_of(*lost->manifest, lost->manifest->objects(0))));
  EXPECT_TRUE(bucket.objects.contains(last) && bucket.objects.contains(pending->manifest->key()));

  ASSERT_TRUE(sweep(store, folder, *manifest, image.tier->version, image.leader_epoch.next()).ok());
  EXPECT_EQ(std::ssize(bucket.objects), manifest->objects_size() + 2);
  EXPECT_EQ(consume_all(a).records.size(), 20);
}

TEST_F(TierJobs, S46_ARestoreKeepsOffsetsAndTakesNoProducerIds) {
  ASSERT_EQ(a.produce({.producer = 0, .sequence = 0, .value = "0"}, 1)->error, ErrorCode::kNone);
  produce_records(11);
  tier_all(a);
  produce_records(8);
  const absl::StatusOr<Written> torn = write_objects(a);
  bucket.objects.erase(key_of(*torn->manifest, *torn->manifest->objects().rbegin()));
  const std::map<std::string, std::string> original = bucket.objects;

  const std::string from = folder;
  claim();
  image.tier = metadata::Tier(TierState{.import_from = from});
  image.in_sync = {partition::kOther};
  lead(partition::kOther);
  EXPECT_EQ(b.produce({}, 1)->error, ErrorCode::kNotLeaderOrFollower);
  const absl::StatusOr<Written> imported = import(store, from, next_manifest());
  ASSERT_TRUE(imported.ok());
  image.leader_epoch = image.leader_epoch.next();
  commit_manifest(*imported);
  EXPECT_EQ(image.tier->foreign_end, Offset{12});
  ASSERT_TRUE(inherit_producers(store, *image.tier, TierSource(b.partition), Offset{12}).ok());
  EXPECT_EQ(b.produce({.producer = 0, .sequence = 0, .value = "n"}, 1)->base_offset, Offset{12});
  run();
  tier_all(b);
  EXPECT_EQ(consume_all(b).values(), "012345678901n");

  commit_start(Offset{13});
  tier_all(b);
  ASSERT_TRUE(sweep(store, folder, *manifest, image.tier->version, image.leader_epoch).ok());
  EXPECT_TRUE(std::ranges::includes(bucket.objects, original));
}

TEST_F(TierJobs, S46_ARestoreEndsTheTransactionsWhoseMarkersWereNotUploaded) {
  ASSERT_EQ(write(a, {1, 0, 0, "x"}), ErrorCode::kNone);
  ASSERT_EQ(write(a, {2, 3, 0, "c"}), ErrorCode::kNone);
  ASSERT_EQ(a.produce({.producer = 3, .sequence = 0, .value = "i"}, 1)->error, ErrorCode::kNone);
  ASSERT_EQ(mark(a, marker_of(1, 0, /*commit=*/false)), ErrorCode::kNone);
  ASSERT_EQ(mark(a, marker_of(2, 3, /*commit=*/true)), ErrorCode::kNone);
  run();
  ASSERT_TRUE(
      upload(store, limits, TierSource(a.partition), *manifest, next_manifest(), Offset{3}).ok());

  const absl::StatusOr<std::optional<FoundManifest>> cut =
      find_import(store, folder, "", Offset{0});
  EXPECT_TRUE(may_end_in_transaction(store, cut.value().value().manifest).value());

  // A restore of the restored topic adds none.
  for (int restores = 0; restores < 2; ++restores) {
    const std::string from = folder;
    claim();
    const absl::StatusOr<Written> imported = import(store, from, next_manifest());
    ASSERT_TRUE(imported.ok()) << imported.status();
    const Manifest& restored = *imported->manifest;
    ASSERT_EQ(restored.objects_size(), 2);
    EXPECT_EQ(end_of(restored), Offset{5});
    EXPECT_TRUE(restored.objects(1).foreign_producers());
    const std::string key = key_of(restored, restored.objects(1));
    const std::string block =
        read_block(store, key, read_footer(store, key, restored.objects(1)).value(), 0).value();
    std::vector<kafka::TransactionMarker> markers;
    for (kafka::BatchStream batches(block); const auto batch = batches.next();) {
      markers.push_back(kafka::read_marker(*batch).value());
    }
    EXPECT_EQ(markers, (std::vector{marker_of(1, 0, false).marker, marker_of(2, 3, true).marker}));
  }
}

TEST_F(TierJobs, S46_ASecondRecoveryFindsTheUploadsOfTheFirst) {
  produce_records(10);
  tier_all(a);
  const std::string first = folder;
  const auto recover = [&] {
    claim(/*same_topic=*/true);
    const absl::StatusOr<Written> imported =
        import(store, first, next_manifest(), a.partition->view().local_start);
    ASSERT_TRUE(imported.ok()) << imported.status();
    image.leader_epoch = image.leader_epoch.next();
    commit_manifest(*imported);
  };
  recover();
  produce_records(10);
  tier_all(a);
  recover();
  EXPECT_EQ(consume_all(a).values(), "01234567890123456789");
  EXPECT_TRUE(loader.damage().empty());

  std::erase_if(bucket.objects, [&](const auto& object) {
    return !object.first.starts_with(first) && !object.first.starts_with("owners/");
  });
  recover();
  const Consumed consumed = consume_all(a);
  EXPECT_EQ(consumed.values(), "0123456789");
  EXPECT_EQ(consumed.error, ErrorCode::kCorruptMessage);
  EXPECT_EQ(manifest->lost_end(), 20);
}

TEST_F(TierJobs, S46_ARecoveryFindsALaterGenerationWithoutTheOwnersMarker) {
  const std::string in_backup = folder;
  folder =
      metadata::tier_folder(folder.substr(0, folder.find('/')), {topic_id, PartitionIndex{0}}, 7);
  produce_records(10);
  tier_all(a);
  std::erase_if(bucket.objects, [](const auto& object) { return object.first.ends_with(".id"); });
  claim(/*same_topic=*/true);
  EXPECT_THAT(import(store, in_backup, next_manifest()).status().ToString(),
              testing::HasSubstr("cannot import " + in_backup));
  store.excuse_markers_except(folder.substr(0, folder.find('/')));
  // A leader that has lost its disk starts at 0.
  for (const Offset local_start : {Offset{10}, Offset{0}}) {
    const absl::StatusOr<Written> imported = import(store, in_backup, next_manifest(), local_start);
    ASSERT_TRUE(imported.ok()) << imported.status();
    EXPECT_EQ(end_of(*imported->manifest), Offset{10});
    EXPECT_EQ(imported->manifest->lost_end(), 0);
  }
}

TEST_F(TierJobs, S46_OnlyTheFoldersOfAnotherOwnerStandInForItsMarker) {
  produce_records(10);
  tier_all(a);
  std::erase_if(bucket.objects, [](const auto& object) { return object.first.ends_with(".id"); });
  const auto read_absent = [&] { return store.get(folder + "absent.log", 0, 1).status().code(); };
  store.excuse_markers_except(folder.substr(0, folder.find('/')));
  EXPECT_EQ(read_absent(), absl::StatusCode::kFailedPrecondition);
  store.excuse_markers_except("");
  EXPECT_EQ(read_absent(), absl::StatusCode::kDataLoss);
  EXPECT_EQ(store.owners().value().size(), 1);
  bucket.objects.clear();
  EXPECT_EQ(read_absent(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(TierJobs, S46_ARecoveryThatFindsNoObjectsDoesNotTakeThemForTrimmed) {
  produce_records(10);
  tier_all(a);
  const std::string from = folder;
  std::erase_if(bucket.objects, [&](const auto& object) { return object.first.starts_with(from); });
  claim(/*same_topic=*/true);
  const absl::StatusOr<Written> imported = import(store, from, next_manifest(), Offset{10});
  ASSERT_TRUE(imported.ok()) << imported.status();
  EXPECT_EQ(imported->manifest->start(), 0);
  EXPECT_EQ(imported->manifest->lost_end(), 10);
}

TEST_F(TierJobs, S46_AnImportDoesNotGiveUpObjectsWhoseManifestIsLost) {
  produce_records(10);
  tier_all(a);
  const std::string from = folder;
  std::erase_if(bucket.objects,
                [](const auto& object) { return object.first.ends_with(kManifestSuffix); });
  claim(/*same_topic=*/true);
  const absl::StatusOr<Written> imported = import(store, from, next_manifest(), Offset{10});
  ASSERT_TRUE(imported.ok()) << imported.status();
  EXPECT_EQ(imported->manifest->lost_end(), 0);
  image.leader_epoch = image.leader_epoch.next();
  commit_manifest(*imported);
  EXPECT_EQ(consume_all(a).values(), "0123456789");
}

TEST_F(TierJobs, AnAmbiguousEndpointRefusesOnlyANewOwner) {
  bucket.claimable = absl::FailedPreconditionError("ambiguous");
  EXPECT_EQ(store.claim(Uuid::make(*random)), bucket.claimable);
  EXPECT_EQ(bucket.objects.size(), 1);
  produce_records(10);
  EXPECT_TRUE(write_objects(a).ok());
}

TEST_F(TierJobs, AnImportRepeatsEachCallThroughTheStoresAttempts) {
  produce_records(10);
  tier_all(a);
  const std::string from = folder;
  claim(/*same_topic=*/true);
  Store repeating(bucket, a.loop.clock(), [&](absl::FunctionRef<absl::Status()> call) {
    bucket.failure = absl::UnavailableError("503");
    EXPECT_FALSE(call().ok());
    bucket.failure = absl::OkStatus();
    return call();
  });
  // A local start above the objects' end also makes it list the owners.
  const absl::StatusOr<Written> imported = import(repeating, from, next_manifest(), Offset{11});
  ASSERT_TRUE(imported.ok()) << imported.status();
  EXPECT_EQ(state_of(*imported->manifest, 0).foreign_end, Offset{10});
}

TEST_F(TierJobs, RetentionDoesNotCountTheProducerSnapshots) {
  for (int64_t id = 0; id < 30; ++id, run()) a.produce({.producer = id, .sequence = 0}, 1);
  topic.retention_bytes = static_cast<int64_t>(a.partition->view().size_bytes);
  configure(topic);
  tier_all(a);
  consume_all(a);
  a.partition->check_retention();
  EXPECT_EQ(image.tier->bytes, topic.retention_bytes);
  EXPECT_EQ(TierSource(a.partition).work().start, Offset{0});
}

TEST_F(TierJobs, S42_AMissingNewestObjectDoesNotStopANewLeader) {
  const partition::Batch first{.producer = 7, .sequence = 0};
  a.produce(first, 1);
  produce_records(20);
  tier_all(a);
  bucket.objects.erase(key_of_object(manifest->objects_size() - 1));
  image.in_sync = {partition::kOther};
  image.lineage = image.lineage.next();
  lead(partition::kOther);
  ASSERT_TRUE(inherit_producers(store, *image.tier, TierSource(b.partition), Offset{21}).ok());
  EXPECT_EQ(b.produce(first, 1)->base_offset, Offset{0});

  // A consumer that had read everything validates its position without the store.
  bucket.failure = absl::UnavailableError("down");
  EXPECT_EQ(b.partition->epoch_end(image.tier->last_epoch, kNoLeaderEpoch).end,
            (storage::EpochEnd{image.tier->last_epoch, Offset{21}}));
}

TEST_F(TierJobs, AStoreWithoutTheMarkerIsNeitherEmptyNorDamaged) {
  produce_records(10);
  tier_all(a);
  bucket.objects.clear();
  EXPECT_TRUE(absl::IsFailedPrecondition(import(store, folder, next_manifest()).status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(empty_folder(store, folder).status()));
  EXPECT_EQ(consume_all(a).error, ErrorCode::kNone);
}

}  // namespace
}  // namespace barnabas::tier
