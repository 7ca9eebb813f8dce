#include "raft/transport/gathered_appends.h"

#include <gtest/gtest.h>

namespace barnabas::raft {
namespace {

const VoterId kLeader{ControllerId{1}, Uuid()};
const VoterId kSecond{ControllerId{2}, Uuid()};
const VoterId kThird{ControllerId{3}, Uuid()};

Message append(const VoterId& to, int64_t previous, int count, int64_t commit = 0, int term = 5,
               size_t size = 10) {
  AppendRequest request{{LogIndex{previous}, Term{5}}, LogIndex{commit}, {}};
  for (int i = 1; i <= count; ++i) {
    request.entries.push_back(
        {LogIndex{previous + i}, Term{term}, Buffer::own(std::string(size, 'x'))});
  }
  return {kLeader, to, Term{term}, 1, std::move(request)};
}

// Sends as the node does: what was sent, message by message, is (receiver, previous, entries,
// commit).
class GatheredAppendsTest : public ::testing::Test {
 protected:
  struct Sent {
    int to;
    int64_t previous;
    size_t entries;
    int64_t commit;
    bool operator==(const Sent&) const = default;
  };
  bool join_or_hold(Message message) {
    if (gathered_.joined(message)) return true;
    EXPECT_FALSE(gathered_.take(message.to).has_value());
    gathered_.hold(std::move(message));
    return false;
  }
  static Sent sent(const Message& message) {
    const auto& append = std::get<AppendRequest>(message.body);
    int64_t expected = append.previous.index.value();
    for (const Entry& entry : append.entries) EXPECT_EQ(entry.index.value(), ++expected);
    return {message.to.id.value(), append.previous.index.value(), append.entries.size(),
            append.commit.value()};
  }
  GatheredAppends gathered_{100};
};

TEST_F(GatheredAppendsTest, AppendsThatContinueEachOtherAreOneWithTheNewestCommitIndex) {
  EXPECT_FALSE(join_or_hold(append(kSecond, 7, 1, 3)));
  EXPECT_TRUE(join_or_hold(append(kSecond, 8, 2, 4)));
  EXPECT_TRUE(join_or_hold(append(kSecond, 10, 1, 4)));
  const auto all = gathered_.take_all();
  ASSERT_EQ(all.size(), 1U);
  EXPECT_EQ(sent(all[0]), (Sent{2, 7, 4, 4}));
  EXPECT_TRUE(gathered_.empty());
}

TEST_F(GatheredAppendsTest, EachReceiverHasItsOwn) {
  EXPECT_FALSE(join_or_hold(append(kSecond, 7, 1)));
  EXPECT_FALSE(join_or_hold(append(kThird, 8, 1)));
  EXPECT_TRUE(join_or_hold(append(kSecond, 8, 1)));
  const auto first = gathered_.take(kThird);
  ASSERT_TRUE(first.has_value());
  EXPECT_EQ(sent(*first), (Sent{3, 8, 1, 0}));
  EXPECT_FALSE(gathered_.take(kThird).has_value());
  EXPECT_EQ(sent(*gathered_.take(kSecond)), (Sent{2, 7, 2, 0}));
}

TEST_F(GatheredAppendsTest, AGapARepetitionAnotherTermAndAnotherPreviousTermDoNotJoin) {
  EXPECT_FALSE(join_or_hold(append(kSecond, 7, 2)));
  Message gap = append(kSecond, 10, 1);
  EXPECT_FALSE(gathered_.joined(gap));
  Message again = append(kSecond, 7, 2);
  EXPECT_FALSE(gathered_.joined(again));
  Message later = append(kSecond, 9, 1, 0, 6);
  EXPECT_FALSE(gathered_.joined(later));
  Message other = append(kSecond, 9, 1);
  std::get<AppendRequest>(other.body).previous.term = Term{4};
  EXPECT_FALSE(gathered_.joined(other));
  EXPECT_EQ(std::get<AppendRequest>(other.body).entries.size(), 1U) << "it is as it was";
  EXPECT_EQ(sent(*gathered_.take(kSecond)), (Sent{2, 7, 2, 0}));
}

TEST_F(GatheredAppendsTest, WhatIsNoAppendOrHasNoEntriesDoesNotJoin) {
  EXPECT_FALSE(join_or_hold(append(kSecond, 7, 1)));
  Message question = append(kSecond, 8, 0);
  EXPECT_FALSE(GatheredAppends::is_append(question));
  EXPECT_FALSE(gathered_.joined(question));
  Message beat{kLeader, kSecond, Term{5}, 1, Heartbeat{}};
  EXPECT_FALSE(gathered_.joined(beat));
}

TEST_F(GatheredAppendsTest, OnlyUpToTheLimitOfBytesAndOneThatIsLargerGoesAlone) {
  EXPECT_FALSE(join_or_hold(append(kSecond, 0, 9)));
  EXPECT_TRUE(join_or_hold(append(kSecond, 9, 1)));
  Message over = append(kSecond, 10, 1);
  EXPECT_FALSE(gathered_.joined(over));
  EXPECT_EQ(sent(*gathered_.take(kSecond)), (Sent{2, 0, 10, 0}));
  gathered_.hold(append(kSecond, 10, 1, 0, 5, 500));
  Message behind = append(kSecond, 11, 1);
  EXPECT_FALSE(gathered_.joined(behind));
}

}  // namespace
}  // namespace barnabas::raft
