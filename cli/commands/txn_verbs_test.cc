// The txn subcommands and the doctor's advice on transactions.

#include <gmock/gmock.h>

#include "cli/commands/doctor/doctor_transactions.h"
#include "cli/commands/testing/verb_test.h"

namespace barnabas::cli {
namespace {

using testing::HasSubstr;

// "loader" has been open in board:0 and board:1 for 42 s. Producer 9 hangs in board:1.
class TxnVerbs : public VerbTest {
 protected:
  static constexpr int64_t kClock = 1'700'000'042'000;

  TxnVerbs() {
    fake.ids["loader"] = {.state = "Ongoing",
                          .coordinator = 2,
                          .producer_id = 7,
                          .producer_epoch = 3,
                          .timeout_ms = 60'000,
                          .start_ms = kClock - 42'000,
                          .partitions = {{"board", 0}, {"board", 1}}};
    fake.ids["idle"] = {.state = "CompleteCommit",
                        .coordinator = 1,
                        .producer_id = 8,
                        .producer_epoch = 0,
                        .timeout_ms = 10'000,
                        .start_ms = 5};
    fake.logs[{"board", 0}].producers = {{7, 3, 0, 4, kClock, 20}, {8, 0, 0, 9, kClock, -1}};
    fake.logs[{"board", 1}].producers = {{7, 3, 0, 4, kClock, 30}, {9, 1, -1, 0, kClock, 12}};
  }

  int run_at(const std::vector<std::string>& words, const Output& to) {
    const Parsed parsed =
        parse(kCommands, words, [](const std::string&) { return std::nullopt; }, kClock);
    const CommandLine& line = parsed.line.value();
    return line.command->run({client, brokers, to, line.common, patience, kClock});
  }
  void golden(const std::string& name, const std::vector<std::string>& words) {
    expect_golden(name, [&](const Output& to) { return run_at(words, to); });
  }

