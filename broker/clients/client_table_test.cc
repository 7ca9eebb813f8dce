#include "broker/clients/client_table.h"

#include <gtest/gtest.h>

#include "common/random.h"

namespace barnabas::clients {
namespace {

using std::chrono::seconds;

class ClientTableTest : public testing::Test, public Clock {
 protected:
  Instant now() const override { return now_; }
  WallTime wall() const override { return {}; }
  std::shared_ptr<Account> open(const std::string& client_id) {
    return table_->open({.client_id = client_id}, "IN");
  }

  Instant now_{seconds(1000)};
  std::shared_ptr<ClientTable> table_ = std::make_shared<ClientTable>(*this, /*limit=*/3);
};

TEST_F(ClientTableTest, ConnectionsOfOneIdentityShareAnAccountThatOutlivesThem) {
  {
    const auto first = open("a");
    EXPECT_EQ(open("a").get(), first.get());
    EXPECT_EQ(table_->rows().at(0).connections, 1);
  }
  now_ += kClosedClientKept;
  EXPECT_EQ(table_->rows().at(0).account->activity(now_).counters[kConnections].total(), 2);
  now_ += seconds(1);
  EXPECT_TRUE(table_->rows().empty());
}

TEST_F(ClientTableTest, AFullTableForgetsClosedClientsAndThenSharesOneAccount) {
  open("closed");
  const std::vector<std::shared_ptr<Account>> connected = {open("a"), open("b"), open("c")};
  EXPECT_EQ(connected[2]->identity.client_id, "c");
  const auto further = open("d");
  EXPECT_EQ(further->identity, Identity());
  EXPECT_EQ(open("e").get(), further.get());
  EXPECT_EQ(table_->counts().overflows, 2u);
  table_.reset();  // connections may close later
}

TEST_F(ClientTableTest, CountsEachOpenConnectionWithinItsLimit) {
  const auto random = seeded_random(1);
  std::vector<std::shared_ptr<Account>> connections(5);
  for (int step = 0; step < 5000; ++step) {
    connections[random->below(connections.size())] =
        random->below(3) == 0 ? nullptr : open(std::to_string(random->below(8)));
    now_ += seconds(random->below(200));
    int counted = 0;
    for (const ClientTable::Row& row : table_->rows()) counted += row.connections;
    ASSERT_EQ(counted, 5 - std::ranges::count(connections, std::shared_ptr<Account>()));
    ASSERT_LE(table_->rows().size(), 4u);
  }
}

TEST_F(ClientTableTest, RecentCountsCoverTheLastTwoWindows) {
  const auto account = open("a");
  account->answered(0, 10, 1, 0, Duration(5), now_);
  account->answered(0, 100, 0, 0, Duration(5), now_ + kClientWindow);
  EXPECT_EQ(account->recent_bytes(now_ + kClientWindow), 111);
  EXPECT_EQ(account->recent_bytes(now_ + 2 * kClientWindow), 100);
  const Activity idle = account->activity(now_ + 9 * kClientWindow);
  EXPECT_EQ(idle.counters[kBytesIn].recent(), 0);
  EXPECT_EQ(idle.counters[kBytesIn].total(), 110);
}

TEST_F(ClientTableTest, TheFirstStepOfAClassicJoinIsNoError) {
  constexpr int16_t kJoinGroup = 11, kMemberIdRequired = 79, kUnknownMemberId = 25;
  const auto account = open("a");
  account->answered(kJoinGroup, 0, 0, kMemberIdRequired, Duration(1), now_);
  EXPECT_TRUE(account->activity(now_).errors.empty());
  account->answered(kJoinGroup, 0, 0, kUnknownMemberId, Duration(1), now_);
  EXPECT_EQ(account->activity(now_).errors.size(), 1U);
}

TEST_F(ClientTableTest, AnAccountKeepsOnlyItsLatestTopicsGroupsAndErrors) {
  const auto account = open("a");
  const auto random = seeded_random(2);
  for (int16_t i = 1; i <= 100; ++i) {
    now_ += seconds(1);
    account->fetched(Uuid::make(*random), 1, now_);
    account->used_group(std::string(300, '\xff') + std::to_string(i), /*joins=*/true, now_);
    account->used_group(std::to_string(i), /*joins=*/false, now_);
    account->answered(1, 0, 0, i, Duration(1), now_);
  }
  const Activity activity = account->activity(now_);
  EXPECT_EQ(activity.topics.size(), kMaxClientTopics);
  ASSERT_EQ(activity.groups.size(), kMaxClientGroups);
  EXPECT_EQ(activity.groups.back(), "100");
  EXPECT_TRUE(activity.groups[2].size() <= kMaxClientTextBytes && is_utf8(activity.groups[2]));
  EXPECT_EQ(std::ranges::min(activity.errors, {}, &ErrorSeen::code).code, 93);
}

}  // namespace
}  // namespace barnabas::clients
