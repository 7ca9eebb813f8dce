#include "client/clients/findings.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "client/connection/problem.h"
#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::client {
namespace {

// The Java client pushes all four. librdkafka has no time between polls, and older releases of it
// have only the latency by node, which covers all kinds of request.
constexpr char kProduceLatencyMetric[] = "org.apache.kafka.producer.request.latency.avg";
constexpr char kNodeLatencyMetric[] = "org.apache.kafka.producer.node.request.latency.avg";
constexpr char kPollIdleMetric[] = "org.apache.kafka.consumer.poll.idle.ratio.avg";
constexpr char kPollIntervalMetric[] = "org.apache.kafka.consumer.time.between.poll.avg";

constexpr int64_t kMinSteadyWindowMs = 10'000;
constexpr int64_t kMaxSteadyIdleMs = 5000;

// Whether a rate describes current work, and not a burst that has just begun or has ended.
bool is_steady(int64_t window_ms, int64_t idle_ms) {
  return window_ms >= kMinSteadyWindowMs && idle_ms <= kMaxSteadyIdleMs;
}

bool is_current(const proto::ClientTelemetry& push) {
  return !push.terminated() && push.age_ms() <= kMaxPushAgeMs;
}

// The highest value over the metric's attributes.
std::optional<double> pushed_value(const proto::ClientTelemetry& push, std::string_view name) {
  std::optional<double> highest;
  for (const proto::ClientMetric& metric : push.metrics()) {
    if (metric.name() == name) highest = std::max(highest.value_or(metric.value()), metric.value());
  }
  return highest;
}

std::optional<ClientFinding> find_tiny_batches(const ClientActivity& client) {
  // A producer has one connection to a broker.
  int32_t producers = 1;
  for (const auto& [broker, view] : client.by_broker) {
    producers = std::max(producers, view.open_connections());
  }
  const double rate = client.rate(&proto::ClientCounters::batches);
  if (!is_steady(client.window_ms, client.idle_ms) || rate < kTinyBatchRate * producers) {
    return std::nullopt;
  }
  const double records = client.rate(&proto::ClientCounters::records) / rate;
  const double bytes = client.rate(&proto::ClientCounters::batch_bytes) / rate;
  if (records >= kTinyBatchRecords || bytes >= kTinyBatchBytes) return std::nullopt;
  const std::string who = client_text(client.identity());
  return ClientFinding{
      "tiny_batches", who,
      absl::StrFormat("%s sends %.0f batches a second, of %.1f records and %.0f bytes on average",
                      who, rate, records, bytes),
      "it sends each record at once, and every batch costs CPU time, a header and replication",
      "raise its linger.ms, and do not flush or wait after each record"};
}

// Retries of a join that the coordinator did not take start no rebalance.
bool is_refused_join(const proto::ClientError& error) {
  using enum kafka::ErrorCode;
  const auto code = error_of(error);
  return (error.api() == "JoinGroup" || error.api().ends_with("GroupHeartbeat")) &&
         code != kMemberIdRequired && code != kUnknownMemberId && code != kRebalanceInProgress &&
         code != kFencedMemberEpoch;
}

// `view` is from the group's coordinator, which counts joins by client and not by group.
std::optional<ClientFinding> find_rebalance_storm(const proto::ClientView& view) {
  int64_t joins = view.recent().group_joins();
  for (const proto::ClientError& error : view.errors()) {
    if (is_refused_join(error)) joins -= error.recent_count();
  }
  const int64_t limit = view.age_ms() > view.window_ms() ? kStormJoins : kStormJoinsAtStart;
  if (!is_steady(view.window_ms(), view.idle_ms()) || joins < limit ||
      joins < kStormJoinsPerConnection * view.open_connections()) {
    return std::nullopt;
  }
  const std::set<std::string> groups(view.groups().begin(), view.groups().end());
  const std::string who = client_text(view);
  const std::string subject =
      groups.empty() ? "a group of " + who : absl::StrCat("group ", absl::StrJoin(groups, " or "));
  return ClientFinding{
      "rebalance_storm", subject,
      absl::StrFormat("%s keeps rebalancing: %s sent %d joins in %d s", subject, who, joins,
                      view.window_ms() / 1000),
      "members keep restarting, change their subscriptions, or exceed max.poll.interval.ms",
      groups.empty() ? "read the log of that client"
                     : absl::StrCat("barnabas group describe ", shell_quote(view.groups(0)),
                                    ", and read the logs of its members")};
}

std::optional<ClientFinding> find_throttling(const ClientActivity& client) {
  const int64_t throttle_ms = client.recent(&proto::ClientCounters::throttle_ms);
  if (client.open_connections == 0 ||
      throttle_ms < std::max(kNotableThrottleMs, client.window_ms / 10)) {
    return std::nullopt;
  }
  const std::string who = client_text(client.identity());
  return ClientFinding{
      "throttled", who,
      absl::StrFormat("%s is throttled: its responses in the last %d s had %d s of throttle time",
                      who, client.window_ms / 1000, throttle_ms / 1000),
      "it exceeds a quota, or shares one with other clients",
      "barnabas quota list; raise the quota, or reduce the client's traffic"};
}

// The poll idle ratio of a consumer instance that hardly waits for records.
std::optional<double> busy_idle_ratio(const proto::ClientTelemetry& push) {
  const std::optional<double> idle = pushed_value(push, kPollIdleMetric);
  return is_current(push) && idle.value_or(1) < kBusyPollIdleRatio ? idle : std::nullopt;
}

// Empty if none of the client's groups is far behind.
std::string lag_text(const ClientActivity& client, const ClientList& list) {
  for (const auto& [group, lag_ms] : list.group_lag_ms) {
    if (lag_ms < kSlowGroupLagMs || !client.groups.contains(group)) continue;
    return absl::StrFormat("its group %s is %d s behind", group, lag_ms / 1000);
  }
  return "";
}

// A low idle ratio alone also describes a fast consumer of a busy topic. librdkafka fetches in the
// background, and stops when the application leaves its queue full.
std::optional<ClientFinding> find_slow_application(const ClientActivity& client,
                                                   const ClientList& list) {
  const auto has_fetched = [](const TopicActivity& topic) { return topic.fetched_bytes > 0; };
  if (client.open_connections == 0 || std::ranges::none_of(client.topics, has_fetched)) {
    return std::nullopt;
  }
  const bool stalled = client.window_ms >= kMinSteadyWindowMs &&
                       client.rate(&proto::ClientCounters::fetch_requests) < kStalledFetchRate;
  for (const proto::ClientTelemetry& push : client.telemetry) {
    const std::optional<double> idle = busy_idle_ratio(push);
    if (!idle.has_value()) continue;
    const std::optional<double> interval = pushed_value(push, kPollIntervalMetric);
    std::string evidence = lag_text(client, list);
    if (!interval.has_value() && stalled) evidence = "it hardly fetches";
    if (interval >= kSlowPollIntervalMs) {
      evidence = absl::StrFormat("it polls every %.1f s", *interval / 1000);
    }
    if (evidence.empty()) continue;
    const std::string who = client_text(client.identity());
    return ClientFinding{
        "slow_application", who,
        absl::StrFormat("%s is a slow consumer: its poll idle ratio is %.2f, and %s", who, *idle,
                        evidence),
        "the application spends its time on processing records, not on waiting for the brokers",
        "speed up the processing, or add consumers to its group"};
  }
  return std::nullopt;
}

// The mean over the client's instances; 0 if none has pushed it.
double pushed_produce_latency(const ClientActivity& client) {
  double sum = 0;
  int instances = 0;
  for (const proto::ClientTelemetry& push : client.telemetry) {
    std::optional<double> latency = pushed_value(push, kProduceLatencyMetric);
    if (!latency.has_value()) latency = pushed_value(push, kNodeLatencyMetric);
    if (!is_current(push) || !latency.has_value()) continue;
    sum += *latency;
    ++instances;
  }
  return instances == 0 ? 0 : sum / instances;
}

std::optional<ClientFinding> find_slow_produce(const ClientActivity& client, bool is_complete) {
  const double latency = pushed_produce_latency(client);
  // A throttle delays requests too.
  if (latency < kSlowProduceMs || client.recent(&proto::ClientCounters::throttle_ms) > 0 ||
      client.recent(&proto::ClientCounters::produce_requests) < kMinTimedProduces) {
    return std::nullopt;
  }
  const auto slowest = std::ranges::max_element(
      client.by_broker, {}, [](const auto& entry) { return produce_time_ms(entry.second); });
  const double broker_ms = produce_time_ms(slowest->second);
  const std::string who = client_text(client.identity());
  const std::string waits = absl::StrFormat("%s waits %.0f ms for a Produce", who, latency);
  if (broker_ms >= latency / 2) {
    const std::string broker = absl::StrCat("broker ", slowest->first);
    return ClientFinding{
        "slow_broker", broker,
        absl::StrFormat("%s, and %s takes %.0f ms", waits, broker, broker_ms),
        "the broker is slow: its disk or CPU is overloaded, or it waits for a slow follower",
        "barnabas status names slow disks; barnabas topic describe shows the followers' lag"};
  }
  // A broker that is missing from the list may be the slow one.
  if (broker_ms > latency / 4 || !is_complete) return std::nullopt;
  return ClientFinding{
      "slow_network", who,
      absl::StrFormat("%s, but no broker takes more than %.1f ms", waits, broker_ms),
      "the network between them is slow or saturated, or the client's process lacks CPU time",
      "measure the round-trip time and the packet loss from that host, and check its load"};
}

}  // namespace

