// A group with ten thousand members: where there is room for it, it works like any other; where
// there is none, all of them are told so, and the groups beside it do not notice.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "broker/group/testing/group_world.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;
using std::chrono::seconds;

constexpr int kMembers = 10'000;

class LargeGroup : public testing::Test {
 protected:
  void TearDown() override { EXPECT_THAT(world_.violations(), testing::IsEmpty()); }

  explicit LargeGroup(size_t max_append_bytes = Options().max_append_bytes)
      : world_([&] {
          Options options;
          options.max_append_bytes = max_append_bytes;
          return options;
        }()) {}

  // Everybody asks to join; all are answered, and one of them leads.
  void gather() {
    for (int i = 0; i < kMembers; ++i) {
      joins_.push_back(world_.enter(GroupWorld::consumer("client-" + std::to_string(i))));
    }
    for (int second = 0; second < 70 && !world_.answered(joins_.back()); ++second) {
      world_.advance(seconds(1));
    }
    size_t leaders = 0;
    for (const Token join : joins_) {
      const auto answer = world_.get<JoinAnswer>(join);
      ASSERT_EQ(answer.error, ErrorCode::kNone);
      ASSERT_EQ(answer.generation, 1);
      if (answer.member_id != answer.leader) {
        ASSERT_TRUE(answer.members.empty());
        continue;
      }
      ++leaders;
      leader_ = answer;
    }
    ASSERT_EQ(leaders, 1U);
    ASSERT_EQ(leader_.members.size(), size_t{kMembers});
  }

  // Everybody asks for its part, the leader last; the tokens.
  std::vector<Token> divide() {
    SyncCommand command;
    command.group = "g";
    command.generation = 1;
    std::vector<Token> out;
    for (const JoinedMember& member : leader_.members) {
      if (member.member_id == leader_.member_id) continue;
      command.member_id = member.member_id;
      out.push_back(world_.sync(command));
    }
    for (const JoinedMember& member : leader_.members) {
      command.assignments.push_back({member.member_id, member.member_id});
    }
    command.member_id = leader_.member_id;
    out.push_back(world_.sync(command));
    return out;
  }

  GroupWorld world_;
  std::vector<Token> joins_;
  JoinAnswer leader_;
};

class LargeGroupWithRoom : public LargeGroup {
 protected:
  LargeGroupWithRoom() : LargeGroup(size_t{16} << 20) {}
};

TEST_F(LargeGroupWithRoom, EveryMemberGetsItsOwnPartAndTheGroupOutlivesItsCoordinator) {
  ASSERT_NO_FATAL_FAILURE(gather());
  std::vector<Token> parts = divide();
  ASSERT_EQ(parts.size(), size_t{kMembers});
  size_t at = 0;
  for (const JoinedMember& member : leader_.members) {
    const bool leads = member.member_id == leader_.member_id;
    const auto part = world_.get<SyncAnswer>(leads ? parts.back() : parts[at++]);
    ASSERT_EQ(part.error, ErrorCode::kNone);
    ASSERT_EQ(part.assignment, member.member_id);
  }
  world_.restart();
  EXPECT_EQ(world_.describe().state, GroupState::kStable);
  EXPECT_EQ(world_.describe().members.size(), size_t{kMembers});
  EXPECT_EQ(world_.beat(leader_.members[kMembers / 2].member_id, 1), ErrorCode::kNone);
  EXPECT_EQ(world_.beat(leader_.members[kMembers / 2].member_id, 2), ErrorCode::kIllegalGeneration);
  // All but that one fall silent; it is asked to join what is left.
  for (int second = 0; second < 15; second += 5) {
    world_.advance(seconds(5));
    world_.beat(leader_.members[kMembers / 2].member_id, 1);
  }
  EXPECT_EQ(world_.describe().members.size(), 1U);
  EXPECT_EQ(world_.beat(leader_.members[kMembers / 2].member_id, 1),
            ErrorCode::kRebalanceInProgress);
}

TEST_F(LargeGroup, WhatCannotBeStoredIsRefusedToAllOfThemAndOtherGroupsGoOn) {
  const auto others = world_.stable({GroupWorld::consumer("other", "beside")});
  ASSERT_NO_FATAL_FAILURE(gather());
  EXPECT_EQ(world_.beat(others[0], 1, "beside"), ErrorCode::kNone);
  for (const Token part : divide()) {
    ASSERT_EQ(world_.get<SyncAnswer>(part).error, ErrorCode::kUnknownServerError);
  }
  EXPECT_EQ(world_.describe().last_rebalance->kind, RebalanceKind::kAssignmentTooLarge);
  EXPECT_EQ(world_.beat(others[0], 1, "beside"), ErrorCode::kNone);
}

}  // namespace
}  // namespace barnabas::group
