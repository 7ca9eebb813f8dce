#include "metadata/mirrors.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "controller/decide/testing/cluster.h"
#include "controller/decide/topics/configs.h"
#include "controller/mirrors/changes.h"
#include "controller/mirrors/describe.h"
#include "controller/mirrors/links.h"
#include "controller/mirrors/promotion.h"
#include "security/acl/acl_fields.h"
#include "security/acl/acl_set.h"

namespace barnabas::controller {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class MirrorsTest : public testing::Test {
 protected:
  MirrorsTest() {
    cluster.start(1);
    EXPECT_EQ(create(settings("m")), "");
  }
  void TearDown() override { EXPECT_EQ(cluster.broken(), ""); }

  static proto::CreateMirrorRequest settings(const std::string& name) {
    proto::CreateMirrorRequest request;
    request.set_name(name);
    request.mutable_settings()->set_bootstrap("127.0.0.1:9092");
    request.mutable_settings()->set_acls(true);
    request.mutable_settings()->set_replication_factor(1);
    return request;
  }
  // Returns why it was refused.
  template <class Decided>
  std::string commit(const Decided& decided) {
    cluster.commit(decided.decision);
    return decided.failure.message;
  }
  std::string create(const proto::CreateMirrorRequest& request) {
    return commit(
        decide_create_mirror(cluster.image(), request, "own", cluster.random(), cluster.limits));
  }
  std::vector<std::string> change(proto::ChangeMirror command, int32_t broker = 1) {
    command.set_name("m");
    command.set_id(metadata::find_mirror(cluster.image(), "m").value().id.bytes());
    const MirrorChange made = decide_change_mirror(cluster.image(), BrokerId{broker}, command,
                                                   "own", cluster.random(), cluster.limits);
    cluster.commit(made.decision);
    return made.refusals;
  }
  std::vector<std::string> discover(const std::string& topic, const char* source = "source") {
    proto::ChangeMirror command;
    command.set_cluster_id(source);
    command.add_topics()->set_name(topic);
    command.mutable_topics(0)->set_partitions(2);
    return change(command);
  }
  std::vector<std::string> want(const std::vector<acl::Acl>& acls) {
    proto::ChangeMirror command;
    command.set_cluster_id("source");
    proto::ChangeMirror::Acls& wanted = *command.mutable_acls();
    for (const acl::Acl& one : acls) acl::write_fields(one, *wanted.add_wanted());
    return change(command);
  }
  static acl::Acl reads(const std::string& principal) {
    return {acl::Resource::kTopic, "t", acl::Pattern::kLiteral, principal, "*",
            acl::Operation::kRead};
  }
  std::set<std::string> readers() const {
    std::set<std::string> principals;
    for (const acl::Acl* one : cluster.image().acls()->select()) principals.insert(one->principal);
    return principals;
  }
  proto::ChangeMirror stop_of(const std::string& topic) const {
    proto::ChangeMirror command;
    proto::ChangeMirror::Partition& asked = *command.add_partitions();
    asked.set_topic_id(cluster.id(topic).topic.bytes());
    asked.set_leader_epoch(cluster.partition(topic).leader_epoch.value());
    asked.mutable_next()->set_version(cluster.partition(topic).mirror->version);
    asked.mutable_next()->set_stop_cause(metadata::kSourceTruncated);
    return command;
  }

