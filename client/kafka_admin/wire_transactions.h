// TransactionPort over Kafka's protocol.

#pragma once

#include "client/kafka_admin/broker_pool.h"
#include "client/kafka_admin/transaction_port.h"

namespace barnabas::client {

class WireTransactions final : public TransactionPort {
 public:
  explicit WireTransactions(BrokerPool& pool) : pool_(pool) {}

  Result<std::vector<TransactionListing>> list(const TransactionFilter& filter) override;
  Result<std::map<std::string, TransactionView>> describe(
      const std::set<std::string>& ids) override;
  Result<std::set<TopicPartition>> partitions(const std::optional<std::string>& topic,
                                              std::optional<int32_t> broker) override;
  Result<ProducersByPartition> producers(const std::set<TopicPartition>& partitions,
                                         std::optional<int32_t> broker) override;
  Result<void> fence(const std::string& id, int32_t transaction_timeout_ms) override;
  Result<void> write_abort_marker(const TopicPartition& partition,
                                  const ProducerView& producer) override;

 private:
  Result<std::vector<TransactionListing>> list_once(const TransactionFilter& filter);

  BrokerPool& pool_;
};

}  // namespace barnabas::client
