#include "broker/transaction/machine.h"

#include <absl/functional/function_ref.h>
#include <gtest/gtest.h>
#include <malloc.h>

#include <array>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace barnabas::transaction {
namespace {

using kafka::ErrorCode;
using std::chrono::milliseconds;

class TxnMachine : public testing::Test {
 protected:
  static constexpr int32_t kTimeoutMs = 10'000;

  TxnMachine() { fail_over(); }

  // Starts a new coordinator on the log.
  void fail_over() {
    machine = std::make_unique<Machine>(options, *random);
    markers.clear();
    machine->loading(LeaderEpoch{++leader_epoch});
    for (const auto& record : log) ASSERT_TRUE(machine->replay(record.key, record.value).ok());
    step([&](Effects& effects) { machine->loaded(now, effects); });
  }
  void step(absl::FunctionRef<void(Effects&)> run) {
    Effects effects;
    run(effects);
    for (auto& answer : effects.answers)
      ASSERT_TRUE(results.emplace(answer.token, answer.result).second);
    for (auto& write : effects.markers) markers.push_back(write);
    for (auto& append : effects.appends) {
      ++batches;
      log.insert(log.end(), append.records.begin(), append.records.end());
      step([&](Effects& next) { machine->committed(append.id, now, next); });
    }
  }
  Token send(Command command) {
    const Token token = ++last_token;
    step([&](Effects& effects) { machine->handle(token, std::move(command), now, effects); });
    return token;
  }
  Result call(Command command) { return results.at(send(std::move(command))); }
  void pass(milliseconds time) {
    now = {now.steady + time, now.wall + time};
    step([&](Effects& effects) { machine->tick(now, effects); });
  }
  void write_markers(const PartitionSet& failed = {}) {
    for (const MarkerWrite& write : std::exchange(markers, {})) {
      send(MarkerReport{write.id, write.stamp, failed});
    }
  }

  InitCommand init(Producer expected = {}, std::string id = "t") {
    return {std::move(id), kTimeoutMs, expected, ++last_producer_id};
  }
  static AddCommand add(Producer producer, int32_t index = 0,
                        AddCommand::Mode mode = AddCommand::Mode::kFromClient) {
    return {"t", producer, mode, {{"topic", index}}};
  }
  static EndCommand end(Producer producer, bool commit, bool bump = false) {
    return {"t", producer, commit, bump};
  }
  Producer begin() {
    const Producer producer = call(init()).producer;
    EXPECT_EQ(call(add(producer)).error, ErrorCode::kNone);
    return producer;
  }
  Metadata state() { return call(DescribeCommand{"t"}).described.at(0).metadata; }
  void expect_refused(Command command, ErrorCode error) {
    const size_t records = log.size();
    EXPECT_EQ(call(std::move(command)).error, error);
    EXPECT_EQ(log.size(), records);
  }

