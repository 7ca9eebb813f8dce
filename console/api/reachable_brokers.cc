#include "console/api/reachable_brokers.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <chrono>

#include "client/kafka_admin/listings.h"
#include "kafka/errors.h"

namespace barnabas::console {

std::string ReachableBrokers::missing(const std::string& other) const {
  if (excluded_.empty()) return other;
  return absl::StrCat("the console cannot reach broker ", absl::StrJoin(excluded_, " or "),
                      other.empty() ? "" : "; ", other);
}

bool ReachableBrokers::exclude_unreachable(const client::Problem& problem) {
  using std::chrono::steady_clock;
  constexpr std::chrono::milliseconds kConnectLimit{1500};
  if (problem.exit != client::ExitCode::kUnreachable &&
      problem.exit != client::ExitCode::kTimedOut) {
    return false;
  }
  client::BrokerPool& pool = all_.pool();
  const std::vector<client::Node> nodes = pool.nodes();
  std::set<int32_t> unreachable;
  pool.restart_timeout();
  for (const client::Node& node : nodes) {
    if (steady_clock::now() >= pool.deadline()) return false;
    const auto endpoint = parse_endpoint(node.endpoint);
    if (!endpoint.ok() ||
        !client::Connection::open(settings_, *endpoint, steady_clock::now() + kConnectLimit).ok()) {
      unreachable.insert(node.id);
    }
  }
  if (unreachable.empty() || unreachable.size() == nodes.size()) return false;
  excluded_ = std::move(unreachable);
  pool.restart_timeout();
  return true;
}

std::vector<client::Node> ReachableBrokers::remaining() const {
  std::vector<client::Node> nodes = all_.pool().nodes();
  std::erase_if(nodes, [this](const client::Node& node) { return excluded_.contains(node.id); });
  return nodes;
}

client::Result<std::vector<client::GroupListing>> ReachableBrokers::list_groups() {
  auto whole = all_.list_groups();
  if (whole || !exclude_unreachable(whole.error())) return whole;
  return client::list_groups_on(all_.pool(), remaining());
}

client::Result<std::vector<client::TransactionListing>> ReachableBrokers::list_transactions() {
  auto whole = all_.transactions().list({});
  if (whole || !exclude_unreachable(whole.error())) return whole;
  return client::list_transactions_on(all_.pool(), remaining(), {});
}

client::Result<ReachableBrokers::ByPartition<client::OffsetAnswer>> ReachableBrokers::offsets(
    const ByPartition<int64_t>& at) {
  if (excluded_.empty()) {
    auto whole = all_.offsets(at);
    if (whole || !exclude_unreachable(whole.error())) return whole;
  }
  std::set<std::string> topics;
  for (const auto& [partition, time] : at) topics.insert(partition.topic);
  TRY(all_.pool().refresh(topics, "ask for offsets"));
  ByPartition<int64_t> asked;
  ByPartition<client::OffsetAnswer> skipped;
  for (const auto& [partition, time] : at) {
    if (excluded_.contains(all_.pool().leader_of(partition).value_or(-1))) {
      skipped[partition] = {-1, kafka::ErrorCode::kBrokerNotAvailable};
    } else {
      asked[partition] = time;
    }
  }
  auto found = all_.offsets(asked);
  if (found) found.value().merge(skipped);
  return found;
}

client::Result<client::LogDirs> ReachableBrokers::log_dirs(const std::set<std::string>& topics) {
  if (excluded_.empty()) return all_.log_dirs(topics);
  return client::Problem{client::ExitCode::kUnreachable, "read the sizes of logs", missing(), "",
                         ""};
}

}  // namespace barnabas::console
