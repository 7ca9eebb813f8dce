#include <gmock/gmock.h>

#include "broker/tier/follower_jobs.h"
#include "broker/tier/objects/names.h"
#include "broker/tier/rebuild.h"
#include "broker/tier/store_view.h"
#include "broker/tier/testing/tiered_nodes.h"
#include "kafka/records/builder.h"

namespace barnabas::tier {
namespace {

class TierRepairs : public TieredNodes {
 protected:
  static constexpr char kAllValues[] = "0123456789012345678901234";

  Offset local_start() { return a.partition->view().local_start; }
  void flip_last_batch(const Manifest& listed, int object) {
    const proto::TierObject& entry = listed.objects(object);
    bucket.objects.at(key_of(listed, entry))[entry.record_bytes() - 1] ^= 1;
  }
  void upload_again(const std::string& key) {
    const absl::StatusOr<Written> written = rebuild_objects(
        store, limits, TierSource(a.partition), *manifest, next_manifest(), {key}, local_start());
    ASSERT_TRUE(written.ok()) << written.status();
    commit_manifest(*written);
  }
  absl::StatusOr<Written> write_lost_manifest() {
    bucket.objects.erase(manifest->key());
    KnownFooters footers;
    return rebuild_manifest(store, TierSource(a.partition), {*image.tier, local_start()},
                            next_manifest(), footers);
  }
  // Continues as a restored or a recovered cluster would.
  void import_folder(bool same_topic) {
    const std::string from = folder;
    claim(same_topic);
    const absl::StatusOr<Written> imported = import(store, from, next_manifest(), local_start());
    ASSERT_TRUE(imported.ok()) << imported.status();
    image.leader_epoch = image.leader_epoch.next();
    commit_manifest(*imported);
  }
  // Follower `b` copies so many of 25 records, and is away while `a` tiers and deletes them all.
  void tier_without_follower(int copied) {
    produce_records(copied);
    replicate(a, b);
    if (copied < 25) lead(partition::kSelf);  // or the proposal to add `b` holds the records back
    produce_records(25 - copied);
    tier_all(a);
    run(2 * TierRetention::kConfirmationLasts);
  }
  Offset start_of_follower() { return b.partition->view().local_start; }
  absl::StatusOr<Written> upload_from_follower(const std::string& lost) {
    return upload_last_copies(store, limits, TierSource(b.partition),
                              {folder, *image.tier, nullptr}, next_manifest(), lost, Offset{25});
  }
  void audit_into(StoreView& view) {
    view.follow(manifest, image.tier->start);
    view.audited(
        audit(store, {folder, *image.tier, manifest}, view.suspects(), view.unreadable()).value(),
        a.loop.now(), Duration(0), std::chrono::seconds(30));
  }
  std::string damage_in(const StoreView& view) {
    return view.damage("t", PartitionIndex{0}, local_start());
  }
};

TEST_F(TierRepairs, S75_LocalRetentionStopsAtAMissingObjectUntilItIsUploadedAgain) {
  produce_records(25);
  const Written written = write_objects(a).value();
  const std::string lost = key_of(*written.manifest, written.manifest->objects(1));
  bucket.objects.erase(lost);
  commit_manifest(written);
  EXPECT_EQ(local_start().value(), manifest->objects(1).first());
  StoreView view;
  audit_into(view);
  EXPECT_THAT(damage_in(view), testing::HasSubstr("the local copy is kept"));
  EXPECT_THAT(damage_in(view), testing::EndsWith(lost + " is missing"));

  upload_again(lost);
  view.follow(manifest, image.tier->start);
  EXPECT_EQ(damage_in(view), "");
  EXPECT_EQ(local_start(), Offset{25});
  EXPECT_EQ(consume_all(a).values(), kAllValues);
}

TEST_F(TierRepairs, S75_ADamagedObjectStaysForTheRecordsThatAreNoLongerLocal) {
  produce_records(25);
  const Written written = write_objects(a).value();
  flip_last_batch(*written.manifest, 0);
  commit_manifest(written);
  EXPECT_EQ(local_start(), Offset{0});
  TierSource(a.partition).confirm(image.leader_epoch, Offset{2});
  run();
  ASSERT_EQ(local_start(), Offset{2});

  const std::string damaged = key_of_object(0);
  upload_again(damaged);
  EXPECT_EQ(key_of_object(0), damaged);
  EXPECT_EQ(manifest->objects(0).end(), 2);
  EXPECT_EQ(local_start(), Offset{25});
  EXPECT_EQ(consume_all(a).values(), kAllValues);
}

TEST_F(TierRepairs, AManifestWithACutObjectIsImported) {
  produce_records(25);
  const Written written = write_objects(a).value();
  flip_last_batch(*written.manifest, 0);
  commit_manifest(written);
  TierSource(a.partition).confirm(image.leader_epoch, Offset{2});
  run();
  upload_again(key_of_object(0));

  const std::string from = folder;
  claim();
  EXPECT_TRUE(import(store, from, next_manifest(), Offset{0}).ok());
}

TEST_F(TierRepairs, S87_AFollowerThatSeesTheStartMoveNeedsNoStore) {
  produce_records(25);
  replicate(a, b);
  tier_all(a);
  bucket.failure = absl::UnavailableError("down");
  replicate(a, b);
  EXPECT_EQ(start_of_follower(), Offset{25});
}

TEST_F(TierRepairs, S87_AFollowerThatWasAwayKeepsAndUploadsTheLastCopy) {
  tier_without_follower(25);
  const std::string lost = key_of_object(1);
  bucket.objects.erase(lost);
  replicate(a, b);
  EXPECT_EQ(start_of_follower(), Offset{0});
  confirm_uploads(b);
  EXPECT_EQ(start_of_follower().value(), manifest->objects(1).first());

  const absl::StatusOr<Written> written = upload_from_follower(lost);
  ASSERT_TRUE(written.ok()) << written.status();
  commit_manifest(*written);
  EXPECT_EQ(start_of_follower(), Offset{25});
  EXPECT_EQ(consume_all(a).values(), kAllValues);
}

TEST_F(TierRepairs, S87_AFollowerUploadsItsPartOfAnObjectBeforeItStartsAgain) {
  tier_without_follower(12);
  ASSERT_LT(manifest->objects(1).first(), 12);
  ASSERT_GT(manifest->objects(1).end(), 12);
  auto lost = bucket.objects.extract(key_of_object(1));
  replicate(a, b);
  confirm_uploads(b);
  replicate(a, b);
  EXPECT_EQ(b.partition->view().log_end, Offset{12});

  StoreView view;
  audit_into(view);
  const absl::StatusOr<Written> written = upload_from_follower(lost.key());
  ASSERT_TRUE(written.ok()) << written.status();
  commit_manifest(*written);
  view.follow(manifest, image.tier->start);
  EXPECT_THAT(damage_in(view), testing::StartsWith("offsets 12 to "));
  replicate(a, b);
  EXPECT_EQ(start_of_follower(), Offset{25});
  // The lost object stays listed for the rest, in case it is put back.
  EXPECT_EQ(key_of_object(2), lost.key());
  EXPECT_EQ(manifest->objects(2).first(), 12);
  bucket.objects.insert(std::move(lost));
  EXPECT_EQ(consume_all(a).values(), kAllValues);
}

TEST_F(TierRepairs, S87_AFollowerUploadsNoRecordsOfAnotherHistory) {
  tier_without_follower(25);
  Manifest other = *manifest;
  other.mutable_epochs(0)->set_epoch(image.leader_epoch.value() + 1);
  lead(partition::kSelf);  // the follower has not compared its log in this epoch
  EXPECT_EQ(TierSource(b.partition).shared_end(*manifest), Offset{25});
  EXPECT_EQ(TierSource(b.partition).shared_end(other), Offset{0});
}

TEST_F(TierRepairs, S87_AFollowerChangesNothingInAStoreThatIsAheadOfItsMetadata) {
  tier_without_follower(25);
  bucket.objects.erase(key_of_object(1));
  bucket.objects[folder + ObjectName{.version = 99}.text(0, kRecordsSuffix)] = "records";
  EXPECT_TRUE(absl::IsAborted(upload_from_follower(key_of_object(1)).status()));
  EXPECT_TRUE(absl::IsAborted(write_lost_manifest().status()));
}

TEST_F(TierRepairs, S87_AFollowerThatKeepsItsCopiesJoinsTheIsr) {
  tier_without_follower(25);
  produce_records(1);
  lead(partition::kSelf);
  a.proposer.proposals.clear();
  replicate(a, b);
  EXPECT_EQ(start_of_follower(), Offset{0});
  EXPECT_FALSE(a.proposer.proposals.empty());
}

TEST_F(TierRepairs, S87_ANewLeaderConfirmsTheRecordsThatItsFollowerHasDeleted) {
  tier_without_follower(25);
  auto lost = bucket.objects.extract(key_of_object(0));
  image.in_sync = {partition::kSelf, partition::kOther};
  lead(partition::kOther);
  replicate(b, a);
  confirm_uploads(b);
  EXPECT_EQ(b.partition->view().local_start, Offset{0});
  bucket.objects.insert(std::move(lost));
  confirm_uploads(b);
  EXPECT_EQ(b.partition->view().local_start, Offset{25});
}

TEST_F(TierRepairs, ALostManifestOfImportedObjectsIsRebuiltFromTheirSources) {
  produce_records(25);
  tier_all(a);
  import_folder(/*same_topic=*/false);
  produce_records(5);
  tier_all(a);
  const std::string second = folder;
  import_folder(/*same_topic=*/true);
  const absl::StatusOr<Written> rebuilt = write_lost_manifest();
  ASSERT_TRUE(rebuilt.ok()) << rebuilt.status();
  commit_manifest(*rebuilt);
  EXPECT_EQ(consume_all(a).values(), std::string(kAllValues) + "56789");
  EXPECT_TRUE(manifest->objects(0).foreign_producers());
  EXPECT_FALSE(manifest->objects().rbegin()->foreign_producers());

  // Only the second owner's manifests name the first one's folder.
  std::erase_if(bucket.objects,
                [](const auto& object) { return object.first.ends_with(kManifestSuffix); });
  EXPECT_THAT(write_lost_manifest().status().ToString(),
              testing::HasSubstr("offsets 0 to 24 were imported from " + second));
  TierState below_level = *image.tier;
  below_level.foreign_folder.clear();
  image.tier = metadata::Tier(below_level);
  EXPECT_THAT(write_lost_manifest().status().ToString(),
              testing::HasSubstr("only the lost manifest names their folder"));
}

TEST_F(TierRepairs, ARebuiltManifestListsNothingThatTheSourceUploadedAfterTheImport) {
  produce_records(25);
  tier_all(a);
  const NextManifest of_source = next_manifest();
  const ManifestPtr imported = manifest;
  import_folder(/*same_topic=*/false);
  produce_records(5);
  NextManifest later = of_source;
  later.epoch = image.leader_epoch;
  ASSERT_TRUE(upload(store, limits, TierSource(a.partition), *imported, later, Offset{30}).ok());
  tier_all(a);
  bucket.objects.erase(key_of_object(manifest->objects_size() - 1));
  EXPECT_THAT(write_lost_manifest().status().ToString(),
              testing::HasSubstr("no object has offsets 25 to 29"));
}

TEST_F(TierRepairs, ALostManifestIsRebuiltFromTheFootersWithItsEpochs) {
  produce_records(12);
  lead(partition::kSelf);
  produce_records(13);
  ASSERT_TRUE(write_objects(a).ok());  // never committed, so each offset is in two objects
  tier_all(a);
  const ManifestPtr before = manifest;
  const int64_t bytes = image.tier->bytes;
  const absl::StatusOr<Written> rebuilt = write_lost_manifest();
  ASSERT_TRUE(rebuilt.ok()) << rebuilt.status();
  commit_manifest(*rebuilt);
  ASSERT_TRUE(sweep(store, folder, *manifest, image.tier->version, image.leader_epoch).ok());
  EXPECT_EQ(image.tier->bytes, bytes);
  for (Offset offset{0}; offset < Offset{25}; offset = offset.next()) {
    EXPECT_EQ(epoch_at(*manifest, offset), epoch_at(*before, offset)) << offset;
  }
  EXPECT_EQ(consume_all(a).values(), kAllValues);
}

TEST_F(TierRepairs, ALostManifestIsNotRebuiltAroundRecordsWithoutACopy) {
  produce_records(25);
  tier_all(a);
  bucket.objects.erase(key_of_object(1));
  const Offset end{manifest->objects(1).end()};
  EXPECT_THAT(std::string(write_lost_manifest().status().message()),
              testing::EndsWith("--before " + std::to_string(end.value())));
  commit_start(end);
  const absl::StatusOr<Written> rebuilt = write_lost_manifest();
  ASSERT_TRUE(rebuilt.ok()) << rebuilt.status();
  commit_manifest(*rebuilt);
  EXPECT_EQ(consume_all(a, end.value()).values(), kAllValues + end.value());
}

TEST_F(TierRepairs, AnImportWithoutAManifestListsAGapAsLost) {
  produce_records(25);
  tier_all(a);
  const ManifestPtr before = manifest;
  ASSERT_GT(before->objects_size(), 2);
  bucket.objects.erase(key_of_object(1));
  std::erase_if(bucket.objects,
                [](const auto& object) { return object.first.ends_with(kManifestSuffix); });
  const std::string from = folder;
  claim();
  const absl::StatusOr<Written> imported = import(store, from, next_manifest());
  ASSERT_TRUE(imported.ok()) << imported.status();
  EXPECT_EQ(imported->manifest->lost_end(), before->objects(1).end());
  EXPECT_EQ(end_of(*imported->manifest), Offset{25});
  EXPECT_EQ(epoch_at(*imported->manifest, Offset{24}), epoch_at(*before, Offset{24}));
}

TEST_F(TierRepairs, AnImportWithoutAManifestNamesADamagedLastObject) {
  produce_records(25);
  tier_all(a);
  const int last = manifest->objects_size() - 1;
  const std::string key = key_of_object(last);
  bucket.objects.at(key).pop_back();
  std::erase_if(bucket.objects,
                [](const auto& object) { return object.first.ends_with(kManifestSuffix); });
  const std::string from = folder;
  claim();
  EXPECT_THAT(import(store, from, next_manifest()).status().ToString(), testing::HasSubstr(key));
  bucket.objects.erase(key);
  EXPECT_EQ(end_of(*import(store, from, next_manifest()).value().manifest).value(),
            manifest->objects(last).first());
}

TEST_F(TierRepairs, ASecondRecoveryWaitsForTheManifestThatListsTheFirstOwnersObjects) {
  produce_records(25);
  tier_all(a);
  import_folder(/*same_topic=*/true);
  produce_records(25);
  tier_all(a);
  const std::string from = folder;
  const auto whole = bucket.objects;
  std::erase_if(bucket.objects, [&](const auto& object) {
    return object.first.starts_with(from) && object.first.ends_with(kManifestSuffix);
  });
  claim(/*same_topic=*/true);
  EXPECT_THAT(import(store, from, next_manifest(), local_start()).status().ToString(),
              testing::HasSubstr("the offsets below 25 are in the folder of owner"));
  bucket.objects.insert(whole.begin(), whole.end());
  const absl::StatusOr<Written> imported = import(store, from, next_manifest(), local_start());
  ASSERT_TRUE(imported.ok()) << imported.status();
  EXPECT_EQ(imported->manifest->lost_end(), 0);
}

TEST_F(TierRepairs, ADerivedManifestLeavesOutTheUploadsOfADeposedLeader) {
  std::vector<storage::ObjectEntry> listing;
  const auto put = [&](int64_t version, int32_t epoch, int64_t first) {
    const ObjectName name{version, LeaderEpoch{epoch}, Offset{first}};
    ObjectBuilder builder(/*block_bytes=*/1, /*expected_bytes=*/0);
    const std::string batch = kafka::empty_batch(name.offset, Offset{first + 10}, name.epoch);
    EXPECT_TRUE(builder.add(*kafka::BatchView::parse(batch)).ok());
    const std::string key = folder + name.text(0, kRecordsSuffix);
    const std::string bytes = std::move(builder).finish({}, "").bytes;
    bucket.objects[key] = bytes;
    listing.push_back({key, bytes.size()});
  };
  put(1, 0, 0);
  put(2, 0, 10);  // never committed, as is the next one
  put(2, 0, 20);
  put(3, 1, 10);
  const Manifest derived = derive_manifest(store, listing).value().value().manifest;
  ASSERT_EQ(derived.objects_size(), 2);
  EXPECT_EQ(key_of(derived, derived.objects(1)), listing.back().key);
  EXPECT_EQ(epoch_at(derived, Offset{19}), LeaderEpoch{1});
}

TEST_F(TierRepairs, TheNextLeaderReportsAnUnreadableObjectUntilItIsPutBack) {
  produce_records(25);
  tier_all(a);
  flip_last_batch(*manifest, 1);
  StoreView first;
  audit_into(first);
  EXPECT_EQ(damage_in(first), "") << "a listing does not show it";
  first.suspect(key_of_object(1));
  audit_into(first);
  ASSERT_TRUE(first.has_new_marks());
  commit_manifest(upload(store, limits, TierSource(a.partition), *first.with_marks(),
                         next_manifest(), kNoOffset)
                      .value());

  StoreView next;
  audit_into(next);
  EXPECT_THAT(damage_in(next), testing::HasSubstr("the leader has no copy"));
  EXPECT_FALSE(next.has_new_marks());
  flip_last_batch(*manifest, 1);
  audit_into(next);
  EXPECT_EQ(damage_in(next), "");
  EXPECT_FALSE(next.with_marks()->objects(1).unreadable());
}

TEST_F(TierRepairs, AnOutageOrAMissingMarkerIsNoLoss) {
  produce_records(10);
  tier_all(a);
  const AuditScope scope{folder, *image.tier, manifest, /*blames_objects=*/true};
  for (const absl::Status& failure : {absl::UnavailableError("down"), absl::OkStatus()}) {
    bucket.failure = failure;
    if (failure.ok()) bucket.objects.clear();
    EXPECT_FALSE(audit(store, scope, {}, {}).ok());
    EXPECT_FALSE(confirm(store, scope, Offset{0}, Offset{10}, /*reads_records=*/true).ok());
  }
}

TEST_F(TierRepairs, AStoreThatDeniesReadsOfAbsentObjectsCanBeClaimed) {
  bucket.absence = absl::PermissionDeniedError("AccessDenied");
  claim();
  EXPECT_TRUE(absl::IsDataLoss(store.get(folder + "absent.log", 0, 1).status()));
}

TEST_F(TierRepairs, S43_ASweepDeletesListedObjectsOnlyBelowTheStart) {
  produce_records(25);
  tier_all(a);
  const Offset start{manifest->objects(1).end() - 1};
  ASSERT_TRUE(sweep(store, folder, *manifest, image.tier->version, image.leader_epoch, start).ok());
  EXPECT_FALSE(bucket.objects.contains(key_of_object(0)));
  EXPECT_TRUE(bucket.objects.contains(key_of_object(1)));
  EXPECT_TRUE(bucket.objects.contains(manifest->key()));
}

TEST_F(TierRepairs, TheObjectsOfAFailedJobAreRememberedUntilTheyAreDeleted) {
  produce_records(25);
  const NextManifest next = next_manifest();
  ASSERT_TRUE(upload(store, limits, TierSource(a.partition), *manifest, next, Offset{25}).ok());
  bucket.failure = absl::UnavailableError("down");
  EXPECT_FALSE(discard_attempt(store, *next.attempted).ok());
  bucket.failure = absl::OkStatus();
  EXPECT_TRUE(discard_attempt(store, *next.attempted).ok());
  EXPECT_EQ(bucket.objects.size(), 1) << "only the owner's marker";
}

TEST_F(TierRepairs, ARecordFromTheFutureDoesNotKeepSegmentsLocal) {
  topic.local_retention_bytes = metadata::kAsTotalRetention;
  topic.local_retention_ms = 1000;
  configure(topic);
  a.disk.set_wall(a.loop.clock().wall());
  const WallTime ahead = a.loop.clock().wall() + std::chrono::minutes(50);
  ASSERT_EQ(a.produce_bytes(partition::bytes_of({}, ahead), 1, Duration(1))->error,
            kafka::ErrorCode::kNone);
  produce_records(20);
  run(std::chrono::seconds(2));
  tier_all(a);
  EXPECT_EQ(local_start(), Offset{21});
}

}  // namespace
}  // namespace barnabas::tier
