#include "client/kafka_admin/wire_transactions.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/kafka_admin/listings.h"
#include "common/topic_names.h"
#include "kafka/errors.h"
#include "kafka/messages/describe_producers.h"
#include "kafka/messages/describe_transactions.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/list_transactions.h"
#include "kafka/messages/write_txn_markers.h"

namespace barnabas::client {
namespace {

constexpr size_t kPartitionsPerDescribe = 500;
constexpr int16_t kStableInitProducerId = 5;

// Describes `partitions` into `found`. Returns those whose leader has moved.
absl::StatusOr<std::set<TopicPartition>> describe_producers(
    BrokerPool& pool, Connection& broker, const std::set<TopicPartition>& partitions,
    ProducersByPartition& found) {
  std::set<TopicPartition> again;
  for (auto next = partitions.begin(); next != partitions.end();) {
    kafka::DescribeProducersRequest request;
    for (size_t i = 0; i < kPartitionsPerDescribe && next != partitions.end(); ++i, ++next) {
      if (request.topics.empty() || request.topics.back().name != next->topic) {
        request.topics.emplace_back().name = next->topic;
      }
      request.topics.back().partition_indexes.push_back(next->partition);
    }
    ASSIGN_OR_RETURN(const auto response,
                     broker.call<kafka::DescribeProducersResponse>(request, pool.deadline()));
    for (const auto& topic : response.body.topics) {
      for (const auto& partition : topic.partitions) {
        const TopicPartition key{std::string(topic.name), partition.partition_index};
        if (is_transient_error(error_of(partition))) again.insert(key);
        PartitionProducers& result = found[key] = {error_of(partition), {}};
        for (const auto& producer : partition.active_producers) {
          result.producers.push_back({producer.producer_id, producer.producer_epoch,
                                      producer.coordinator_epoch, producer.last_sequence,
                                      producer.last_timestamp, producer.current_txn_start_offset});
        }
        std::ranges::sort(result.producers, {}, &ProducerView::id);
      }
    }
    if (next != partitions.end()) pool.restart_timeout();
  }
  return again;
}

}  // namespace

Result<std::vector<TransactionListing>> list_transactions_on(BrokerPool& pool,
                                                             const std::vector<Node>& nodes,
                                                             const TransactionFilter& filter) {
  const std::string tried = "list transactions";
  kafka::ListTransactionsRequest request;
  request.state_filters.assign(filter.states.begin(), filter.states.end());
  request.producer_id_filters = filter.producer_ids;
  request.duration_filter = std::max<int64_t>(filter.longer_than_ms, -1);
  if (filter.pattern.has_value()) request.transactional_id_pattern = *filter.pattern;
  std::vector<TransactionListing> found;
  for (const Node& node : nodes) {
    TRY_ASSIGN(const auto response, pool.call<kafka::ListTransactionsResponse>(
                                        pool.node(node.id, tried), request, tried));
    const auto& body = response.body;
    if (error_of(body) != ErrorCode::kNone) return problem_of(error_of(body), "", tried, "");
    for (const auto& one : body.transaction_states) {
      found.push_back({std::string(one.transactional_id), one.producer_id,
                       std::string(one.transaction_state), node.id});
    }
  }
  std::ranges::sort(found, {}, &TransactionListing::id);
  return found;
}

Result<std::vector<TransactionListing>> WireTransactions::list_once(
    const TransactionFilter& filter) {
  const std::string tried = "list transactions";
  const auto coordinators = [&] {
    const auto topic = pool_.topics().find(kTransactionStateTopic);
    return topic == pool_.topics().end() ? std::vector<int32_t>() : topic->second.leaders;
  };
  TRY(pool_.refresh({kTransactionStateTopic}, tried));
  const std::vector<int32_t> before = coordinators();
  auto found = list_transactions_on(pool_, pool_.nodes(), filter);
  if (!found) return found;
  // No broker lists the ids of a partition that has no leader, or that moved between two requests.
  TRY(pool_.refresh({kTransactionStateTopic}, tried));
  if (coordinators() != before || std::ranges::count(before, -1) > 0) {
    return problem_of(ErrorCode::kCoordinatorNotAvailable,
                      "a partition of __transaction_state has no stable leader", tried, "");
  }
  return found;
}

Result<std::vector<TransactionListing>> WireTransactions::list(const TransactionFilter& filter) {
  const Deadline until = pool_.failover_deadline();
  for (;; pool_.pause()) {
    auto found = list_once(filter);
    if (found || std::chrono::steady_clock::now() >= until) return found;
    const Problem& problem = found.error();
    if (problem.exit != ExitCode::kUnreachable && !is_transient_error(problem.error_code))
      return found;
  }
}

Result<std::map<std::string, TransactionView>> WireTransactions::describe(
    const std::set<std::string>& ids) {
  std::map<std::string, TransactionView> found;
  TRY(pool_.ask_coordinators(
      ids, "describe transactions",
      [&](Connection& link, const Node& node,
          const std::set<std::string>& chosen) -> absl::StatusOr<std::set<std::string>> {
        kafka::DescribeTransactionsRequest request;
        request.transactional_ids.assign(chosen.begin(), chosen.end());
        ASSIGN_OR_RETURN(const auto response,
                         link.call<kafka::DescribeTransactionsResponse>(request, pool_.deadline()));
        std::set<std::string> again = chosen;
        for (const auto& one : response.body.transaction_states) {
          const std::string id(one.transactional_id);
          if (is_transient_error(error_of(one)) || again.erase(id) == 0) continue;
          TransactionView& view = found[id] = {.id = id,
                                               .code = error_of(one),
                                               .state = std::string(one.transaction_state),
                                               .coordinator = node.id,
                                               .producer_id = one.producer_id,
                                               .producer_epoch = one.producer_epoch,
                                               .timeout_ms = one.transaction_timeout_ms,
                                               .start_ms = one.transaction_start_time_ms};
          for (const auto& topic : one.topics) {
            for (const int32_t partition : topic.partitions) {
              view.partitions.insert({std::string(topic.topic), partition});
            }
          }
        }
        return again;
      },
      [&](const std::string& id, ErrorCode code, const std::string& message) {
        found[id] = {.id = id, .code = code, .message = message};
      },
      CoordinatorType::kTransaction));
  return found;
}

Result<std::set<TopicPartition>> WireTransactions::partitions(
    const std::optional<std::string>& topic, std::optional<int32_t> broker) {
  const std::string tried = "list partitions";
  TRY(pool_.any(tried));
  std::optional<std::vector<std::string>> names;
  if (topic.has_value()) names.emplace(1, *topic);
  const auto response = pool_.metadata(names);
  if (!response.ok()) return pool_.broken(response.status(), tried);
  std::set<TopicPartition> found;
  for (const auto& each : response->body.topics) {
    const std::string name(each.name.value_or(""));
    if (topic.has_value() && error_of(each) != ErrorCode::kNone)
      return problem_of(error_of(each), "", tried, name);
    for (const auto& partition : each.partitions) {
      if (broker.has_value() && std::ranges::count(partition.replica_nodes, *broker) == 0) continue;
      found.insert({name, partition.partition_index});
    }
  }
  return found;
}

Result<ProducersByPartition> WireTransactions::producers(const std::set<TopicPartition>& partitions,
                                                         std::optional<int32_t> broker) {
  const std::string tried = "describe producers";
  ProducersByPartition found;
  if (broker.has_value()) {
    TRY(pool_.refresh({}, tried));
    TRY_ASSIGN(auto link, pool_.node(*broker, tried));
    const auto moved = describe_producers(pool_, *link, partitions, found);
    if (!moved.ok()) return pool_.broken(moved.status(), tried);
    return found;
  }
  TRY(pool_.ask_leaders(
      partitions, tried,
      [&](Connection& link, const std::set<TopicPartition>& chosen) {
        return describe_producers(pool_, link, chosen, found);
      },
      [&](const TopicPartition& partition, ErrorCode code) { found[partition] = {code, {}}; }));
  return found;
}

Result<void> WireTransactions::fence(const std::string& id, int32_t transaction_timeout_ms) {
  const std::string tried = absl::StrCat("fence the producer of ", id);
  const auto ask = [&](Connection& link) -> absl::StatusOr<CoordinatorReply> {
    kafka::InitProducerIdRequest request;
    request.transactional_id = id;
    request.transaction_timeout_ms = transaction_timeout_ms;
    ASSIGN_OR_RETURN(const auto response, link.call<kafka::InitProducerIdResponse>(
                                              request, pool_.deadline(), kStableInitProducerId));
    const ErrorCode code = error_of(response.body);
    // CONCURRENT_TRANSACTIONS: the abort markers are being written.
    const bool retry = code == ErrorCode::kConcurrentTransactions;
    return CoordinatorReply{.code = code, .retry = retry};
  };
  return pool_.ask_coordinator(id, tried, ask, CoordinatorType::kTransaction);
}

Result<void> WireTransactions::write_abort_marker(const TopicPartition& partition,
                                                  const ProducerView& producer) {
  const std::string tried = absl::StrCat("abort the transaction of producer ", producer.id, " in ",
                                         partition.topic, ":", partition.partition);
  kafka::WriteTxnMarkersRequest request;
  auto& marker = request.markers.emplace_back();
  marker.producer_id = producer.id;
  marker.producer_epoch = static_cast<int16_t>(producer.epoch);
  marker.transaction_result = false;
  // A producer without a marker has none. Zero fences no coordinator.
  marker.coordinator_epoch = std::max(producer.coordinator_epoch, 0);
  auto& topic = marker.topics.emplace_back();
  topic.name = partition.topic;
  topic.partition_indexes.push_back(partition.partition);
  ErrorCode code = ErrorCode::kUnknownServerError;
  TRY_ASSIGN(const auto last,
             pool_.ask_leader(partition, tried, [&](Connection& link) -> absl::StatusOr<ErrorCode> {
               ASSIGN_OR_RETURN(const auto response, link.call<kafka::WriteTxnMarkersResponse>(
                                                         request, pool_.deadline()));
               for (const auto& result : response.body.markers) {
                 for (const auto& each : result.topics) {
                   for (const auto& written : each.partitions) code = error_of(written);
                 }
               }
               return code;
             }));
  if (last == ErrorCode::kNone) return {};
  return problem_of(last, "", tried, partition.topic);
}

}  // namespace barnabas::client