std::vector<std::string> finding_metrics() {
  return {kProduceLatencyMetric, kNodeLatencyMetric, kPollIdleMetric, kPollIntervalMetric};
}

std::vector<std::string> groups_of_busy_consumers(const ClientList& list) {
  std::set<std::string> groups;
  for (const ClientActivity& client : list.clients) {
    const auto is_busy = [](const auto& push) { return busy_idle_ratio(push).has_value(); };
    if (groups.size() < kMaxGroupsWithLag && std::ranges::any_of(client.telemetry, is_busy)) {
      groups.insert(client.groups.begin(), client.groups.end());
    }
  }
  return {groups.begin(), groups.end()};
}

std::vector<ClientFinding> find_client_problems(const ClientActivity& client,
                                                const ClientList& list) {
  std::vector<ClientFinding> findings;
  const proto::ClientView& identity = client.identity();
  if (identity.is_overflow() || identity.client_id().starts_with("barnabas-")) return findings;
  const auto add = [&](std::optional<ClientFinding> finding) {
    if (finding.has_value()) findings.push_back(*std::move(finding));
  };
  add(find_tiny_batches(client));
  for (const auto& [broker, view] : client.by_broker) add(find_rebalance_storm(view));
  add(find_throttling(client));
  add(find_slow_application(client, list));
  add(find_slow_produce(client, list.is_complete()));
  return findings;
}

}  // namespace barnabas::client
