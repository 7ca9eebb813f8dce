// barnabas mirror: exit codes, the promotion's loop, and the plan of a reversal.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/commands/doctor/doctor_mirrors.h"
#include "cli/commands/mirror/promotion_check.h"
#include "cli/commands/mirror/reverse_plan.h"
#include "cli/commands/testing/verb_test.h"
#include "client/text/json.h"

namespace barnabas::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class MirrorVerbTest : public VerbTest {
 protected:
  void given_mirror(const std::string& fields) {
    given(Kind::kDescribeMirrors, "describe_mirrors { mirrors { name: 'm' " + fields + " } }");
  }

  // This cluster is A. The other one copied its topic t up to offset 10 in each partition.
  Result<ReversePlan> plan_with(const std::string& policy, const std::string& changes = "",
                                const std::string& local = "id: 'old' partition_count: 3") {
    given(Kind::kDescribeCluster, "describe_cluster { cluster_id: 'A' }");
    given(Kind::kDescribeTopics, "describe_topics { topics { name: 't' " + local + " } }");
    given(Kind::kDescribeConfigs,
          "describe_configs { resources { entries { key: 'cleanup.policy' value: '" + policy +
              "' } } }");
    brokers.logs[{"t", 0}] = {0, 10, {}};
    brokers.logs[{"t", 1}] = {0, 14, {}};
    brokers.logs[{"t", 2}] = {12, 15, {}};
    proto::MirrorView view;
    EXPECT_TRUE(google::protobuf::TextFormat::MergeFromString(
        R"(name: 'm' state: 'promoted' settings { source_cluster_id: 'A' exclude: 'x' }
           topics { name: 't' id: 'new' source_id: 'old' promoted: true
                    partitions { index: 0 end: 10 source_epoch: 4 }
                    partitions { index: 1 end: 10 } partitions { index: 2 end: 10 } })" +
            changes,
        &view));
    return plan_reversal(view, client, brokers);
  }

  static std::vector<int64_t> kept_ends(const ReversePlan& plan) {
    std::vector<int64_t> ends;
    for (const auto& one : plan.request.reversed(0).partitions()) ends.push_back(one.kept_end());
    return ends;
  }
};

TEST_F(MirrorVerbTest, StatusExitsByTheMirrorsHealth) {
  given_mirror("state: 'running' warnings: 'no topic ids' progress { lag_records: 5 eta_ms: -1 }");
  EXPECT_EQ(run({"mirror", "status", "--format", "json"}), 0);
  EXPECT_TRUE(Json::parse(out.str())["mirrors"][0]["eta_seconds"].is_null());
  given_mirror("problems: 'broker 1: connection refused'");
  EXPECT_EQ(run({"mirror", "status", "m"}), 1);
  EXPECT_EQ(run({"mirror", "list"}), 0);
  given_mirror("progress { stopped: 1 }");
  EXPECT_EQ(run({"mirror", "status"}), 1);
  given(Kind::kDescribeMirrors, "describe_mirrors {}");
  EXPECT_EQ(run({"mirror", "status"}), 0);
  EXPECT_EQ(run({"mirror", "status", "m"}), code(ExitCode::kNotFound));
  EXPECT_THAT(err.str(), HasSubstr("barnabas mirror list"));
}

TEST_F(MirrorVerbTest, AMirrorThatDoesNotReadItsSourceHasAnUnknownLag) {
  for (const char* fields : {"state: 'paused' progress { partitions: 1 lag_ms: 900 }",
                             "state: 'running' progress { partitions: 1 lag_ms: 60000 }"}) {
    given_mirror(fields);
    out.str("");
    run({"mirror", "list"});
    EXPECT_THAT(out.str(), HasSubstr("unknown"));
    out.str("");
    run({"mirror", "list", "--format", "json"});
    const Json mirror = Json::parse(out.str())["mirrors"][0];
    EXPECT_TRUE(mirror["lower_bound"].get<bool>());
    EXPECT_TRUE(mirror["eta_seconds"].is_null());
  }
}

