#include "broker/group/share/share_groups.h"

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <memory>
#include <random>
#include <set>

#include "broker/group/state/refusals.h"
#include "broker/group/testing/fake_catalog.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;
using Kind = ShareOperation::Kind;
using std::chrono::seconds;

// ShareGroups with a log that commits when told to.
class ShareRig {
 public:
  ShareRig() { reload(); }

  template <class Command>
  Token send(Command command) {
    Effects effects;
    shares->handle(++tokens_, std::move(command), now, effects);
    take(effects);
    return tokens_;
  }
  template <class Command>
  typename Command::Answer call(Command command) {
    const Token token = send(std::move(command));
    commit_all();
    return std::get<typename Command::Answer>(answers.at(token));
  }
  GroupKind::Removal remove(const std::string& group) {
    Effects effects;
    const GroupKind::Removal removal = shares->remove(group, now, effects);
    take(effects);
    return removal;
  }
  void pass(Duration time) {
    now.steady += time;
    Effects effects;
    shares->tick(now, effects);
    take(effects);
  }
  // Returns the number of lookups in the catalog.
  size_t topic_deleted(const std::string& topic) {
    catalog->lookups = 0;
    Effects effects;
    shares->topic_deleted(topic, now, effects);
    take(effects);
    return catalog->lookups;
  }
  void commit_one() {
    if (pending.empty()) return;
    for (LogRecord& record : pending.front().records) log.push_back(std::move(record));
    Effects effects;
    table->uncommitted.commit_through(pending.front().id, now, effects);
    pending.pop_front();
    take(effects);
  }
  void commit_all() {
    while (!pending.empty()) commit_one();
  }
  // Another coordinator takes over. Uncommitted appends are lost.
  void reload() {
    if (table != nullptr) {
      for (const Answer& waiting : table->uncommitted.drop()) {
        answers.emplace(waiting.token, failure(waiting.result, ErrorCode::kNotCoordinator));
      }
    }
    pending.clear();
    now.steady += seconds(1);
    table = std::make_unique<GroupTable>(Options{.catalog = catalog});
    shares = std::make_unique<ShareGroups>(*table);
    for (const LogRecord& record : log) EXPECT_TRUE(shares->replay(record.key, record.value).ok());
    Effects effects;
    shares->loaded(now, effects);
  }
  void compact() {
    std::set<std::string> seen;
    std::vector<LogRecord> kept;
    for (auto record = log.rbegin(); record != log.rend(); ++record) {
      if (seen.insert(record->key).second) kept.insert(kept.begin(), *record);
    }
    log = std::move(kept);
  }
  std::string stored() const {
    std::string text;
    shares->add_stored_state(text);
    return text;
  }

  const std::shared_ptr<FakeCatalog> catalog = std::make_shared<FakeCatalog>();
  Now now{Instant() + seconds(100), WallTime()};
  std::unique_ptr<GroupTable> table;
  std::unique_ptr<ShareGroups> shares;
  std::vector<LogRecord> log;
  std::deque<Append> pending;
  std::map<Token, Result> answers;

 private:
  void take(Effects& effects) {
    for (Append& append : effects.appends) pending.push_back(std::move(append));
    for (Answer& answer : effects.answers) {
      EXPECT_TRUE(answers.emplace(answer.token, std::move(answer.result)).second);
    }
  }

  Token tokens_ = 0;
};

ShareHeartbeatCommand share_join(const std::string& member,
                                 std::vector<std::string> topics = {"jobs"}) {
  return {.group = "g", .member_id = member, .topics = std::move(topics)};
}
ShareHeartbeatCommand share_beat(const std::string& member, int32_t epoch) {
  return {.group = "g", .member_id = member, .member_epoch = epoch};
}

class ShareGroupsTest : public testing::Test, protected ShareRig {
 protected:
  // Joins, and initializes the state if asked to.
  ShareHeartbeatAnswer settle(const std::string& member) {
    ShareHeartbeatAnswer answer = call(share_join(member));
    if (!answer.initialize.has_value()) return answer;
    call(EndShareOperationCommand{.group = "g", .id = answer.initialize->id});
    return call(share_beat(member, answer.member_epoch));
  }

  const Uuid jobs = catalog->set_topic("jobs", 2);
};

