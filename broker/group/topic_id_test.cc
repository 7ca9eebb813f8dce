// Committed offsets belong to a topic id, also if the shard misses the topic's deletion.

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/shard.h"
#include "broker/group/state/group_records.h"
#include "broker/group/testing/fake_catalog.h"

namespace barnabas::group {
namespace {

class OffsetTopicIds : public ::testing::Test {
 protected:
  OffsetTopicIds() { reload(); }

  // Another broker becomes the coordinator.
  void reload(bool stores_ids = true) {
    machine.emplace(Options{.catalog = stores_ids ? catalog : nullptr}, *random);
    for (const Append& append : log) {
      const auto* guard = std::get_if<partition::TransactionGuard>(&append.transaction);
      for (const auto& [key, value] : append.records) {
        ASSERT_TRUE((guard == nullptr ? machine->replay(key, value)
                                      : machine->replay_transactional(guard->producer, key, value))
                        .ok());
      }
      if (const auto* end = std::get_if<partition::MarkerArgs>(&append.transaction)) {
        machine->replay_marker(end->marker.producer, end->marker.commit);
      }
    }
    Effects effects;
    machine->loaded(now, effects);
    reconcile();
  }
  void reconcile() {
    Effects effects;
    machine->reconcile_topics(now, effects);
    store(effects);
  }
  // Notifies the shard of a change in the trash, as the runtime does.
  void trash_changed(const Uuid& id, bool deleted = false) {
    Effects effects;
    if (deleted) machine->topic_deleted("t", now, effects);
    machine->topics_changed({id}, /*trash_changed=*/true, now, effects);
    store(effects);
  }
  void store(Effects& effects) {
    while (!effects.appends.empty()) {
      for (Append& append : std::exchange(effects.appends, {})) {
        log.push_back(std::move(append));
        machine->committed(log.back().id, now, effects);
      }
    }
  }
  Result run(Command command) {
    Effects effects;
    machine->handle(1, std::move(command), now, effects);
    store(effects);
    return effects.answers.at(0).result;
  }
  kafka::ErrorCode commit(int64_t offset, bool transactional = false, int64_t retention_ms = -1) {
    CommitOffsetsCommand command;
    command.group = "g";
    command.retention_ms = retention_ms;
    command.topics = {{"t", {{0, offset, -1, ""}}, topic_id}};
    if (transactional) command.transaction = partition::TransactionGuard{.producer = ProducerId{4}};
    return std::get<CommitOffsetsAnswer>(run(command)).topics.at(0).partitions.at(0).error;
  }
  void commit_transaction() {
    run(MarkerCommand{{.marker = {ProducerId{4}, ProducerEpoch{0}, true, 0}}});
  }
  int64_t fetch() {
    const std::vector<TopicPartitions> topics = {{"t", {0}}};
    const int64_t offset =
        std::get<FetchOffsetsAnswer>(run(FetchOffsetsCommand{"g", topics, false}))
            .topics.at(0)
            .partitions.at(0)
            .offset;
    EXPECT_EQ(std::get<FetchOffsetsAnswer>(run(FetchOffsetsCommand{"g", std::nullopt, false}))
                  .topics.empty(),
              offset == -1);
    return offset;
  }
  FetchedOffset fetch_stable(const std::string& topic) {
    const FetchOffsetsCommand command{"g", std::vector<TopicPartitions>{{topic, {0}}}, true};
    return std::get<FetchOffsetsAnswer>(run(command)).topics.at(0).partitions.at(0);
  }
  // Deletes the topic with the committed offset 2 and the pending offset 10. Returns its id.
  Uuid delete_during_transaction() {
    commit(2);
    commit(10, /*transactional=*/true);
    catalog->move_to_trash("t");
    Effects effects;
    machine->topic_deleted("t", now, effects);
    store(effects);
    reconcile();
    return topic_id;
  }
  Uuid recreate() {
    catalog->delete_topic("t");
    return catalog->set_topic("t", 1);
  }
  std::optional<StoredOffset> last_record() const {
    const LogRecord& record = log.back().records.at(0);
    return std::get<OffsetRecord>(decode_record(record.key, record.value).value()).change.value;
  }