TEST_F(MirrorVerbTest, CreateRefusesFilesThatBrokersRefuse) {
  given(Kind::kCreateMirror, "create_mirror {}");
  given(Kind::kDescribeTopics, "describe_topics {}");
  on = [](const proto::AdminRequest& request) {
    EXPECT_TRUE(!request.has_create_mirror() || request.create_mirror().validate_only());
  };
  const std::string path = testing::TempDir() + "/source.properties";
  for (const auto& [line, why] : {std::pair("node.id=1", "a node's own file"),
                                  std::pair("bootstrap.servers=a:1", "does not list b:2")}) {
    std::ofstream(path) << line << "\nsasl.password=hunter2\n";
    EXPECT_EQ(run({"mirror", "create", "m", "--from", "a:1,b:2", "--source-config", path}), 1);
    EXPECT_THAT(err.str(), HasSubstr(why));
  }
  EXPECT_THAT(err.str(), Not(HasSubstr("hunter2")));
}

TEST_F(MirrorVerbTest, PromoteRepeatsItsPromotionUntilDone) {
  given_mirror("state: 'promoted'");
  std::vector<int64_t> promotions;
  on = [&](const proto::AdminRequest& request) {
    if (!request.has_promote_mirror()) return;
    promotions.push_back(request.promote_mirror().promotion());
    given(Kind::kPromoteMirror, promotions.size() < 3
                                    ? "promote_mirror { promotion: 7 waiting_for: 't-0: lag' }"
                                    : "promote_mirror { done: true topics: 2 active_groups: 'g' }");
  };
  EXPECT_EQ(run({"mirror", "promote", "m"}), 0);
  EXPECT_THAT(promotions, ElementsAre(0, 7, 7));
  EXPECT_EQ(out.str(), "promoted 2 topics of mirror m\n");
  EXPECT_EQ(err.str().find("t-0: lag"), err.str().rfind("t-0: lag"));
  EXPECT_THAT(err.str(), HasSubstr("members in the source: g"));
  EXPECT_EQ(asked[Kind::kAlterMirror], 0);
}

TEST_F(MirrorVerbTest, PromoteEndsItsPromotionAtTheTimeout) {
  given_mirror("state: 'running'");
  given(Kind::kPromoteMirror, "promote_mirror { promotion: 7 waiting_for: 't-0: lag' }");
  given(Kind::kAlterMirror, "alter_mirror {}");
  EXPECT_EQ(run({"mirror", "promote", "m", "--timeout", "3s", "--format", "json"}),
            code(ExitCode::kTimedOut));
  EXPECT_THAT(Json::parse(err.str())["error"]["came_back"].get<std::string>(),
              HasSubstr("t-0: lag"));
  EXPECT_EQ(last.alter_mirror().ShortDebugString(), "name: \"m\"");
}

TEST_F(MirrorVerbTest, PromoteLeavesThePromotionThatReplacedItsOwn) {
  given_mirror("state: 'running'");
  on = [&](const proto::AdminRequest& request) {
    given(Kind::kPromoteMirror, request.promote_mirror().promotion() == 0
                                    ? "promote_mirror { promotion: 7 }"
                                    : "error { code: 95 }");
  };
  EXPECT_EQ(run({"mirror", "promote", "m"}), code(ExitCode::kFailed));
  EXPECT_THAT(err.str(), HasSubstr("another promote"));
  EXPECT_EQ(asked[Kind::kAlterMirror], 0);
}

TEST_F(MirrorVerbTest, PromoteWarnsFirstIfItCannotReachTheBrokers) {
  given_mirror("state: 'running' local_groups: 1");
  given(Kind::kPromoteMirror, "promote_mirror { done: true topics: 1 }");
  on = [&](const proto::AdminRequest& request) {
    if (!request.has_promote_mirror()) return;
    EXPECT_THAT(err.str(), HasSubstr("warning: nothing was compared with the source"));
    EXPECT_THAT(err.str(), HasSubstr("warning: offsets are not copied for groups that consume"));
  };
  EXPECT_EQ(run({"mirror", "promote", "m"}), 0);
  EXPECT_EQ(asked[Kind::kPromoteMirror], 1);
  EXPECT_EQ(run({"mirror", "verify", "m"}), code(ExitCode::kFailed));
  EXPECT_EQ(run({"mirror", "verify", "m", "--topic", "t"}), code(ExitCode::kNotFound));
}