TEST_F(ShareGroupsTest, AssignsPartitionsOnlyAfterTheirStateIsInitialized) {
  const Token token = send(share_join("a"));
  EXPECT_FALSE(answers.contains(token)) << "the partitions are not durably tracked yet";
  commit_all();
  const auto joined = std::get<ShareHeartbeatAnswer>(answers.at(token));
  EXPECT_EQ(joined.assignment, PartitionSet());
  EXPECT_EQ(joined.heartbeat_interval_ms, kShareEagerHeartbeat.count());
  call(EndShareOperationCommand{
      "g", joined.initialize.value().id, {jobs}, ErrorCode::kCoordinatorNotAvailable});
  EXPECT_FALSE(call(share_beat("a", joined.member_epoch)).initialize.has_value());
  pass(kShareInitializeRetry);
  call(EndShareOperationCommand{"g",
                                call(share_beat("a", joined.member_epoch)).initialize.value().id});
  const auto assigned = call(share_beat("a", joined.member_epoch));
  EXPECT_EQ(assigned.assignment, (PartitionSet{{jobs, 0}, {jobs, 1}}));
  EXPECT_EQ(assigned.heartbeat_interval_ms, 5000);
  const size_t records = log.size();
  EXPECT_FALSE(call(share_beat("a", assigned.member_epoch)).assignment.has_value());
  EXPECT_EQ(log.size(), records) << "a steady heartbeat writes nothing";
}

TEST(ShareGroupCosts, ADeletionChecksOnlyTheGroupsOfItsTopic) {
  for (const int size : {10, 100}) {
    for (const bool reloads : {false, true}) {
      ShareRig rig;
      const auto track = [&](const std::string& group, std::vector<TopicInfo> topics) {
        rig.call(BeginShareOperationCommand{group, Kind::kReset, std::move(topics)});
      };
      const auto create = [&](const std::string& name) {
        return TopicInfo{rig.catalog->set_topic(name, 1), name, 1};
      };
      std::vector<TopicInfo> all;
      for (int i = 0; i < size; ++i) {
        all.push_back(create("t" + std::to_string(i)));
        track(std::to_string(i), {all.back()});
      }
      track("wide", all);
      track("narrow", {create("deleted")});
      if (reloads) rig.reload();

      rig.catalog->move_to_trash("t1");
      EXPECT_EQ(rig.topic_deleted("t1"), 2U);
      EXPECT_TRUE(rig.pending.empty());
      rig.catalog->delete_topic("deleted");
      EXPECT_EQ(rig.topic_deleted("deleted"), 2U);
      EXPECT_EQ(rig.pending.size(), 1U);
      EXPECT_EQ(rig.stored().find("deleted"), std::string::npos);
      EXPECT_EQ(rig.topic_deleted("deleted"), 0U);
    }
  }
}

TEST_F(ShareGroupsTest, ADeletedGroupLeavesTheIndexOfTopics) {
  call(share_join("a"));
  EXPECT_EQ(topic_deleted("jobs"), 1U);
  call(share_beat("a", kLeaveEpoch));
  pass(kShareOperationTimeout);
  const auto begun = call(BeginShareOperationCommand{"g", Kind::kDeleteGroup, {}});
  call(EndShareOperationCommand{"g", begun.operation.id});
  ASSERT_FALSE(shares->has("g"));
  EXPECT_EQ(topic_deleted("jobs"), 0U);
}

TEST_F(ShareGroupsTest, ToleratesLostResponsesAndFencesOtherEpochs) {
  const int32_t epoch = settle("a").member_epoch;
  for (const char* other : {"b", "c"}) {
    settle(other);
    EXPECT_TRUE(call(share_beat("a", epoch)).assignment.has_value());
  }
  EXPECT_EQ(call(share_beat("a", epoch + 1)).error, ErrorCode::kFencedMemberEpoch);
  EXPECT_EQ(call(share_beat("a", 99)).error, ErrorCode::kFencedMemberEpoch);
  EXPECT_EQ(call(share_beat("z", epoch)).error, ErrorCode::kUnknownMemberId);
  pass(seconds(45));
  EXPECT_TRUE(call(DescribeShareGroupCommand{"g"}).members.empty());
}

