// One schedule for each safety rule of mirrors.
#include <absl/strings/str_join.h>

#include "tests/simulation/mirror/two_sites.h"

namespace barnabas::simulation {
namespace {

using kafka::ErrorCode;
using std::chrono::seconds;
using testing::HasSubstr;

class MirrorRules : public testing::Test, public TwoSites {
 protected:
  void mirror_records(int count, const metadata::ConfigMap& configs = {}) {
    a.create("t", configs);
    a.write_many("t", count);
    mirror();
    ASSERT_EQ(difference("t"), "");
  }
  // Writes other keys until compaction has done what `is_done` looks for.
  static bool compacts(Site& site, const std::function<bool()>& is_done) {
    for (int i = 0; i < 60 && !is_done(); ++i) {
      site.write_many("t", 3, "other");
      site.cluster.simulation().run_for(seconds(2));
    }
    return is_done();
  }
  static size_t count_key(Site& site, const std::string& key) {
    return static_cast<size_t>(std::ranges::count_if(
        site.read("t"), [&](const auto& record) { return record.second.key == key; }));
  }
};

TEST_F(MirrorRules, WritesAreRefusedUntilThePromotion) {
  mirror_records(3);
  const partition::ProduceResult refused = b.write("t", {"k"});
  EXPECT_EQ(refused.error, ErrorCode::kPolicyViolation);
  EXPECT_THAT(refused.message, HasSubstr("mirror 'm'"));
  EXPECT_EQ(b.end_transaction("t", {7}, /*commit=*/false).error, ErrorCode::kPolicyViolation);
  ASSERT_EQ(b.promote(), "");
  EXPECT_EQ(b.end("t"), 3);
  EXPECT_EQ(b.write("t", {"k"}).base_offset, Offset{4});
  a.write_many("t", 5);
  pass(seconds(3));
  EXPECT_EQ(b.end("t"), 5);
}

TEST_F(MirrorRules, S52_ARecreatedTopicStopsAndKeepsItsCopy) {
  mirror_records(3);
  b.set_paused(true);
  a.remove("t");
  a.create("t");
  a.write_many("t", 8);
  b.set_paused(false);
  EXPECT_EQ(b.stop_cause("t"), "source_recreated");
  EXPECT_EQ(b.end("t"), 3);
  EXPECT_THAT(b.promote(), HasSubstr("source_recreated"));
  b.remove("t");
  EXPECT_EQ(difference("t"), "");
}

TEST_F(MirrorRules, S52_AnotherClusterAtTheAddressIsNotTheSource) {
  mirror_records(3);
  const auto point_at = [this](Site& site) {
    b.alter([&](auto& request) { request.set_bootstrap(to_string(site.cluster.bootstrap()[0])); });
  };
  point_at(b);
  EXPECT_EQ(b.stop_cause("t"), "");
  EXPECT_THAT(absl::StrJoin(b.view().problems(), "\n"), HasSubstr("it belongs to the cluster"));
  point_at(a);
  a.write_many("t", 2);
  EXPECT_EQ(difference("t"), "");
}

TEST_F(MirrorRules, S53_BatchesChangeOnlyInTheirLeaderEpoch) {
  a.create("t");
  for (int i = 0; i < 3; ++i) a.restart_leader("t");
  a.write_many("t", 1);
  mirror();
  ASSERT_EQ(difference("t"), "");
  const Buffer original = a.leader("t")->read_log(Offset{0}, 1, Offset{1}).value();
  const Buffer copy = b.leader("t")->read_log(Offset{0}, 1, Offset{1}).value();
  EXPECT_EQ(original.view().substr(kafka::kBatchStampSize),
            copy.view().substr(kafka::kBatchStampSize));
  ASSERT_EQ(kafka::BatchView::parse(copy.view())->leader_epoch(), b.state("t").leader_epoch);
  b.restart_leader("t");
  a.write_many("t", 1);
  EXPECT_EQ(difference("t"), "");
}

TEST_F(MirrorRules, S54_ATruncatedSourceStopsTheCopyAlsoUnderANewLeader) {
  a.create("t", {{"min.insync.replicas", "1"}, {"unclean.leader.election.enable", "true"}}, 1, 2);
  a.write_many("t", 2);
  mirror();
  const std::string ahead = a.leader_name("t");
  const std::string behind = Cluster::broker_name(a.state("t").replicas[1].value());
  a.cluster.kill(behind);
  a.write_many("t", 3);
  ASSERT_EQ(difference("t"), "");
  b.set_paused(true);
  a.cluster.kill(ahead);
  a.cluster.start(behind);
  a.write_many("t", 6);
  ASSERT_EQ(a.end("t"), 8);
  b.restart_leader("t");
  b.set_paused(false);
  EXPECT_EQ(b.stop_cause("t"), "source_truncated");
  EXPECT_EQ(b.end("t"), 5);
}

TEST_F(MirrorRules, S55_RecordsKeepTheirOffsetsAfterACompaction) {
  a.create("t", kCompactedQuickly);
  a.write_many("t", 1, "first");
  a.write_many("t", 20);
  ASSERT_TRUE(compacts(a, [this] { return count_key(a, "k") == 1; }));
  mirror();
  EXPECT_EQ(difference("t"), "");
}

TEST_F(MirrorRules, S56_TheLogStartFollowsWithoutRecordsAndIntoABatch) {
  a.create("t");
  for (int i = 0; i < 4; ++i) a.write("t", {"x", "y", "z"});
  a.trim("t", 4);
  mirror();
  ASSERT_EQ(difference("t"), "");
  EXPECT_EQ(b.read("t").begin()->first, 4);
  a.trim("t", 12);
  ASSERT_EQ(difference("t"), "");
  EXPECT_EQ(b.leader("t")->view().local_start, Offset{12});
}

TEST_F(MirrorRules, S56_AnEmptyTopicContinuesAtTheSourcesEnd) {
  a.create("t");
  a.write_many("t", 5);
  a.trim("t", 5);
  mirror();
  ASSERT_EQ(b.promote(), "");
  EXPECT_EQ(b.end("t"), 5);
}

TEST_F(MirrorRules, S56_RecordsThatTheSourceDeletedFirstAreNotSkippedSilently) {
  mirror_records(2);
  b.set_paused(true);
  a.write_many("t", 6);
  a.trim("t", 5);
  b.set_paused(false);
  ASSERT_EQ(b.stop_cause("t"), "source_overtook");
  EXPECT_THAT(b.state("t").mirror->stop_detail, HasSubstr("offsets 2 to 4"));
  EXPECT_EQ(b.read("t").size(), 2U);
  b.alter([](auto& request) { request.set_skip_deleted(true); });
  EXPECT_EQ(difference("t"), "");
}

TEST_F(MirrorRules, S57_ACopyThatMayHaveMissedATombstoneStops) {
  mirror_records(1, kCompactedQuickly);
  b.set_paused(true);
  a.write("t", {"k-"});
  ASSERT_TRUE(compacts(a, [this] { return count_key(a, "k") == 0; }));
  b.restart_leader("t");
  b.set_paused(false);
  EXPECT_EQ(b.stop_cause("t"), "compaction_lag");
}

TEST_F(MirrorRules, S57_ATopicThatBecameCompactedDuringTheLagStopsToo) {
  metadata::ConfigMap configs = kCompactedQuickly;
  configs["cleanup.policy"] = "delete";
  mirror_records(1, configs);
  b.set_paused(true);
  proto::AdminRequest request;
  proto::ConfigResource& topic = *request.mutable_alter_configs()->add_resources();
  topic.set_type(proto::RESOURCE_TOPIC);
  topic.set_name("t");
  topic.add_changes()->set_key("cleanup.policy");
  topic.mutable_changes(0)->set_value("compact");
  a.change(request);
  a.write("t", {"k-"});
  ASSERT_TRUE(compacts(a, [this] { return count_key(a, "k") == 0; }));
  b.set_paused(false);
  EXPECT_EQ(b.stop_cause("t"), "compaction_lag");
}

TEST_F(MirrorRules, S57_AShortLagIsNoCauseEvenLongAfterTheCopyBegan) {
  mirror_records(1, kCompactedQuickly);
  pass(seconds(60));
  b.set_paused(true);
  a.write_many("t", 20);
  ASSERT_TRUE(compacts(a, [this] { return count_key(a, "k") == 1; }));
  b.restart_leader("t");
  b.set_paused(false);
  EXPECT_EQ(difference("t"), "");
}

TEST_F(MirrorRules, S58_TransactionsAreCopiedAsTheyAreAndAFailoverAbortsTheOpenOnes) {
  a.create("t");
  Writer open{1, 0, true}, aborted{2, 0, true}, committed{3, 0, true};
  for (Writer* writer : {&aborted, &open, &committed}) a.write("t", {"k"}, writer);
  a.end_transaction("t", aborted, /*commit=*/false);
  a.end_transaction("t", committed, /*commit=*/true);
  mirror();
  ASSERT_EQ(difference("t"), "");
  EXPECT_TRUE(b.leader("t")->describe_producers().producers.empty());
  EXPECT_THAT(b.promote(seconds(15)), HasSubstr("a transaction is open"));
  EXPECT_EQ(b.fail_over().open_transactions(), 1);
  pass(seconds(1));
  ASSERT_EQ(b.read("t").size(), 1U);
  EXPECT_EQ(b.read("t").begin()->first, 2);
}

TEST_F(MirrorRules, S59_ANewProducerWithACopiedIdHasItsRecordsStored) {
  a.create("t");
  Writer old{0}, old_transactional{1, 9, true};
  a.write("t", {"k"}, &old);
  a.write("t", {"k"}, &old_transactional);
  a.end_transaction("t", old_transactional, /*commit=*/true, /*coordinator_epoch=*/50);
  mirror();
  ASSERT_EQ(b.promote(), "");
  b.restart_leader("t");
  Writer fresh{0}, fresh_transactional{1, 0, true};
  ASSERT_EQ(b.write("t", {"k"}, &fresh_transactional).error, ErrorCode::kNone);
  const Offset first = b.write("t", {"k"}, &fresh).base_offset;
  // The next leader must neither forget the new producers nor abort their transaction.
  b.restart_leader("t");
  Writer retry{0};
  EXPECT_EQ(b.write("t", {"k"}, &retry).base_offset, first);
  ASSERT_EQ(b.end_transaction("t", fresh_transactional, /*commit=*/true).error, ErrorCode::kNone);
  EXPECT_EQ(b.read("t").size(), 4U);
}

TEST_F(MirrorRules, S59_AReplicaThatCopiesACompactedLogForgetsThemToo) {
  a.create("t", kCompactedQuickly);
  Writer old{0};
  a.write("t", {"stays"}, &old);
  mirror();
  ASSERT_EQ(b.promote(), "");
  const Instant later = b.cluster.simulation().now() + seconds(60);
  compacts(b, [&] { return b.cluster.simulation().now() > later; });
  const std::string wiped = Cluster::broker_name(b.state("t").replicas[1].value());
  b.cluster.kill(wiped);
  b.cluster.wipe(wiped);
  b.cluster.start(wiped);
  pass(seconds(10));
  const auto replica = b.cluster.broker(wiped)->partitions().find(b.leader("t")->id());
  ASSERT_EQ(replica->view().log_end.value(), b.end("t"));
  EXPECT_TRUE(replica->describe_producers().producers.empty());
}

TEST_F(MirrorRules, S60_OffsetsLoseTheirEpochAndStayWithinTheCopy) {
  mirror_records(5);
  a.commit("near", "t", 3, /*epoch=*/7);
  a.commit("far", "t", 9, /*epoch=*/7);
  pass(seconds(15));
  const group::FetchedOffset near = b.committed("near", "t");
  EXPECT_EQ(std::tie(near.offset, near.leader_epoch, near.metadata), std::tuple(3, -1, "note"));
  EXPECT_EQ(b.committed("far", "t").offset, 5);
  a.commit("near", "t", 1, /*epoch=*/7);
  pass(seconds(7));
  EXPECT_EQ(b.committed("near", "t").offset, 1);
}

TEST_F(MirrorRules, S60_AGroupThatHasMovedHereIsNotTakenBack) {
  mirror_records(5);
  a.commit("g", "t", 2, /*epoch=*/0);
  b.commit("g", "t", 4, /*epoch=*/-1);
  pass(seconds(15));
  EXPECT_EQ(b.committed("g", "t").offset, 4);
  EXPECT_EQ(b.view().local_groups(), 1);
}

TEST_F(MirrorRules, S61_PartitionsAndListedSettingsFollow) {
  mirror_records(1, {{"retention.ms", "-1"}, {"min.insync.replicas", "3"}});
  proto::AdminRequest grow, configure;
  grow.mutable_create_partitions()->add_topics()->set_name("t");
  grow.mutable_create_partitions()->mutable_topics(0)->set_count(2);
  EXPECT_THAT(b.ask(grow).create_partitions().topics(0).error().message(), HasSubstr("mirror"));
  a.change(grow);
  proto::ConfigResource& resource = *configure.mutable_alter_configs()->add_resources();
  resource.set_type(proto::RESOURCE_TOPIC);
  resource.set_name("t");
  resource.add_changes()->set_key("retention.ms");
  resource.mutable_changes(0)->set_value("123456");
  a.change(configure);
  a.write("t", {"k"}, nullptr, /*index=*/1);
  EXPECT_EQ(difference(a, b, "t", 1), "");
  pass(seconds(7));
  const metadata::TopicSettings settings = metadata::topic_settings(*image_of(b.cluster), "t");
  EXPECT_EQ(settings.retention_ms, 123456);
  EXPECT_EQ(settings.min_in_sync_replicas, 2);
}

TEST_F(MirrorRules, S62_APromotionWaitsForTheRecords) {
  mirror_records(1);
  b.alter([](auto& request) { request.set_throttle(100); });
  a.write_many("t", 30);
  ASSERT_EQ(b.promote(), "");
  EXPECT_EQ(b.end("t"), 31);
}

TEST_F(MirrorRules, S62_APromotionWaitsForTheOffsetsAndForNewTopics) {
  mirror_records(5);
  a.commit("g", "t", 1, /*epoch=*/0);
  pass(seconds(15));
  // With one broker down, records can be copied, but no offset can be committed.
  proto::AdminRequest strict;
  proto::ConfigResource& offsets = *strict.mutable_alter_configs()->add_resources();
  offsets.set_type(proto::RESOURCE_TOPIC);
  offsets.set_name("__consumer_offsets");
  offsets.add_changes()->set_key("min.insync.replicas");
  offsets.mutable_changes(0)->set_value("3");
  b.change(strict);
  b.cluster.kill(b.cluster.broker_names().back());
  pass(seconds(15));
  a.commit("g", "t", 5, /*epoch=*/0);
  ASSERT_THAT(b.promote(seconds(30)), HasSubstr("group"));
  b.cluster.start(b.cluster.broker_names().back());
  pass(seconds(5));
  a.create("late");
  a.write_many("late", 2);
  ASSERT_EQ(b.promote(), "");
  EXPECT_EQ(b.committed("g", "t").offset, 5);
  EXPECT_EQ(b.end("late"), 2);
}

TEST_F(MirrorRules, AnOffsetBeyondTheSourcesOwnEndDoesNotBlockThePromotion) {
  mirror_records(5);
  a.commit("g", "t", 100, /*epoch=*/0);
  ASSERT_EQ(b.promote(), "");
  EXPECT_EQ(b.committed("g", "t").offset, 5);
}

TEST_F(MirrorRules, ATopicOfThisClusterIsLeftAloneAndBlocksThePromotion) {
  b.create("t");
  a.create("t");
  a.write_many("t", 2);
  mirror();
  EXPECT_THAT(b.promote(), HasSubstr("has its own topic t"));
  EXPECT_EQ(b.end("t"), 0);
  b.alter([](auto& request) { request.set_exclude("t"); });
  EXPECT_EQ(b.promote(), "");
}

TEST_F(MirrorRules, TwoMirrorsThatCopyEachOtherStopCreatingTopics) {
  a.create("t");
  for (const auto& [from, to, prefix] : {std::tuple(&a, &b, "a."), std::tuple(&b, &a, "b.")}) {
    proto::AdminRequest request = create_mirror_request(from->cluster);
    request.mutable_create_mirror()->mutable_settings()->set_prefix(prefix);
    to->change(request);
  }
  pass(seconds(60));
  EXPECT_EQ(b.view().mirrored_topics(), 2);
  EXPECT_THAT(b.view().DebugString(), HasSubstr("copy each other"));
}

TEST_F(MirrorRules, APrefixInsideWordsIsNoLoop) {
  a.create("status.previous.v1");
  proto::AdminRequest request = create_mirror_request(a.cluster);
  request.mutable_create_mirror()->mutable_settings()->set_prefix("us.");
  b.change(request);
  pass(seconds(20));
  EXPECT_EQ(b.view().mirrored_topics(), 1);
}

TEST_F(MirrorRules, AFailoverReportsTheLastKnownLagWithoutTheSource) {
  mirror_records(1);
  b.alter([](auto& request) { request.set_throttle(10); });
  a.write_many("t", 20);
  pass(seconds(10));
  for (const std::string& name : a.cluster.names()) a.cluster.cut_power(name);
  pass(seconds(60));
  b.restart_leader("t");
  pass(seconds(13));
  EXPECT_GT(b.view().progress().lag_ms(), 70'000);
  EXPECT_FALSE(b.view().problems().empty());
  EXPECT_EQ(b.fail_over().missing_records(), 21 - b.end("t"));
  EXPECT_EQ(b.write("t", {"k"}).error, ErrorCode::kNone);
}

TEST_F(MirrorRules, AReversalTruncatesTheTailAndTheOffsetsInIt) {
  mirror_records(4);
  b.fail_over();
  a.write_many("t", 6);
  a.commit("g", "t", 9, /*epoch=*/0);
  b.write_many("t", 9);
  b.commit("g", "t", 6, /*epoch=*/1);
  a.change(reversal(a, b));
  EXPECT_EQ(difference(b, a, "t"), "");
  ASSERT_EQ(a.promote(), "");
  EXPECT_EQ(a.committed("g", "t").offset, 6);
}

TEST_F(MirrorRules, AReversalDeletesNoMoreThanWasConfirmed) {
  mirror_records(4);
  b.fail_over();
  a.write_many("t", 2);
  const proto::AdminRequest confirmed = reversal(a, b);
  a.write_many("t", 1);
  a.change(confirmed);
  EXPECT_EQ(a.stop_cause("t"), "reverse_conflict");
  EXPECT_EQ(a.read("t").size(), 7U);
  a.fail_over();
  EXPECT_EQ(a.state("t").mirror->synced_ms, -1) << "its own records must not pass for a copy";
}

TEST_F(MirrorRules, ATransactionInALogThatAReversalLeftUncutStillCommits) {
  mirror_records(4);
  b.fail_over();
  const proto::AdminRequest confirmed = reversal(a, b);
  Writer writer{7, 0, true};
  a.write("t", {"late"}, &writer);
  a.change(confirmed);
  ASSERT_EQ(a.stop_cause("t"), "reverse_conflict");
  const auto as_coordinator = [](partition::Partition& to, Executor& loop, auto done) {
    return to.append_marker({.marker = {ProducerId{7}, ProducerEpoch{0}, true, 0}, .stamp = {1, 1}},
                            loop.now() + seconds(30), loop, done);
  };
  EXPECT_EQ(a.call("t", 0, true, as_coordinator).error, ErrorCode::kNotEnoughReplicas);
  a.fail_over();
  pass(seconds(3));
  EXPECT_EQ(a.end_transaction("t", writer, /*commit=*/true).error, ErrorCode::kNone);
  EXPECT_EQ(count_key(a, "late"), 1U);
}

}  // namespace
}  // namespace barnabas::simulation