TEST_F(MirrorVerbTest, APromotionWaitsOnlyBrieflyForAFindingThatMayPass) {
  const Output printed = output();
  const CommonOptions common;
  const Context context{client, brokers, printed, common, patience, 0};
  verify::Rule rule{"down", verify::Level::kUnsafe, "it is down", "why", "start NAME", true};
  int comparisons = 0;
  const auto compare = [&]() -> Result<MirrorCheck> {
    ++comparisons;
    MirrorCheck check;
    check.report.add(rule);
    return check;
  };
  PromotionCheck check(context, "m", /*force=*/false, compare);
  EXPECT_TRUE(check.objection().value().may_pass);
  now += PromotionCheck::kGrace;
  const PromotionCheck::Objection refusal = check.objection().value();
  EXPECT_FALSE(refusal.may_pass);
  EXPECT_EQ(refusal.problem.exit, ExitCode::kPrecondition);
  EXPECT_THAT(refusal.problem.next, HasSubstr("start m"));

  PromotionCheck forced(context, "m", /*force=*/true, compare);
  EXPECT_FALSE(forced.objection().has_value());
  EXPECT_THAT(err.str(), HasSubstr("warning: it is down"));
  EXPECT_FALSE(forced.objection().has_value());
  EXPECT_EQ(comparisons, 3);
  now += PromotionCheck::kValidFor;
  EXPECT_FALSE(forced.objection().has_value());
  EXPECT_EQ(comparisons, 4);
  EXPECT_EQ(err.str().find("it is down"), err.str().rfind("it is down"));
}

TEST_F(MirrorVerbTest, APromotionWaitsForLagThatTheControllerDoesNotSee) {
  const Output printed = output();
  const CommonOptions common;
  const Context context{client, brokers, printed, common, patience, 0};
  bool lags = true;
  PromotionCheck check(context, "m", /*force=*/false, [&]() -> Result<MirrorCheck> {
    MirrorCheck compared;
    if (lags) compared.report.add({"lag", verify::Level::kBehind, "", "", "", false, true});
    return compared;
  });
  EXPECT_EQ(check.objection().value().problem.exit, ExitCode::kTimedOut);
  now += PromotionCheck::kGrace;
  EXPECT_TRUE(check.objection().value().may_pass);
  lags = false;
  now += PromotionCheck::kRetryAfter;
  EXPECT_FALSE(check.objection().has_value());
}

TEST_F(MirrorVerbTest, DoctorNamesAMirrorWithoutTopicsOrOffsets) {
  const auto advice_for = [&](const std::string& fields) {
    given_mirror("state: 'running' discovered: true " + fields);
    const std::vector<Advice> advice = advise_mirrors(client);
    return advice.empty() ? "" : advice[0].met;
  };
  EXPECT_EQ(advice_for(""), "mirror m copies no topic");
  EXPECT_EQ(advice_for("mirrored_topics: 1"), "");
  EXPECT_EQ(advice_for("mirrored_topics: 1 settings { groups: 'a,b' }"),
            "mirror m copies no group offsets");
  EXPECT_EQ(advice_for("mirrored_topics: 1 copied_groups: 1 settings { groups: 'a' }"), "");
}

TEST_F(MirrorVerbTest, ResumeNamesThePartitionsWhoseRecordsItSkips) {
  given_mirror(R"(topics { name: 't' partitions { index: 0 state: 'copying' }
      partitions { index: 1 cause: 'source_overtook' problem: 'offsets 3 to 7' }
      partitions { index: 2 cause: 'source_truncated' } })");
  given(Kind::kAlterMirror, "alter_mirror {}");
  EXPECT_EQ(run({"mirror", "resume", "m", "--skip-deleted", "--dry-run", "--format", "json"}), 0);
  EXPECT_EQ(Json::parse(out.str())["skipped"].dump(),
            R"([{"topic":"t","partition":1,"problem":"offsets 3 to 7"}])");
  EXPECT_EQ(asked[Kind::kAlterMirror], 0);
  EXPECT_EQ(run({"mirror", "resume", "m", "--skip-deleted"}), 0);
  EXPECT_THAT(err.str(), HasSubstr("t:1: offsets 3 to 7"));
  EXPECT_TRUE(last.alter_mirror().skip_deleted());
}