TEST_F(ShareGroupsTest, RefusesInvalidAndOversizedJoinsWithoutWriting) {
  ShareHeartbeatCommand long_group = share_join("a");
  long_group.group.assign(kMaxShareIdBytes + 1, 'g');
  EXPECT_EQ(call(long_group).error, ErrorCode::kInvalidGroupId);
  EXPECT_EQ(call(share_join("")).error, ErrorCode::kInvalidRequest);
  EXPECT_EQ(call(share_join("a", {})).error, ErrorCode::kInvalidRequest);
  EXPECT_EQ(call(share_beat("a", -2)).error, ErrorCode::kInvalidRequest);
  EXPECT_EQ(call(share_beat("a", 1)).error, ErrorCode::kGroupIdNotFound);
  std::vector<std::string> many;
  for (char c = 'a'; c < 'k'; ++c) many.emplace_back(30'000, c);
  EXPECT_EQ(call(share_join("a", many)).error, ErrorCode::kInvalidRequest);
  catalog->set_topic("wide", kMaxShareGroupPartitions + 1);
  EXPECT_EQ(call(share_join("a", {"wide"})).error, ErrorCode::kInvalidRequest);
  table->find_or_create("g");
  EXPECT_EQ(call(share_join("a")).message, "Group g is not a share group.");
  EXPECT_TRUE(log.empty());
}

TEST_F(ShareGroupsTest, LimitsItsSize) {
  catalog->set_settings(metadata::ShareGroupSettings{.max_size = 1});
  settle("a");
  EXPECT_EQ(call(share_join("b")).error, ErrorCode::kGroupMaxSizeReached);
  EXPECT_EQ(call(share_join("a")).error, ErrorCode::kNone);
}

TEST_F(ShareGroupsTest, MembersAndOffsetChangesExcludeEachOther) {
  settle("a");
  const BeginShareOperationCommand reset{"g", Kind::kReset, {*catalog->topic(jobs)}};
  EXPECT_EQ(call(reset).error, ErrorCode::kNonEmptyGroup);
  call(share_beat("a", kLeaveEpoch));
  const uint64_t id = call(reset).operation.id;
  EXPECT_EQ(call(reset).error, ErrorCode::kCoordinatorLoadInProgress);
  EXPECT_EQ(call(share_join("a")).error, ErrorCode::kCoordinatorLoadInProgress);
  pass(kShareOperationTimeout);
  EXPECT_EQ(call(share_join("a")).error, ErrorCode::kNone);
  EXPECT_EQ(call(EndShareOperationCommand{"g", id}).error, ErrorCode::kCoordinatorNotAvailable);
}

TEST_F(ShareGroupsTest, IsDeletedOnlyAfterItsStateIsErased) {
  settle("a");
  EXPECT_EQ(remove("g").error, ErrorCode::kNonEmptyGroup);
  call(share_beat("a", kLeaveEpoch));
  EXPECT_EQ(remove("g").error, kShareStateRemains);
  const BeginShareOperationCommand deletion{"g", Kind::kDeleteGroup};
  call(EndShareOperationCommand{
      "g", call(deletion).operation.id, {jobs}, ErrorCode::kCoordinatorNotAvailable});
  reload();
  const ShareOperation again = call(deletion).operation;
  EXPECT_EQ(again.topics, (std::vector<TopicInfo>{{jobs, "jobs", 2}}));
  call(EndShareOperationCommand{"g", again.id});
  reload();
  EXPECT_FALSE(shares->has("g"));
}

TEST_F(ShareGroupsTest, DamagedRecordsAreErrors) {
  settle("a");
  for (const LogRecord& record : log) {
    for (size_t size = 0; size < record.value.value().size(); ++size) {
      ShareGroupMap groups;
      EXPECT_TRUE(
          absl::IsDataLoss(replay_share_record(record.key, record.value->substr(0, size), groups)));
    }
  }
}

// Members, an administrator and a store of delivery state, under lost responses, failed operations,
// changing topics and new coordinators.
class ShareWorld : private ShareRig {
 public:
  explicit ShareWorld(uint32_t seed) : random_(seed) { catalog->set_topic("jobs", 2); }

  void run() {
    for (int step = 0; step < 300; ++step) {
      act();
      deliver(/*reliably=*/false);
    }
    for (int round = 0; round < 8; ++round) {
      pass(seconds(10));
      for (const auto& [id, member] : members_) heartbeat(id);
      for (int i = 0; i < 2; ++i) {
        commit_all();
        deliver(/*reliably=*/true);
      }
    }
    check_converged();
    const std::string before = stored();
    compact();
    reload();
    EXPECT_EQ(stored(), before);
  }

 private:
  struct Member {
    std::vector<std::string> topics;
    int32_t epoch = kJoinEpoch;
    PartitionSet assigned = {};
    Token waiting = 0;
  };

  bool chance(uint32_t one_in) { return random_() % one_in == 0; }

  void heartbeat(const std::string& id) {
    Member& member = members_.at(id);
    if (member.waiting != 0) return;
    ShareHeartbeatCommand command = share_beat(id, member.epoch);
    command.topics = member.topics;
    member.waiting = send(command);
  }

  void act() {
    const std::string id(1, static_cast<char>('a' + random_() % 4));
    const std::string topic = chance(2) ? "jobs" : "mail";
    const auto info = catalog->topic_by_name(topic);
    const uint32_t action = random_() % 32;
    if (action < 10) {
      Member& member = members_[id];
      if (member.topics.empty() || chance(8)) member.topics = {topic, chance(2) ? "jobs" : "mail"};
      heartbeat(id);
    } else if (action < 18) {
      commit_one();
    } else if (action < 20) {
      for (const auto& [each, member] : members_) {
        if (!chance(8)) send(share_beat(each, kLeaveEpoch));
      }
      members_.clear();
    } else if (action < 23) {
      pass(seconds(random_() % 12));
    } else if (action < 25) {
      catalog->set_topic(topic, info.has_value() ? info->partitions + 1 : 1);
    } else if (action < 26) {
      catalog->delete_topic(topic);
    } else if (action < 27) {
      if (chance(2)) compact();
      reload();
      check_tracked();
    } else if (info.has_value()) {
      const auto kind = static_cast<Kind>(1 + random_() % 3);
      changes_.insert(send(BeginShareOperationCommand{"g", kind, {*info}}));
    }
  }

  void carry_out(const ShareOperation& operation, bool reliably) {
    EndShareOperationCommand end{"g", operation.id};
    for (const TopicInfo& topic : operation.topics) {
      const bool fails = !reliably && chance(4);
      for (int32_t index = 0; index < topic.partitions; ++index) {
        if (fails && chance(2)) continue;
        if (operation.kind == Kind::kInitialize || operation.kind == Kind::kReset) {
          state_.insert({topic.id, index});
        } else {
          state_.erase({topic.id, index});
        }
      }
      if (!fails) continue;
      end.failed.push_back(topic.id);
      end.cause = ErrorCode::kCoordinatorNotAvailable;
    }
    if (reliably || !chance(10)) send(end);
  }

  void deliver(bool reliably) {
    for (auto& [token, result] : std::exchange(answers, {})) {
      if (const auto* begun = std::get_if<ShareOperationAnswer>(&result)) {
        if (changes_.erase(token) > 0 && begun->error == ErrorCode::kNone) {
          carry_out(begun->operation, reliably);
        }
        continue;
      }
      const auto& answer = std::get<ShareHeartbeatAnswer>(result);
      for (const PartitionId& id : answer.assignment.value_or(PartitionSet())) {
        EXPECT_TRUE(state_.contains(id)) << "an assigned partition has no state";
      }
      if (answer.initialize.has_value()) carry_out(*answer.initialize, reliably);
      for (auto& [id, member] : members_) {
        if (member.waiting != token) continue;
        member.waiting = 0;
        if (answer.error == ErrorCode::kNotCoordinator || (!reliably && chance(5))) continue;
        member.epoch = answer.error == ErrorCode::kNone ? answer.member_epoch : kJoinEpoch;
        if (answer.assignment.has_value()) member.assigned = *answer.assignment;
      }
    }
  }

  // A deletion finds all state.
  void check_tracked() {
    const auto described = call(DescribeShareGroupCommand{"g"});
    answers.erase(std::prev(answers.end()));
    for (const PartitionId& id : state_) {
      if (!catalog->topic(id.topic).has_value()) continue;
      const auto topic = std::ranges::find(described.topics, id.topic, &TopicInfo::id);
      EXPECT_TRUE(topic != described.topics.end() && id.index < topic->partitions);
    }
  }

  void check_converged() {
    std::set<PartitionId> subscribed, assigned;
    for (const auto& [id, member] : members_) {
      std::set<PartitionId> own;
      for (const std::string& name : member.topics) {
        const TopicInfo topic = catalog->topic_by_name(name).value_or(TopicInfo());
        for (int32_t index = 0; index < topic.partitions; ++index) own.insert({topic.id, index});
      }
      EXPECT_EQ(member.assigned.empty(), own.empty()) << id;
      EXPECT_TRUE(std::ranges::includes(own, member.assigned)) << id;
      assigned.insert(member.assigned.begin(), member.assigned.end());
      subscribed.merge(own);
    }
    EXPECT_EQ(assigned, subscribed);
    EXPECT_EQ(call(DescribeShareGroupCommand{"g"}).members.size(), members_.size());
  }

  std::mt19937 random_;
  std::map<std::string, Member> members_;
  std::set<Token> changes_;
  std::set<PartitionId> state_;
};

TEST(ShareGroupProperties, HoldUnderFaults) {
  for (uint32_t seed = 0; seed < 150 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    ShareWorld(seed).run();
  }
}

}  // namespace
}  // namespace barnabas::group