  MachineOptions options;
  std::unique_ptr<Random> random = seeded_random(1);
  std::unique_ptr<Machine> machine;
  Now now{Instant{}, WallTime{milliseconds(1'700'000'000'000)}};
  std::vector<coordinator::LogRecord> log;
  std::vector<MarkerWrite> markers;
  std::map<Token, Result> results;
  Token last_token = 0;
  int32_t leader_epoch = 0;
  int64_t last_producer_id = 100;
  int batches = 0;
};

TEST_F(TxnMachine, TheNextTransactionWaitsForMarkersAndSharesTheCompleteBatch) {
  const Producer producer = begin();
  EXPECT_EQ(call(end(producer, true)).error, ErrorCode::kNone);
  ASSERT_EQ(markers.size(), 1u);
  EXPECT_TRUE(markers[0].commit);
  EXPECT_EQ(markers[0].producer, producer);
  const kafka::TransactionStamp decided = markers[0].stamp;
  expect_refused(add(producer, 0, AddCommand::Mode::kVerify), ErrorCode::kConcurrentTransactions);

  const Token parked = send(add(producer, 1));
  EXPECT_FALSE(results.contains(parked));
  const int before = batches;
  write_markers();
  EXPECT_EQ(results.at(parked).error, ErrorCode::kNone);
  EXPECT_GT(results.at(parked).stamp, decided);
  EXPECT_EQ(batches, before + 1);
  EXPECT_EQ(state().partitions, (PartitionSet{{"topic", 1}}));
}

TEST_F(TxnMachine, FailedMarkersAreRetriedWithTheSameStampAndParkingIsBounded) {
  const Producer producer = begin();
  call(add(producer, 1));
  call(end(producer, false));
  const kafka::TransactionStamp stamp = markers.at(0).stamp;
  std::vector<Token> parked;
  while (parked.size() < Machine::kMaxParkedPerId) parked.push_back(send(add(producer)));
  expect_refused(add(producer), ErrorCode::kConcurrentTransactions);
  write_markers({{"topic", 1}});
  EXPECT_TRUE(markers.empty());
  pass(milliseconds(500));
  for (Token token : parked) EXPECT_EQ(results.at(token).error, ErrorCode::kConcurrentTransactions);
  EXPECT_EQ(markers.at(0).partitions, (PartitionSet{{"topic", 1}}));
  EXPECT_EQ(markers.at(0).stamp, stamp);
}

TEST_F(TxnMachine, TheTotalsOfAScrapeFollowEachChange) {
  const auto expect = [&](const std::map<State, uint64_t>& ids, int64_t open, int64_t prepared) {
    Facts facts;
    machine->add_facts(facts);
    std::array<uint64_t, kStateCount> by_state{};
    for (const auto& [state, count] : ids) by_state[static_cast<size_t>(state)] = count;
    EXPECT_EQ(facts.ids_by_state, by_state);
    EXPECT_EQ(facts.oldest_open_ms, open);
    EXPECT_EQ(facts.oldest_prepared_ms, prepared);
  };
  for (const uint64_t idle : {10U, 100U}) {
    for (uint64_t i = 0; i < idle; ++i) call(init({}, std::to_string(i)));
    const int64_t start = now.wall.time_since_epoch().count();
    const Producer producer = begin();
    expect({{State::kEmpty, idle}, {State::kOngoing, 1}}, start, INT64_MAX);
    pass(milliseconds(5));
    call(end(producer, true));
    expect({{State::kEmpty, idle}, {State::kPrepareCommit, 1}}, start, start + 5);
    fail_over();
    expect({{State::kEmpty, idle}, {State::kPrepareCommit, 1}}, start, start + 5);
    write_markers();
    expect({{State::kEmpty, idle}, {State::kCompleteCommit, 1}}, INT64_MAX, INT64_MAX);
    pass(options.id_expiration + options.id_expiration_check);
    expect({}, INT64_MAX, INT64_MAX);
  }
}

class TxnMachineWithTrash : public TxnMachine {
 protected:
  // Commits a transaction while one of its two topics is in the trash.
  void commit_in_trash() {
    producer = call(init()).producer;
    ASSERT_EQ(add_to({deleted, {"other", 0}}), ErrorCode::kNone);
    ASSERT_EQ(call(end(producer, true)).error, ErrorCode::kNone);
    report({}, {deleted});
  }
  ErrorCode add_to(PartitionSet partitions, AddCommand::Mode mode = AddCommand::Mode::kFromClient) {
    return call(AddCommand{"t", producer, mode, std::move(partitions)}).error;
  }
  void report(const PartitionSet& failed, const PartitionSet& trashed) {
    ASSERT_EQ(markers.size(), 1u);
    const MarkerWrite write = std::exchange(markers, {}).front();
    send(MarkerReport{write.id, write.stamp, failed, trashed});
  }