  Cluster cluster;
  MirrorReports reports{system_clock()};
};

TEST_F(MirrorsTest, RefusesWrongSettings) {
  EXPECT_THAT(create(settings("m")), HasSubstr("already exists"));
  EXPECT_THAT(create(settings("a b")), HasSubstr("name"));
  proto::CreateMirrorRequest request = settings("other");
  request.mutable_settings()->set_topics("(");
  EXPECT_NE(create(request), "");
  request = settings("other");
  request.mutable_settings()->set_source_config("relative.properties");
  EXPECT_THAT(create(request), HasSubstr("absolute"));
  request = settings("other");
  request.mutable_settings()->set_source_cluster_id("own");
  EXPECT_THAT(create(request), HasSubstr("this cluster itself"));
  EXPECT_EQ(cluster.image().mirrors().size(), 1U);
}

TEST_F(MirrorsTest, OnlyTheLatestPromotionGoesOn) {
  proto::PromoteMirrorRequest request;
  request.set_name("m");
  const auto promote = [&](int64_t promotion, int64_t index) {
    request.set_promotion(promotion);
    const auto decided =
        decide_promotion(cluster.image(), request, reports, LogIndex{index}, cluster.limits);
    commit(decided);
    return decided.failure.code;
  };
  promote(0, 7);
  promote(0, 8);
  EXPECT_EQ(promote(7, 9), ErrorCode::kInvalidUpdateVersion);
  EXPECT_EQ(promote(8, 9), ErrorCode::kNone);
}

TEST_F(MirrorsTest, S52_OnlyTheFirstSourceCreatesTopics) {
  EXPECT_THAT(discover("own", "own"), ElementsAre(HasSubstr("this cluster itself")));
  discover("first");
  discover("second", "another");
  EXPECT_TRUE(cluster.partition("first", 1).is_mirrored());
  EXPECT_EQ(cluster.image().topic_by_name("own"), nullptr);
  EXPECT_EQ(cluster.image().topic_by_name("second"), nullptr);
}

TEST_F(MirrorsTest, ALocalTopicOfTheSameNameIsLeftAlone) {
  cluster.create("t", {{1}});
  discover("t");
  EXPECT_EQ(cluster.image().topic_by_name("t")->partitions.size(), 1U);
  EXPECT_FALSE(cluster.partition("t").is_mirrored());
}

TEST_F(MirrorsTest, OnlyThePresentLeaderChangesThePresentState) {
  discover("t");
  change(stop_of("t"), /*broker=*/2);
  proto::ChangeMirror old_epoch = stop_of("t");
  old_epoch.mutable_partitions(0)->set_leader_epoch(-1);
  change(old_epoch);
  EXPECT_FALSE(cluster.partition("t").mirror->is_stopped());

  const proto::ChangeMirror stop = stop_of("t");
  change(stop);
  EXPECT_TRUE(cluster.partition("t").mirror->is_stopped());
  proto::AlterMirrorRequest resume;
  resume.set_name("m");
  resume.set_paused(false);
  EXPECT_EQ(commit(decide_alter_mirror(cluster.image(), resume, cluster.limits)), "");
  change(stop);
  EXPECT_FALSE(cluster.partition("t").mirror->is_stopped());
}

TEST_F(MirrorsTest, S61_AMirrorDeletesOnlyTheAclsThatItCreated) {
  proto::Decision own;
  for (const char* principal : {"User:both", "User:local"}) {
    acl::write_fields(reads(principal), *own.add_records()->mutable_acl());
  }
  cluster.commit(own);
  want({reads("User:both"), reads("User:copied")});
  EXPECT_THAT(readers(), ElementsAre("User:both", "User:copied", "User:local"));
  want({});
  EXPECT_THAT(readers(), ElementsAre("User:both", "User:local"));
}

TEST_F(MirrorsTest, S61_OnlyTheMirrorChangesTheSettingsThatItCopies) {
  discover("t");
  const auto refusal = [&](const char* key, const char* value) {
    proto::AlterConfigsRequest request;
    proto::ConfigResource& resource = *request.add_resources();
    resource.set_type(proto::RESOURCE_TOPIC);
    resource.set_name("t");
    resource.add_changes()->set_key(key);
    resource.mutable_changes(0)->set_value(value);
    const auto decided = decide_alter_configs(cluster.image(), request, cluster.limits);
    return decided.answer.resources(0).error().message();
  };
  EXPECT_THAT(refusal("cleanup.policy", "compact"), HasSubstr("mirror 'm'"));
  EXPECT_EQ(refusal("min.insync.replicas", "1"), "");
}

TEST_F(MirrorsTest, AFailoverAfterARecoveryDoesNotVouchForTheEndOfTheCopy) {
  discover("t");
  proto::ChangeMirror stop = stop_of("t");
  stop.mutable_partitions(0)->mutable_next()->set_stop_cause(metadata::kMetadataRecovered);
  change(stop);
  proto::FailoverMirrorRequest request;
  request.set_name("m");
  commit(decide_failover(cluster.image(), request, reports, cluster.limits));
  EXPECT_EQ(cluster.partition("t", 0).mirror->synced_ms, -1);
  EXPECT_EQ(cluster.partition("t", 1).mirror->synced_ms, 0);
}

TEST_F(MirrorsTest, OneInvalidAclKeepsAllOthersOut) {
  EXPECT_THAT(want({reads("User:a"), reads("no type")}), ElementsAre(HasSubstr("not valid")));
  EXPECT_THAT(readers(), ElementsAre());
}

TEST_F(MirrorsTest, AFailoverChangesWholeTopicsAndEndsTheirLeaderEpochs) {
  for (const char* topic : {"a", "b"}) discover(topic);
  proto::DeleteMirrorRequest deletion;
  deletion.set_name("m");
  EXPECT_THAT(commit(decide_delete_mirror(cluster.image(), deletion)), HasSubstr("still copies"));

  const LeaderEpoch before = cluster.partition("a").leader_epoch;
  proto::FailoverMirrorRequest request;
  request.set_name("m");
  Limits limits = cluster.limits;
  limits.max_changes = 3;
  const auto first = decide_failover(cluster.image(), request, reports, limits);
  commit(first);
  EXPECT_FALSE(first.answer.done());
  EXPECT_EQ(first.answer.unknown_partitions(), 2);
  EXPECT_EQ(cluster.partition("a", 1).mirror->promoted_epoch, before.next());
  EXPECT_EQ(cluster.partition("a", 1).leader_epoch, before.next());
  EXPECT_TRUE(cluster.partition("b").is_mirrored());

  const auto second = decide_failover(cluster.image(), request, reports, limits);
  commit(second);
  EXPECT_TRUE(second.answer.done());
  discover("later");
  EXPECT_EQ(cluster.image().topic_by_name("later"), nullptr);
}

class GradualMirrorsTest : public MirrorsTest {
 protected:
  metadata::MirrorLink link() const { return metadata::find_mirror(cluster.image(), "m").value(); }
  proto::FailoverMirrorAnswer fail_over(const std::vector<std::string>& topics) {
    proto::FailoverMirrorRequest request;
    request.set_name("m");
    request.mutable_topics()->Add(topics.begin(), topics.end());
    const auto decided = decide_failover(cluster.image(), request, reports, cluster.limits);
    EXPECT_EQ(commit(decided), "");
    return decided.answer;
  }
  proto::PromoteMirrorAnswer promote(const std::string& topic, int64_t promotion, int64_t index) {
    proto::PromoteMirrorRequest request;
    request.set_name("m");
    request.add_topics(topic);
    request.set_promotion(promotion);
    const auto decided =
        decide_promotion(cluster.image(), request, reports, LogIndex{index}, cluster.limits);
    EXPECT_EQ(commit(decided), "");
    return decided.answer;
  }
  // Broker 1 has checked these topics, and found nothing to wait for.
  proto::MirrorReport clean_report(const std::vector<std::string>& topics) const {
    proto::MirrorReport report;
    report.set_name("m");
    report.set_id(link().id.bytes());
    report.set_promotion(link().promotion);
    report.mutable_discovery()->set_promotion(link().promotion);
    report.mutable_offsets()->set_promotion(link().promotion);
    report.mutable_offsets()->set_coordinator_epochs(metadata::coordinator_epochs(cluster.image()));
    for (const std::string& topic : topics) {
      for (const int32_t index : {0, 1}) {
        proto::MirrorReport::Partition& row = *report.add_partitions();
        row.set_topic_id(cluster.id(topic).topic.bytes());
        row.set_index(index);
        row.set_leader_epoch(cluster.partition(topic, index).leader_epoch.value());
      }
    }
    return report;
  }
  void propose(const std::string& topic, metadata::MirrorState next) {
    proto::ChangeMirror command = stop_of(topic);
    next.version = cluster.partition(topic).mirror->version;
    *command.mutable_partitions(0)->mutable_next() = metadata::mirror_record(next);
    change(command);
  }
  proto::MirrorView view() const {
    return describe_mirrors(cluster.image(), {}, reports).mirrors(0);
  }
  // The promoted mirror is replaced by one that copies this cluster's own topic t.
  void reverse(const std::vector<acl::Acl>& acls) {
    fail_over({});
    cluster.create("t", {{1}});
    proto::Decision own;
    for (const acl::Acl& one : acls) acl::write_fields(one, *own.add_records()->mutable_acl());
    cluster.commit(own);
    proto::CreateMirrorRequest request = settings("m");
    request.mutable_settings()->set_source_cluster_id("source");
    proto::ReversedTopic& topic = *request.add_reversed();
    topic.set_id(cluster.id("t").topic.bytes());
    topic.set_source_id(Uuid::make(cluster.random()).bytes());
    topic.add_partitions();
    EXPECT_EQ(create(request), "");
  }
  static std::vector<acl::Acl> acls_of_each_kind() {
    std::vector<acl::Acl> acls;
    for (const char* user : {"kept", "revoked", "wildcard", "group", "denied"}) {
      acls.push_back(reads(std::string("User:") + user));
    }
    acls[2].name = "*";
    acls[3].resource = acl::Resource::kGroup;
    acls[4].effect = acl::Effect::kDeny;
    return acls;
  }
};

TEST_F(GradualMirrorsTest, S111_TheOriginMovesOnlyDuringTheFirstCopy) {
  discover("t");
  propose("t", {.origin = Offset{5}, .is_first_copy = true});
  propose("t", {.origin = Offset{9}, .is_first_copy = true, .skipped = 4});
  EXPECT_THAT(view().warnings(), ElementsAre(HasSubstr("deleted 4 records")));
  propose("t", {.origin = Offset{9}});
  propose("t", {.origin = Offset{20}, .is_first_copy = true, .skipped = 15});
  EXPECT_EQ(cluster.partition("t").mirror->origin, Offset{9});
  EXPECT_FALSE(cluster.partition("t").mirror->is_first_copy);
}

TEST_F(GradualMirrorsTest, S110_OnlyTheFirstLeaderAfterAPromotionSetsItsStartAndTime) {
  discover("t");
  fail_over({});
  propose("t", {.copied_end = Offset{100}, .copied_start = Offset{40}, .promoted_ms = 7});
  propose("t", {.copied_end = Offset{90}, .copied_start = Offset{80}, .promoted_ms = 9});
  EXPECT_EQ(cluster.partition("t").mirror->copied_start, Offset{40});
  EXPECT_EQ(cluster.partition("t").mirror->promoted_ms, 7);
}

TEST_F(GradualMirrorsTest, S112_APromotionWaitsOnlyForItsTopicsAndEndsNoOther) {
  for (const char* topic : {"ready", "busy"}) discover(topic);
  promote("ready", 0, 7);
  promote("busy", 0, 8);
  proto::MirrorReport report = clean_report({"ready", "busy"});
  const std::string busy = cluster.id("busy").topic.bytes();
  report.mutable_offsets()->add_capped(busy);
  report.mutable_offsets()->add_active_groups("other");
  for (auto* notes :
       {report.mutable_offsets()->mutable_problems(), report.mutable_offsets()->mutable_active()}) {
    notes->Add()->set_topic_id(busy);
    notes->Mutable(0)->set_text("other");
  }
  reports.add(cluster.image(), BrokerId{1}, report);
  const proto::PromoteMirrorAnswer waiting = promote("busy", 8, 9);
  EXPECT_THAT(waiting.waiting_for(), ElementsAre("busy: other"));
  EXPECT_THAT(waiting.active_groups(), ElementsAre("other"));
  const proto::PromoteMirrorAnswer done = promote("ready", 7, 9);
  EXPECT_TRUE(done.done());
  EXPECT_THAT(done.active_groups(), ElementsAre());
  EXPECT_EQ(promote("busy", 8, 10).promotion(), 10);
}

TEST_F(GradualMirrorsTest, PromotingTheSchemasBeforeOtherTopicsWarns) {
  for (const char* topic : {"_schemas", "t"}) discover(topic);
  EXPECT_THAT(fail_over({"_schemas"}).warnings(), ElementsAre(kEarlySchemasWarning));
  EXPECT_THAT(view().warnings(), ElementsAre(kEarlySchemasWarning));
  EXPECT_THAT(fail_over({"t"}).warnings(), ElementsAre());
  EXPECT_THAT(view().warnings(), ElementsAre());
}

TEST_F(GradualMirrorsTest, APromotedMirrorShowsLateWritesAndWhatWasNotChecked) {
  discover("t");
  fail_over({});
  EXPECT_EQ(view().unchecked_partitions(), 2);
  proto::MirrorReport report = clean_report({});
  report.set_problem("the source is gone");
  report.mutable_late_writes()->set_checked_partitions(1);
  report.mutable_late_writes()->set_records(3);
  report.mutable_late_writes()->add_problems("t-0: late");
  reports.add(cluster.image(), BrokerId{1}, report);
  EXPECT_EQ(view().unchecked_partitions(), 1);
  EXPECT_EQ(view().late_records(), 3);
  EXPECT_THAT(view().problems(), ElementsAre("t-0: late"));
}

TEST_F(GradualMirrorsTest, S113_AReversalFollowsRevocationsAndKeepsDenials) {
  reverse(acls_of_each_kind());
  EXPECT_TRUE(link().holds_records());
  want({reads("User:kept")});
  EXPECT_THAT(readers(), ElementsAre("User:denied", "User:kept"));
  EXPECT_FALSE(link().holds_records());
  want({});
  EXPECT_THAT(readers(), ElementsAre("User:denied"));
}

TEST_F(GradualMirrorsTest, S113_AReversalKeepsTheAllowsThatMayServeOtherTopics) {
  cluster.create("local", {{1}});
  reverse(acls_of_each_kind());
  want({});
  EXPECT_THAT(readers(), ElementsAre("User:denied", "User:group", "User:wildcard"));
}

}  // namespace
}  // namespace barnabas::controller
