#include "broker/session/admin_queue.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/sim/simulation.h"

namespace barnabas::broker {
namespace {

class AdminQueueTest : public ::testing::Test {
 protected:
  void add(const std::string& user, const std::shared_ptr<char>& client, size_t bytes = 0) {
    proto::AdminRequest request;
    request.set_principal(user);
    request.mutable_describe_topics()->add_names(std::string(bytes, 'x'));
    queue.add(
        request, Instant::max(),
        [this](const auto& answer) { ended.push_back(answer.status().code()); }, client);
  }

  Simulation simulation{1};
  std::unique_ptr<Random> random = seeded_random(1);
  std::vector<std::string> sent;
  std::vector<absl::StatusCode> ended;
  AdminQueue queue{simulation.start_node("broker"), *random,
                   [this](uint64_t, const auto& request) { sent.push_back(request.principal()); }};
};

TEST_F(AdminQueueTest, ARequestIsNotSentAgainOnceItsClientHasGone) {
  const auto stays = std::make_shared<char>();
  queue.attached();
  add("User:gone", std::make_shared<char>());
  EXPECT_EQ(std::exchange(sent, {}), std::vector<std::string>{"User:gone"});
  add("User:stays", stays);
  queue.detached();
  sent.clear();
  queue.attached();
  EXPECT_EQ(sent, std::vector<std::string>{"User:stays"});
  EXPECT_EQ(ended, std::vector{absl::StatusCode::kCancelled});
}

TEST_F(AdminQueueTest, OnlyDescribeQuorumLearnsAtOnceWhyTheBrokerIsDetached) {
  std::vector<std::string> errors;
  const auto ask = [&] {
    proto::AdminRequest request;
    request.mutable_describe_quorum();
    queue.add(request, Instant::max(),
              [&](const auto& answer) { errors.emplace_back(answer.status().message()); });
  };
  const auto client = std::make_shared<char>();
  add("User:waits", client);
  ask();
  EXPECT_TRUE(errors.empty());
  queue.set_why_detached("rolled back");
  ask();
  EXPECT_EQ(errors, std::vector<std::string>(2, "rolled back"));
  EXPECT_TRUE(ended.empty());
}

TEST_F(AdminQueueTest, OneUsersWaitingRequestsAreLimitedAndAbandonedOnesGiveWay) {
  auto client = std::make_shared<char>();
  for (int i = 0; i < 3; ++i) add("User:heavy", client, size_t{14} << 20);
  add("User:light", client, size_t{14} << 20);
  EXPECT_EQ(ended, std::vector{absl::StatusCode::kResourceExhausted});
  client = std::make_shared<char>();
  add("User:heavy", client, size_t{14} << 20);
  EXPECT_EQ(queue.size(), 1U);
}

}  // namespace
}  // namespace barnabas::broker
