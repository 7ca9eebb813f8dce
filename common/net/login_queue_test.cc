#include "common/net/login_queue.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "common/net/admission.h"

namespace barnabas {
namespace {

class LoginQueueTest : public testing::Test {
 protected:
  static constexpr size_t kSlots = 1024, kWaiting = 4096;

  // Returns the id of the last one.
  uint64_t connect(size_t count) {
    while (count-- > 0) {
      const uint64_t id = ++last_;
      const auto notify = [this, id](LoginQueue::Event event) {
        if (event == LoginQueue::Event::kActive) {
          EXPECT_TRUE(active_.insert(id).second);
        } else {
          EXPECT_EQ(active_.erase(id), 1U);
        }
        most_active_ = std::max(most_active_, active_.size());
      };
      EXPECT_EQ(queue_.add(now_, notify), id);
    }
    return last_;
  }
  void end(uint64_t id, bool logged_in) {
    active_.erase(id);
    queue_.remove(id, logged_in, now_);
  }
  // Ends the connections that are active now, and returns their number.
  size_t end_active(bool logged_in) {
    const std::set<uint64_t> round = active_;
    for (const uint64_t id : round) end(id, logged_in);
    return round.size();
  }
  void pass(Duration time) { queue_.advance(now_ += time); }

  Instant now_{};
  LoginQueue queue_{kSlots, kWaiting};
  uint64_t last_ = 0;
  std::set<uint64_t> active_;
  size_t most_active_ = 0;
};

TEST_F(LoginQueueTest, ABurstWaitsAndNoConnectionIsClosed) {
  connect(5000);
  size_t logins = 0;
  for (int round = 0; round < 5; ++round) {
    pass(LoginQueue::kGrace / 2);
    logins += end_active(true);
  }
  EXPECT_EQ(logins, 5000U);
  EXPECT_EQ(most_active_, kSlots);
  EXPECT_EQ(queue_.waits(), 5000 - kSlots);
  EXPECT_EQ(queue_.closed(), 0U);
}

TEST_F(LoginQueueTest, ABurstClosesOnlyTheConnectionsThatHadStalled) {
  connect(100);
  pass(2 * LoginQueue::kGrace);
  EXPECT_EQ(queue_.closed(), 0U);
  connect(5000);
  EXPECT_EQ(*active_.begin(), 101U);
  while (end_active(true) > 0) pass(LoginQueue::kGrace / 2);
  EXPECT_EQ(queue_.closed(), 100U);
}

TEST_F(LoginQueueTest, SlowLoginsKeepTheirSlotsWhileOthersSucceedButNotForever) {
  connect(5000);
  for (int second = 0; second < 9; ++second) {
    pass(std::chrono::seconds(1));
    end(*active_.rbegin(), true);
  }
  EXPECT_EQ(queue_.closed(), 0U);
  pass(LoginQueue::kMaxGrace - std::chrono::seconds(9));
  EXPECT_EQ(queue_.closed(), kSlots - 1);
}

TEST_F(LoginQueueTest, StalledConnectionsDelayAClientByOneGracePeriod) {
  const uint64_t client = connect(5000);
  pass(LoginQueue::kGrace - Duration(1));
  EXPECT_FALSE(active_.contains(client));
  pass(Duration(1));
  EXPECT_TRUE(active_.contains(client));
  EXPECT_EQ(queue_.size(), kSlots);
}

TEST_F(LoginQueueTest, ConnectionsThatLeaveJustInTimeDoNotDelayItLonger) {
  const uint64_t client = connect(5000);
  pass(LoginQueue::kGrace - Duration(1));
  end_active(false);
  EXPECT_TRUE(active_.contains(client));
}

TEST_F(LoginQueueTest, ALastingFloodDelaysNoClientAndABurstAfterItWaitsAgain) {
  for (int second = 0; second < 20; ++second) {
    const uint64_t client = connect(1000);
    if (second > 6) {
      connect(kSlots - 1);
      EXPECT_TRUE(active_.contains(client)) << second;
      end(client, true);
    }
    pass(std::chrono::seconds(1));
  }
  end_active(false);
  pass(LoginQueue::kGrace);
  const uint64_t closed = queue_.closed();
  connect(5000);
  EXPECT_EQ(queue_.closed(), closed);
}

TEST_F(LoginQueueTest, ItsSizeIsBounded) {
  connect(kSlots + kWaiting + 10);
  EXPECT_EQ(queue_.size(), kSlots + kWaiting);
  EXPECT_EQ(*active_.begin(), 11U);
}

TEST(Admission, StalledLoginsDoNotTakeTheLastConnections) {
  TcpOptions options;
  options.max_connections = 2000;
  options.max_unauthenticated = 16384;
  const auto admission = std::make_shared<Admission>(options);
  std::map<int, Admission::Ticket> open;
  for (int i = 0; i < 5000; ++i) {
    auto ticket = admission->admit("192.0.2.1", Channel::kKafka, /*socket=*/-1);
    ASSERT_TRUE(ticket.has_value()) << i;
    const uint64_t closed = admission->stats().over_max_unauthenticated;
    ticket->begin_login(Instant{}, [](LoginQueue::Event) {});
    open.emplace(i, *std::move(ticket));
    if (admission->stats().over_max_unauthenticated > closed) open.erase(open.begin());
  }
  EXPECT_EQ(open.size(), 1750U);
}

}  // namespace
}  // namespace barnabas