  const NamedPartition deleted{"topic", 0, Uuid(std::array<uint8_t, 16>{1})};
  const NamedPartition namesake{"topic", 0, Uuid(std::array<uint8_t, 16>{2})};
  Producer producer;
};

TEST_F(TxnMachineWithTrash, S72_AMarkerIsKeptUntilItsTopicHasIt) {
  commit_in_trash();
  EXPECT_EQ(state().state, State::kCompleteCommit);
  // Neither another outcome, the id's expiry nor a new coordinator changes the marker.
  ASSERT_EQ(add_to({namesake}), ErrorCode::kNone);
  call(end(producer, false));
  report({}, {});
  pass(options.id_expiration + options.id_expiration_check);
  ASSERT_EQ(call(DescribeCommand{"t"}).error, ErrorCode::kTransactionalIdNotFound);
  fail_over();
  pass(milliseconds(0));
  report({}, {deleted});
  pass(milliseconds(1));
  EXPECT_TRUE(markers.empty());

  step([&](Effects& effects) { machine->reconcile_topics(now, effects); });  // the undelete
  pass(milliseconds(0));
  report({deleted}, {});
  pass(milliseconds(100));
  ASSERT_EQ(markers.size(), 1u);
  EXPECT_TRUE(markers[0].commit);
  EXPECT_EQ(markers[0].producer, producer);
  EXPECT_EQ(markers[0].partitions, PartitionSet{deleted});
  report({}, {});
  fail_over();
  pass(milliseconds(5000));
  EXPECT_TRUE(markers.empty());
}

TEST_F(TxnMachineWithTrash, AnUndeletedTopicJoinsNoTransactionBeforeItHasTheKeptMarker) {
  commit_in_trash();
  using enum AddCommand::Mode;
  for (const AddCommand::Mode mode : {kFromClient, kVerify, kFromLeader}) {
    EXPECT_EQ(add_to({deleted}, mode), ErrorCode::kConcurrentTransactions);
  }
  pass(milliseconds(0));
  const kafka::TransactionStamp sent = markers.at(0).stamp;
  report({}, {});
  const Result added = call(AddCommand{"t", producer, kFromClient, {deleted}});
  EXPECT_EQ(added.error, ErrorCode::kNone);
  EXPECT_GT(added.stamp, sent);
}

TEST_F(TxnMachineWithTrash, ALostCompleteRecordLosesNoKeptMarker) {
  commit_in_trash();
  log.pop_back();
  fail_over();
  ASSERT_EQ(state().state, State::kPrepareCommit);
  report({{"other", 0}}, {deleted});
  pass(milliseconds(250));
  ASSERT_EQ(markers.size(), 2u);
  EXPECT_TRUE(markers[0].partitions.contains(deleted));
  EXPECT_EQ(markers[1].partitions, PartitionSet{deleted});
}

TEST_F(TxnMachineWithTrash, AVerificationAddsTheTopicThatHasTakenAnAddedName) {
  producer = call(init()).producer;
  ASSERT_EQ(add_to({deleted}), ErrorCode::kNone);
  const NamedPartition other{"topic", 1, namesake.topic_id};
  EXPECT_EQ(call(AddCommand{"t", producer, AddCommand::Mode::kVerify, {namesake, other}}).missing,
            PartitionSet{other});
  fail_over();
  call(end(producer, true));
  EXPECT_EQ(markers.at(0).partitions, (PartitionSet{deleted, namesake}));
}

TEST_F(TxnMachine, AnUnknownIdIsRefusedOnlyAfterAWriteThatADeposedCoordinatorCannotCommit) {
  EXPECT_EQ(call(add({1, 0})).error, ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(call(end({1, 0}, true)).error, ErrorCode::kInvalidProducerIdMapping);
  ASSERT_EQ(log.size(), 2u);
  for (const coordinator::LogRecord& record : log) EXPECT_FALSE(record.value.has_value());
}

TEST_F(TxnMachine, WrongRequestsChangeNothing) {
  expect_refused(InitCommand{"t", 0, {}, 1}, ErrorCode::kInvalidTransactionTimeout);
  expect_refused(InitCommand{"t", 900'001, {}, 1}, ErrorCode::kInvalidTransactionTimeout);
  expect_refused(init({}, std::string(kMaxTransactionalIdBytes + 1, 'x')),
                 ErrorCode::kInvalidRequest);
  const Producer old = call(init()).producer;
  expect_refused(end(old, true), ErrorCode::kInvalidTxnState);
  expect_refused(end(old, false), ErrorCode::kInvalidTxnState);
  expect_refused(end(old, true, true), ErrorCode::kInvalidTxnState);
  const Producer producer = begin();
  expect_refused(init(old), ErrorCode::kProducerFenced);
  expect_refused(add(old), ErrorCode::kProducerFenced);
  expect_refused(end(old, false, true), ErrorCode::kProducerFenced);
  expect_refused(end({producer.id + 1, producer.epoch}, true),
                 ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(call(add(producer, 7, AddCommand::Mode::kVerify)).missing.size(), 1u);
  call(end(producer, true));
  expect_refused(end(producer, false), ErrorCode::kInvalidTxnState);
}

TEST_F(TxnMachine, ANewInstanceAbortsAndFencesTheOldOne) {
  const Producer old = begin();
  const Token second = send(init());
  EXPECT_FALSE(markers.at(0).commit);
  EXPECT_EQ(markers.at(0).producer.epoch, old.epoch + 1);
  expect_refused(end(old, false, true), ErrorCode::kProducerFenced);
  write_markers();
  EXPECT_EQ(results.at(second).producer, (Producer{old.id, 2}));
}

TEST_F(TxnMachine, ARepeatedEndSucceedsOnlyIfTheCoordinatorCanStillCommitRecords) {
  const Producer producer = begin();
  call(end(producer, true));
  write_markers();
  EXPECT_EQ(call(end(producer, true)).error, ErrorCode::kNone);

  Effects effects;
  machine->handle(++last_token, end(producer, true), now, effects);
  EXPECT_TRUE(effects.answers.empty());
  ASSERT_EQ(effects.appends.size(), 1u);
  step([&](Effects& next) {
    machine->append_failed(effects.appends[0].id, ErrorCode::kNotLeaderOrFollower, next);
  });
  EXPECT_NE(results.at(last_token).error, ErrorCode::kNone);
}

TEST_F(TxnMachine, RetriesGetTheSameResultFromANewCoordinator) {
  const Producer first = call(init()).producer;
  const Producer second = call(init(first)).producer;
  fail_over();
  EXPECT_EQ(call(init(first)).producer, second);
  call(add(second));
  const Producer third = call(end(second, true, true)).producer;
  EXPECT_EQ(third.epoch, second.epoch + 1);
  fail_over();
  EXPECT_EQ(markers.at(0).producer, third);
  EXPECT_EQ(markers.at(0).stamp.coordinator_epoch, leader_epoch);
  EXPECT_EQ(call(end(second, true, true)).producer, third);
  expect_refused(end(second, false, true), ErrorCode::kInvalidTxnState);
}

TEST_F(TxnMachine, ATimeoutSurvivesAFailoverAndAbortsWithANewEpoch) {
  const Producer producer = begin();
  pass(milliseconds(kTimeoutMs - 1));
  fail_over();
  EXPECT_EQ(state().state, State::kOngoing);
  pass(milliseconds(1));
  write_markers();
  EXPECT_EQ(state().state, State::kCompleteAbort);
  expect_refused(end(producer, true), ErrorCode::kProducerFenced);
  expect_refused(end(producer, true, true), ErrorCode::kProducerFenced);
  EXPECT_EQ(call(end(producer, false, true)).producer.epoch, producer.epoch + 1);
}

TEST_F(TxnMachine, AnExhaustedEpochGetsANewProducerId) {
  Metadata stored;
  stored.producer = {7, kFinalEpoch - 1};
  stored.timeout_ms = kTimeoutMs;
  log = {encode_record("t", &stored), encode_record("u", &stored)};
  fail_over();
  EXPECT_TRUE(call(InitCommand{"u", kTimeoutMs, {}, -1}).needs_producer_id);
  EXPECT_EQ(call(InitCommand{"u", kTimeoutMs, {}, 9}).producer, (Producer{9, 0}));

  call(add(stored.producer));
  EndCommand commit = end(stored.producer, true, true);
  EXPECT_TRUE(call(commit).needs_producer_id);
  commit.new_producer_id = 8;
  EXPECT_EQ(call(commit).producer, (Producer{8, 0}));
  fail_over();
  EXPECT_EQ(markers.at(0).producer, (Producer{7, kFinalEpoch}));
  write_markers();
  fail_over();
  EXPECT_EQ(call(end(stored.producer, true, true)).producer, (Producer{8, 0}));
  EXPECT_EQ(call(add({8, 0})).error, ErrorCode::kNone);
}

TEST_F(TxnMachine, LimitsRefuseMorePartitionsAndOnlyIdleIdsExpire) {
  options.max_ids = 2;
  options.max_partitions = 1;
  options.id_expiration = options.id_expiration_check = milliseconds(5000);
  fail_over();
  const Producer producer = begin();
  expect_refused(add(producer, 1), ErrorCode::kPolicyViolation);
  call(init({}, "idle"));
  pass(milliseconds(5000));
  fail_over();
  expect_refused(DescribeCommand{"idle"}, ErrorCode::kTransactionalIdNotFound);
  EXPECT_EQ(state().state, State::kOngoing) << "an open transaction does not expire";
  EXPECT_EQ(call(init({}, "third")).error, ErrorCode::kNone);
}

TEST_F(TxnMachine, AtTheLimitTheHeaviestUsersLongestIdleIdGivesWay) {
  options.max_ids = 4;
  fail_over();
  const auto take = [&](const std::string& id, const std::string& user) {
    pass(milliseconds(1));
    InitCommand command = init({}, id);
    command.user = user;
    return call(command).error;
  };
  take("old", "light");
  take("t", "heavy");
  EXPECT_EQ(call(add(state().producer)).error, ErrorCode::kNone);
  for (const char* id : {"1", "2", "3"}) EXPECT_EQ(take(id, "heavy"), ErrorCode::kNone);
  fail_over();
  std::set<std::string> ids;
  for (const auto& one : call(ListCommand{}).described) ids.insert(one.id);
  EXPECT_EQ(ids, (std::set<std::string>{"old", "t", "2", "3"}));
}

TEST_F(TxnMachine, AnUnfinishedTransactionIsNeverEvicted) {
  options.max_ids = 1;
  fail_over();
  const Producer producer = begin();
  expect_refused(init({}, "other"), ErrorCode::kPolicyViolation);
  call(end(producer, true));
  expect_refused(init({}, "other"), ErrorCode::kPolicyViolation);
  write_markers();
  EXPECT_EQ(call(init({}, "other")).error, ErrorCode::kNone);
}

TEST_F(TxnMachine, AUserWithoutMemoryReplacesItsOwnIds) {
  options.memory = std::make_shared<MemoryBudget>(1 << 20, 2000);
  fail_over();
  for (int i = 0; i < 20; ++i) {
    InitCommand command = init({}, std::to_string(i));
    command.user = i == 0 ? "light" : "heavy";
    EXPECT_EQ(call(command).error, ErrorCode::kNone);
  }
  EXPECT_EQ(call(ListCommand{}).described.size(), 6U);
  EXPECT_EQ(call(DescribeCommand{"0"}).error, ErrorCode::kNone);

  fail_over();
  MemoryCharge offsets(options.memory.get(), MemoryUse::kCoordinators, "heavy");
  offsets.set(2000);
  InitCommand command = init({}, "new");
  command.user = "heavy";
  expect_refused(command, ErrorCode::kPolicyViolation);  // the loaded ids may be anybody's
}

TEST_F(TxnMachine, AnIdleIdTakesUnderOneKiB) {
  constexpr size_t kIds = 2000;
  Metadata stored;
  stored.producer = {7, 1};
  stored.timeout_ms = kTimeoutMs;
  for (size_t i = 0; i < kIds; ++i) {
    log.push_back(encode_record(std::string(60, 'x') + std::to_string(i), &stored));
  }
  const size_t before = mallinfo2().uordblks;
  fail_over();
  EXPECT_LT(mallinfo2().uordblks, before + kIds * 512);
  EXPECT_EQ(call(ListCommand{}).described.size(), kIds);
}

TEST(TxnRecords, RoundTripAndSurviveDamage) {
  const auto random = seeded_random(5);
  const auto number = [&](uint64_t below) { return static_cast<int16_t>(random->below(below)); };
  for (int i = 0; i < 500; ++i) {
    Metadata stored;
    stored.producer = {number(3), number(kFinalEpoch)};
    if (random->chance(50)) stored.previous = {number(3), number(kFinalEpoch)};
    if (random->chance(20)) stored.next_producer_id = number(1000);
    stored.timeout_ms = 1 + number(1000);
    stored.state = static_cast<State>(number(kStateCount));
    stored.version = random->chance(50) ? int8_t{2} : int8_t{0};
    while (stored.open() && random->chance(70)) {
      stored.partitions.insert({std::to_string(number(3)), number(9)});
    }
    coordinator::LogRecord record = encode_record("id", &stored);
    const auto decoded = decode_record(record.key, record.value);
    ASSERT_TRUE(decoded.ok()) << decoded.status();
    EXPECT_EQ((*decoded)->id, "id");
    EXPECT_TRUE((*decoded)->metadata == stored) << i;

    std::string& value = *record.value;
    const std::string cut = value.substr(0, random->below(value.size()));
    EXPECT_TRUE(absl::IsDataLoss(decode_record(record.key, cut).status())) << i;
    value[random->below(value.size())] = static_cast<char>(random->next());
    const absl::Status status = decode_record(record.key, value).status();
    EXPECT_TRUE(status.ok() || absl::IsDataLoss(status)) << status;
  }
}

}  // namespace
}  // namespace barnabas::transaction
