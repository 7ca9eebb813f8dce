// Coordinators and partitions as plain data, for tests of code that uses TransactionPort.

#pragma once

#include <algorithm>
#include <functional>
#include <utility>

#include "client/kafka_admin/transaction_port.h"

namespace barnabas::client {

class FakeTransactions final : public TransactionPort {
 public:
  Result<std::vector<TransactionListing>> list(const TransactionFilter& filter) override {
    if (on_list) on_list();
    TRY(list_result);
    last_filter = filter;
    std::vector<TransactionListing> found;
    for (const auto& [id, view] : ids) {
      const auto allows = [](const auto& wanted, const auto& value) {
        return wanted.empty() || std::ranges::count(wanted, value) > 0;
      };
      if (allows(filter.states, view.state) && allows(filter.producer_ids, view.producer_id)) {
        found.push_back({id, view.producer_id, view.state, view.coordinator});
      }
    }
    return found;
  }
  Result<std::map<std::string, TransactionView>> describe(
      const std::set<std::string>& wanted) override {
    constexpr ErrorCode kNotFound = ErrorCode::kTransactionalIdNotFound;
    std::map<std::string, TransactionView> found;
    for (const std::string& id : wanted) {
      found[id] = ids.contains(id) ? ids[id] : TransactionView{.code = kNotFound};
      found[id].id = id;
    }
    return found;
  }
  Result<std::set<TopicPartition>> partitions(const std::optional<std::string>& topic,
                                              std::optional<int32_t> /*broker*/) override {
    std::set<TopicPartition> found;
    for (const auto& [partition, state] : logs) {
      if (topic.value_or(partition.topic) == partition.topic) found.insert(partition);
    }
    return found;
  }
  Result<ProducersByPartition> producers(const std::set<TopicPartition>& wanted,
                                         std::optional<int32_t> /*broker*/) override {
    ProducersByPartition found;
    for (const TopicPartition& partition : wanted) found[partition] = logs[partition];
    return found;
  }
  Result<void> fence(const std::string& id, int32_t /*timeout_ms*/) override {
    fenced.push_back(id);
    return {};
  }
  Result<void> write_abort_marker(const TopicPartition& partition,
                                  const ProducerView& producer) override {
    markers.emplace_back(partition, producer.id);
    return {};
  }

  std::map<std::string, TransactionView> ids;
  ProducersByPartition logs;
  std::function<void()> on_list;
  Result<void> list_result;

  TransactionFilter last_filter;
  std::vector<std::string> fenced;
  std::vector<std::pair<TopicPartition, int64_t>> markers;  // with the producer id
};

}  // namespace barnabas::client
