#include "console/api/reachable_brokers.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <chrono>

#include "kafka/errors.h"
#include "kafka/messages/list_groups.h"
#include "kafka/messages/list_transactions.h"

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

template <class Response, class Request, class Visit>
std::optional<client::Problem> ReachableBrokers::ask_each(const Request& request,
                                                          const std::string& tried, Visit visit) {
  client::BrokerPool& pool = all_.pool();
  for (const client::Node& node : pool.nodes()) {
    if (excluded_.contains(node.id)) continue;
    const auto response = pool.call<Response>(pool.node(node.id, tried), request, tried);
    if (!response.ok()) return response.problem();
    const Response& body = response.value().body;
    if (body.error_code != 0) return client::problem_of(body.error_code, "", tried, "");
    visit(node.id, body);
  }
  return std::nullopt;
}

client::Result<std::vector<client::GroupListing>> ReachableBrokers::list_groups() {
  auto whole = all_.list_groups();
  if (whole.ok() || !exclude_unreachable(whole.problem())) return whole;
  std::vector<client::GroupListing> found;
  const auto problem = ask_each<kafka::ListGroupsResponse>(
      kafka::ListGroupsRequest(), "list groups", [&](int32_t node, const auto& response) {
        for (const auto& group : response.groups) {
          found.push_back({std::string(group.group_id), std::string(group.group_state),
                           std::string(group.protocol_type), std::string(group.group_type), node});
        }
      });
  if (problem.has_value()) return *problem;
  return found;
}

client::Result<std::vector<client::TransactionListing>> ReachableBrokers::list_transactions() {
  auto whole = all_.transactions().list({});
  if (whole.ok() || !exclude_unreachable(whole.problem())) return whole;
  kafka::ListTransactionsRequest request;
  request.duration_filter = -1;
  std::vector<client::TransactionListing> found;
  const auto problem = ask_each<kafka::ListTransactionsResponse>(
      request, "list transactions", [&](int32_t node, const auto& response) {
        for (const auto& one : response.transaction_states) {
          found.push_back({std::string(one.transactional_id), one.producer_id,
                           std::string(one.transaction_state), node});
        }
      });
  if (problem.has_value()) return *problem;
  std::ranges::sort(found, {}, &client::TransactionListing::id);
  return found;
}

client::Result<ReachableBrokers::ByPartition<client::OffsetAnswer>> ReachableBrokers::offsets(
    const ByPartition<int64_t>& at) {
  if (excluded_.empty()) {
    auto whole = all_.offsets(at);
    if (whole.ok() || !exclude_unreachable(whole.problem())) return whole;
  }
  std::set<std::string> topics;
  for (const auto& [partition, time] : at) topics.insert(partition.topic);
  if (auto problem = all_.pool().refresh(topics, "ask for offsets")) return *problem;
  ByPartition<int64_t> asked;
  ByPartition<client::OffsetAnswer> skipped;
  for (const auto& [partition, time] : at) {
    if (excluded_.contains(all_.pool().leader_of(partition).value_or(-1))) {
      skipped[partition] = {-1, static_cast<int>(kafka::ErrorCode::kBrokerNotAvailable)};
    } else {
      asked[partition] = time;
    }
  }
  auto found = all_.offsets(asked);
  if (found.ok()) found.value().merge(skipped);
  return found;
}

client::Result<client::LogDirs> ReachableBrokers::log_dirs(const std::set<std::string>& topics) {
  if (excluded_.empty()) return all_.log_dirs(topics);
  return client::Problem{client::ExitCode::kUnreachable, "read the sizes of logs", missing(), "",
                         ""};
}

}  // namespace barnabas::console
