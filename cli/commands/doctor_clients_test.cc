#include "cli/commands/doctor/doctor_clients.h"

#include <gtest/gtest.h>

namespace barnabas::cli {
namespace {

// 25 clients with the same recent activity.
client::ClientList similar_clients(const proto::ClientCounters& recent) {
  proto::ListClientsAnswer answer;
  for (int i = 0; i < 25; ++i) {
    proto::ClientView& view = *answer.add_clients();
    view.set_client_id("worker-" + std::to_string(i));
    view.set_open_connections(1);
    view.set_window_ms(30'000);
    view.add_groups("billing");
    *view.mutable_recent() = recent;
  }
  return {.clients = client::merge_clients({{1, answer}})};
}

TEST(DoctorClients, AStormIsReportedOnceForAllMembers) {
  proto::ClientCounters recent;
  EXPECT_TRUE(advise_client_list(similar_clients(recent)).empty());
  recent.set_group_joins(40);
  const std::vector<Advice> advice = advise_client_list(similar_clients(recent));
  ASSERT_EQ(advice.size(), 1);
  EXPECT_TRUE(advice[0].met.starts_with("group billing keeps rebalancing")) << advice[0].met;
}

TEST(DoctorClients, FindingsBeyondTheLimitAreCounted) {
  proto::ClientCounters recent;
  recent.set_throttle_ms(20'000);
  const std::vector<Advice> advice = advise_client_list(similar_clients(recent));
  ASSERT_EQ(advice.size(), kMaxClientAdvice + 1);
  EXPECT_EQ(advice.back().met, "more findings about clients: 15");
}

}  // namespace
}  // namespace barnabas::cli