  const std::shared_ptr<FakeCatalog> catalog = std::make_shared<FakeCatalog>();
  Uuid topic_id = catalog->set_topic("t", 1);
  const std::unique_ptr<Random> random = seeded_random(1);
  const Now now{Instant(), WallTime(std::chrono::milliseconds(1000))};
  std::vector<Append> log;
  std::optional<Shard> machine;
};

TEST_F(OffsetTopicIds, ATopicThatWasRecreatedDuringAFailoverHasNoOffsets) {
  for (const int64_t retention_ms : {-1, 5000}) {
    commit(100, false, retention_ms);
    EXPECT_EQ(last_record()->expire_timestamp_ms, retention_ms < 0 ? -1 : 6000);
    reload();
    EXPECT_EQ(fetch(), 100);
    topic_id = recreate();
    EXPECT_EQ(fetch(), -1) << "even before the tombstone";
    reload();
    EXPECT_EQ(fetch(), -1);
    EXPECT_FALSE(last_record().has_value());
  }
}

TEST_F(OffsetTopicIds, ATransactionCannotCommitTheOffsetOfADeletedTopic) {
  commit(100, /*transactional=*/true);
  recreate();
  reload();
  commit_transaction();
  EXPECT_EQ(fetch(), -1);
  EXPECT_EQ(commit(101, /*transactional=*/true), kafka::ErrorCode::kUnknownTopicOrPartition);
}

TEST_F(OffsetTopicIds, ALateDeletionSparesTheOffsetsOfTheNewTopic) {
  for (const bool transactional : {false, true}) {
    commit(100);
    topic_id = recreate();
    commit(7, transactional);
    Effects effects;
    machine->topic_deleted("t", now, effects);
    store(effects);
    commit_transaction();
    reload();
    EXPECT_EQ(fetch(), 7);
  }
}

TEST_F(OffsetTopicIds, S71_OffsetsWaitInTheTrashWhileANamesakeCommits) {
  commit(100);
  const Uuid old = topic_id;
  catalog->move_to_trash("t");
  topic_id = catalog->set_topic("t", 1);
  EXPECT_EQ(fetch(), -1);
  commit(7);  // before the shard hears of the deletion
  reload();
  EXPECT_EQ(fetch(), 7);

  catalog->undelete(old, "u");
  const FetchOffsetsCommand of_old{"g", std::vector<TopicPartitions>{{"u", {0}}}, false};
  const auto fetch_old = [&] {
    return std::get<FetchOffsetsAnswer>(run(of_old)).topics.at(0).partitions.at(0).offset;
  };
  EXPECT_EQ(fetch_old(), 100) << "even before it has moved back";
  reload();
  EXPECT_EQ(fetch_old(), 100);
  EXPECT_EQ(fetch(), 7);
  EXPECT_EQ(machine->statistics().offsets, 2U);
}

TEST_F(OffsetTopicIds, ATransactionCommitsItsOffsetIntoTheTrash) {
  const Uuid old = delete_during_transaction();
  reload();
  commit_transaction();
  EXPECT_EQ(fetch(), -1);
  EXPECT_EQ(machine->statistics().offsets, 1U);
  catalog->undelete(old, "t");
  reload();
  EXPECT_EQ(fetch(), 10);
}

TEST_F(OffsetTopicIds, AnAbortLeavesTheEarlierOffsetInTheTrash) {
  const Uuid old = delete_during_transaction();
  run(MarkerCommand{{.marker = {ProducerId{4}, ProducerEpoch{0}, false, 0}}});
  EXPECT_EQ(machine->statistics().offsets, 1U);
  catalog->undelete(old, "t");
  reconcile();
  EXPECT_EQ(fetch(), 2);
}

TEST_F(OffsetTopicIds, APendingOffsetFollowsItsTopicToANewName) {
  catalog->undelete(delete_during_transaction(), "u");
  reconcile();
  EXPECT_EQ(fetch_stable("u").error, kafka::ErrorCode::kUnstableOffsetCommit);
  commit_transaction();
  EXPECT_EQ(fetch_stable("u").offset, 10);
  reload();
  EXPECT_EQ(fetch_stable("u").offset, 10);
  EXPECT_EQ(machine->statistics().offsets, 1U);
}

TEST_F(OffsetTopicIds, S86_APendingOffsetSurvivesTheCommitsOfANamesake) {
  for (const bool transactional : {false, true}) {
    log.clear();
    reload();
    const Uuid old = delete_during_transaction();
    topic_id = catalog->set_topic("t", 1);
    EXPECT_EQ(fetch_stable("t").error, kafka::ErrorCode::kNone);
    commit(7, transactional);
    reload();
    commit_transaction();
    const std::string name = transactional ? "u" : "v";
    catalog->undelete(old, name);
    reload();
    EXPECT_EQ(fetch_stable(name).offset, 10);
    EXPECT_EQ(fetch_stable("t").offset, 7);
    EXPECT_EQ(machine->statistics().offsets, 2U);
  }
}

TEST_F(OffsetTopicIds, APurgeDeletesAPendingOffset) {
  catalog->purge(delete_during_transaction());
  reconcile();
  commit_transaction();
  EXPECT_EQ(machine->statistics().offsets, 0U);
}

TEST_F(OffsetTopicIds, APurgeDeletesTheOffsetsInTheTrash) {
  commit(100);
  catalog->move_to_trash("t");
  reconcile();
  EXPECT_EQ(fetch(), -1);
  EXPECT_EQ(machine->statistics().offsets, 1U);
  catalog->purge(topic_id);
  reconcile();
  EXPECT_EQ(machine->statistics().offsets, 0U);
}

TEST_F(OffsetTopicIds, TheTrashCostsTheSameWithTenTimesTheTopics) {
  std::vector<size_t> lookups;
  for (const size_t others : {10U, 100U}) {
    log.clear();
    reload();
    topic_id = recreate();
    for (size_t i = 0; i < others; ++i) {
      const std::string name = "other" + std::to_string(i);
      CommitOffsetsCommand command;
      command.topics = {{name, {{0, 1, -1, ""}}, catalog->set_topic(name, 1)}};
      for (const std::string& group : {std::string("g"), name}) {
        command.group = group;
        run(command);
      }
    }
    commit(2);
    commit(10, /*transactional=*/true);
    catalog->lookups = 0;

    catalog->move_to_trash("t");
    trash_changed(topic_id, /*deleted=*/true);
    commit_transaction();
    EXPECT_EQ(machine->statistics().offsets, 2 * others + 1);
    catalog->undelete(topic_id, "t");
    trash_changed(topic_id);
    EXPECT_EQ(machine->statistics().offsets, 2 * others + 1);
    const size_t before_fetch = catalog->lookups;
    EXPECT_EQ(fetch_stable("t").offset, 10);
    catalog->lookups = before_fetch;
    catalog->move_to_trash("t");
    trash_changed(topic_id, /*deleted=*/true);
    catalog->purge(topic_id);
    trash_changed(topic_id);
    EXPECT_EQ(machine->statistics().offsets, 2 * others);
    lookups.push_back(catalog->lookups);
  }
  EXPECT_EQ(lookups[0], lookups[1]);
}

TEST_F(OffsetTopicIds, APurgeFindsACopyThatIsNotCommittedYet) {
  commit(100);
  catalog->move_to_trash("t");
  Effects effects;
  machine->topic_deleted("t", now, effects);
  catalog->purge(topic_id);
  machine->topics_changed({topic_id}, /*trash_changed=*/true, now, effects);
  store(effects);
  EXPECT_EQ(machine->statistics().offsets, 0U);
}

TEST_F(OffsetTopicIds, AnUndeleteKeepsTheOffsetsOfANamesakeWhoseDeletionIsNotReportedYet) {
  commit(100);
  const Uuid old = topic_id;
  catalog->move_to_trash("t");
  trash_changed(old, /*deleted=*/true);
  topic_id = catalog->set_topic("t", 1);
  commit(7);
  catalog->move_to_trash("t");
  catalog->undelete(old, "t");
  trash_changed(old);
  trash_changed(topic_id, /*deleted=*/true);
  catalog->undelete(topic_id, "u");
  trash_changed(topic_id);
  EXPECT_EQ(fetch_stable("t").offset, 100);
  EXPECT_EQ(fetch_stable("u").offset, 7);
  EXPECT_EQ(machine->statistics().offsets, 2U);
}

TEST_F(OffsetTopicIds, AnOffsetFromTheTrashSupersedesNoNewerCommit) {
  for (const bool transactional : {false, true}) {
    commit(100);
    catalog->move_to_trash("t");
    reconcile();
    catalog->undelete(topic_id, "t");
    commit(101, transactional);
    reconcile();
    commit_transaction();
    reload();
    EXPECT_EQ(fetch(), 101);
    EXPECT_EQ(machine->statistics().offsets, 1U);
  }
}

TEST_F(OffsetTopicIds, AnOffsetWithoutAnIdGetsOne) {
  reload(/*stores_ids=*/false);
  commit(100);
  StoredOffset expected = last_record().value();
  EXPECT_TRUE(expected.topic_id.is_none());
  reload();
  expected.topic_id = topic_id;
  EXPECT_EQ(last_record(), expected);
  recreate();
  reload();
  EXPECT_EQ(fetch(), -1);
}

TEST_F(OffsetTopicIds, GivingIdsDoesNotOverrideAnOpenTransaction) {
  reload(/*stores_ids=*/false);
  commit(100);
  commit(200, /*transactional=*/true);
  reload();
  commit_transaction();
  reload();
  EXPECT_EQ(fetch(), 200);
  EXPECT_EQ(last_record()->topic_id, topic_id);
}

}  // namespace
}  // namespace barnabas::group
