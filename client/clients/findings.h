// Finds what slows a client down, from the brokers' counters and the client's telemetry. The
// thresholds are high, so that a healthy client has no finding.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/clients/activity.h"

namespace barnabas::client {

// Tiny batches: at least this rate from each producer, with averages below both sizes.
inline constexpr double kTinyBatchRate = 200;
inline constexpr double kTinyBatchRecords = 2;
inline constexpr double kTinyBatchBytes = 1024;
// A rebalance storm: joins in one window. A client that started in the window needs more, because
// members that start one after another cause several rebalances.
inline constexpr int64_t kStormJoins = 10;
inline constexpr int64_t kStormJoinsAtStart = 30;
inline constexpr int64_t kStormJoinsPerConnection = 5;
// Throttled: for this time, and for a tenth of the window.
inline constexpr int64_t kNotableThrottleMs = 1000;
// A slow application.
inline constexpr double kBusyPollIdleRatio = 0.05;
inline constexpr double kSlowPollIntervalMs = 5000;
inline constexpr double kStalledFetchRate = 0.2;
inline constexpr int64_t kSlowGroupLagMs = 60'000;
inline constexpr size_t kMaxGroupsWithLag = 20;
// A slow network or broker.
inline constexpr double kSlowProduceMs = 200;
inline constexpr int64_t kMinTimedProduces = 10;
// An older push does not describe the brokers' window.
inline constexpr int64_t kMaxPushAgeMs = 60'000;

struct ClientFinding {
  // tiny_batches, rebalance_storm, throttled, slow_application, slow_network or slow_broker
  std::string kind;
  // The client, the group or the broker. Findings of one kind and subject have one cause.
  std::string subject;
  std::string text;
  std::string cause;
  std::string fix;
};

// The telemetry metrics that find_client_problems() reads.
std::vector<std::string> finding_metrics();

// The groups whose entry in ClientList::group_lag_ms can lead to a finding.
std::vector<std::string> groups_of_busy_consumers(const ClientList& list);

// `client` is one of `list`. Barnabas's own clients, whose ids begin with "barnabas-", have none.
std::vector<ClientFinding> find_client_problems(const ClientActivity& client,
                                                const ClientList& list);

}  // namespace barnabas::client