TEST_F(MirrorVerbTest, FailoverPreviewsTheChosenTopics) {
  given_mirror(R"(problems: 'f2 is not mirrored' local_groups: 2
                  topics { name: 'other' partitions { end: 0 source_end: 100 } }
                  topics { name: 't' partitions { end: 4 source_end: 9 open_transactions: 1 }
                                     partitions { index: 1 end: 4 source_end: -1 } })");
  EXPECT_EQ(run({"mirror", "failover", "m", "--topic", "t", "--dry-run", "--format", "json"}), 0);
  const Json json = Json::parse(out.str());
  EXPECT_EQ(json["missing_records"].get<int>(), 5);
  EXPECT_EQ(json["unknown_partitions"].get<int>(), 1);
  EXPECT_EQ(json["open_transactions"].get<int>(), 1);
  EXPECT_THAT(json["warnings"].dump(),
              HasSubstr(R"("f2 is not mirrored","the offsets of 2 groups)"));
  EXPECT_EQ(run({"mirror", "failover", "m", "--topic", "u", "--yes"}), code(ExitCode::kNotFound));
  EXPECT_EQ(asked[Kind::kFailoverMirror], 0);
}

TEST_F(MirrorVerbTest, DeleteKeepsPromotedTopicsAndWaitsForLeaders) {
  given_mirror("topics { name: 'a' id: '1' promoted: true } topics { name: 'b' id: '2' }");
  given(Kind::kAlterMirror, "alter_mirror {}");
  given(Kind::kDeleteTopics, "delete_topics { topics {} }");
  std::vector<std::string> deleted;
  on = [&](const proto::AdminRequest& request) {
    for (const auto& topic : request.delete_topics().topics()) {
      EXPECT_EQ(asked[Kind::kAlterMirror], 1);
      deleted.push_back(topic.id());
    }
    given(Kind::kDeleteMirror,
          asked[Kind::kDeleteMirror] < 3 ? "error { code: 5 }" : "delete_mirror {}");
  };
  EXPECT_EQ(run({"mirror", "delete", "m", "--delete-topics", "--yes"}), 0);
  EXPECT_THAT(deleted, ElementsAre("2"));
}

TEST_F(MirrorVerbTest, ReversalKeepsOnlyWhatWasCopied) {
  const auto plan = plan_with("delete");
  ASSERT_TRUE(plan.has_value()) << plan.error().came_back;
  EXPECT_THAT(kept_ends(plan.value()), ElementsAre(10, 10, 0));
  const proto::ReversedTopic& topic = plan.value().request.reversed(0);
  EXPECT_EQ(topic.id(), "old");
  EXPECT_EQ(topic.source_id(), "new");
  EXPECT_EQ(topic.partitions(0).kept_epoch(), 4);
  EXPECT_EQ(topic.partitions(1).confirmed_end(), 14);
  EXPECT_EQ(plan.value().partitions[1].truncated_records(), 4);
  EXPECT_EQ(plan.value().partitions[2].truncated_records(), 3);
  EXPECT_EQ(plan.value().request.settings().exclude(), "x");

  EXPECT_THAT(kept_ends(plan_with("compact,delete").value()), ElementsAre(10, 0, 0));
}

TEST_F(MirrorVerbTest, ReversalRewindsTheOffsetsInTheTruncatedRecords) {
  brokers.groups["ahead"] = brokers.groups["behind"] = {};
  brokers.offsets_of["ahead"][{"t", 1}].offset = 13;
  brokers.offsets_of["behind"][{"t", 1}].offset = 10;
  const auto plan = plan_with("delete");
  ASSERT_EQ(plan.value().rewound.size(), 1);
  EXPECT_EQ(plan.value().rewound.at("ahead").at({"t", 1}), 10);
}

TEST_F(MirrorVerbTest, ReversalRefusesWhileAGroupConsumesATruncatedPartition) {
  brokers.groups["live"].members.emplace_back().assigned = {{"t", 0}};
  EXPECT_TRUE(plan_with("delete").has_value());
  brokers.groups["live"].members.emplace_back().assigned = {{"t", 1}};
  EXPECT_THAT(plan_with("delete").error().came_back, HasSubstr("consumes t-1"));
}

TEST_F(MirrorVerbTest, ReversalNeedsAPromotedCopyOfThisCluster) {
  for (const char* change :
       {" state: 'running'", " settings { source_cluster_id: 'C' }", " settings { prefix: 'a.' }",
        " topics { name: 'u' promoted: true partitions { end: -1 } }"}) {
    const auto plan = plan_with("delete", change);
    ASSERT_FALSE(plan.has_value()) << change;
    EXPECT_EQ(plan.error().exit, ExitCode::kPrecondition);
  }
  EXPECT_FALSE(plan_with("delete", "", "id: 'old' partition_count: 4").has_value());

  const auto recreated = plan_with("delete", "", "id: 'another' partition_count: 3");
  EXPECT_TRUE(recreated.value().request.reversed().empty());
  EXPECT_EQ(recreated.value().warnings.size(), 1);
}

}  // namespace
}  // namespace barnabas::cli