  client::FakeTransactions& fake = brokers.coordinators;
};

TEST_F(TxnVerbs, ListShowsStatesAndAges) { golden("txn_list", {"txn", "list"}); }

TEST_F(TxnVerbs, ListFiltersByAge) {
  EXPECT_EQ(run_at({"txn", "list", "--older-than", "1m"}, output(Format::kTable, true)), 0);
  EXPECT_EQ(out.str(), "");
  EXPECT_EQ(run_at({"txn", "list", "--older-than", "40s"}, output(Format::kTable, true)), 0);
  EXPECT_EQ(out.str(), "loader\n");
  EXPECT_EQ(run({"txn", "list", "--older-than", "long"}), code(ExitCode::kUsage));
}

TEST_F(TxnVerbs, DescribeShowsPartitionsAndReportsUnknownIds) {
  golden("txn_describe", {"txn", "describe", "loader", "idle", "nobody"});
  EXPECT_EQ(run({"txn", "describe", "nobody"}), code(ExitCode::kNotFound));
}

TEST_F(TxnVerbs, FindHangingTellsHangingFromOngoing) {
  golden("txn_find_hanging", {"txn", "find-hanging", "--all"});
}

TEST_F(TxnVerbs, ATransactionHangsIfItsCoordinatorDoesNotListThePartition) {
  fake.logs[{"board", 1}].producers = {{8, 0, 0, 9, kClock, 5}};
  EXPECT_EQ(run({"txn", "find-hanging"}), code(ExitCode::kFailed));
  EXPECT_THAT(out.str(), testing::ContainsRegex("board +1 +5 +hanging +idle"));
  EXPECT_THAT(out.str(), testing::Not(HasSubstr("loader")));
}

TEST_F(TxnVerbs, ATransactionThatEndsDuringTheSearchDoesNotHang) {
  fake.logs[{"board", 1}].producers.pop_back();
  fake.on_list = [&] {
    fake.ids["loader"].partitions.clear();
    fake.logs[{"board", 0}].producers[0].transaction_start = -1;
    fake.logs[{"board", 1}].producers[0].transaction_start = 35;  // its next transaction
  };
  EXPECT_EQ(run({"txn", "find-hanging"}), 0);
  EXPECT_EQ(err.str(), "no hanging transaction in 2 partitions\n");
}

TEST_F(TxnVerbs, APartitionThatCannotBeCheckedIsReported) {
  fake.logs[{"board", 1}] = {ErrorCode::kLeaderNotAvailable, {}};
  EXPECT_EQ(run({"txn", "find-hanging"}), code(ExitCode::kPartial));
  EXPECT_THAT(err.str(), HasSubstr("in board:1\n  came back: LEADER_NOT_AVAILABLE"));
}

TEST_F(TxnVerbs, AbortFencesOnlyAnOngoingTransaction) {
  EXPECT_EQ(run({"txn", "abort", "idle"}), 0);
  EXPECT_EQ(run({"txn", "abort", "nobody"}), code(ExitCode::kNotFound));
  fake.ids["idle"].state = "PrepareCommit";
  EXPECT_EQ(run({"txn", "abort", "idle"}), code(ExitCode::kPrecondition));
  EXPECT_EQ(run({"txn", "abort", "loader"}), 0);
  EXPECT_THAT(fake.fenced, testing::ElementsAre("loader"));
  EXPECT_TRUE(fake.markers.empty());
}

TEST_F(TxnVerbs, AbortWritesAMarkerOnlyForAHangingTransaction) {
  const auto abort_at = [&](const char* offset) {
    return run({"txn", "abort", "--topic", "board:1", "--start-offset", offset});
  };
  EXPECT_EQ(abort_at("30"), code(ExitCode::kPrecondition));
  EXPECT_THAT(err.str(), HasSubstr("barnabas txn abort loader"));
  EXPECT_EQ(abort_at("13"), code(ExitCode::kNotFound));
  fake.list_result = problem_of(ErrorCode::kCoordinatorNotAvailable, "", "list transactions", "");
  EXPECT_NE(abort_at("12"), 0);
  EXPECT_TRUE(fake.markers.empty());
  fake.list_result = {};
  fake.logs[{"__transaction_state", 3}].code = ErrorCode::kNotLeaderOrFollower;
  EXPECT_NE(abort_at("12"), 0);
  EXPECT_TRUE(fake.markers.empty());
  fake.logs[{"__transaction_state", 3}].code = ErrorCode::kTopicAuthorizationFailed;
  EXPECT_EQ(abort_at("12"), 0);
  EXPECT_THAT(fake.markers, testing::ElementsAre(std::pair(TopicPartition{"board", 1}, 9)));
}

TEST_F(TxnVerbs, AmbiguousArgumentsAreUsageErrors) {
  for (const auto& words : std::vector<std::vector<std::string>>{
           {"txn", "abort"},
           {"txn", "abort", "loader", "--start-offset", "1"},
           {"txn", "abort", "--topic", "board", "--start-offset", "1"},
           {"txn", "abort", "--topic", "board:0,1", "--start-offset", "1"},
           {"txn", "abort", "--topic", "board:0"},
           {"produce", "board", "--txn", ""},
           {"produce", "board", "--txn", "loader", "--acks", "1"},
           {"consume", "board", "--isolation", "serializable"}}) {
    EXPECT_EQ(run(words), code(ExitCode::kUsage)) << testing::PrintToString(words);
  }
}

TEST_F(TxnVerbs, DoctorNamesHangingAndOldTransactions) {
  const std::vector<Advice> advice = advise_transactions(fake, kClock);
  ASSERT_EQ(advice.size(), 2U);
  EXPECT_EQ(advice[0].fix, "barnabas txn abort --topic board:1 --start-offset 12");
  EXPECT_THAT(advice[1].met, HasSubstr("the transaction of loader, open for 42"));
  EXPECT_THAT(advice[1].met, HasSubstr("board:0 at offset 20 and of 1 more partition"));
  EXPECT_THAT(advice[1].fix, HasSubstr("barnabas txn abort loader"));
  EXPECT_EQ(advise_transactions(fake, kClock - 40'000).size(), 1U);
}

TEST_F(TxnVerbs, DoctorQuotesIdsAndLimitsItsAdvice) {
  fake.ids["-a; b"] = fake.ids["loader"];
  fake.ids.erase("loader");
  EXPECT_THAT(advise_transactions(fake, kClock).at(1).fix, HasSubstr("abort -- '-a; b'"));
  for (int32_t i = 0; i < 20; ++i) fake.logs[{"other", i}].producers = {{9, 1, -1, 0, kClock, 0}};
  const std::vector<Advice> advice = advise_transactions(fake, kClock);
  ASSERT_EQ(advice.size(), kMaxBlockingShown + 1);
  EXPECT_EQ(advice.back().met, "12 more transactions block consumers");
}

TEST_F(TxnVerbs, LagLeavesOutMarkersAndAbortedRecords) {
  brokers.groups["readers"].state = "Empty";
  brokers.offsets_of["readers"] = {{{"board", 0}, {6, ""}}};
  auto& log = brokers.logs[{"board", 0}];
  log.hidden.add(6, 7);
  log.hidden.add(7, 10);
  for (const int64_t end : {10, 12}) {
    log.end = end;
    EXPECT_EQ(run({"group", "lag", "readers", "-q"}), 0);
  }
  EXPECT_EQ(out.str(), "0\n2\n");
}

}  // namespace
}  // namespace barnabas::cli
