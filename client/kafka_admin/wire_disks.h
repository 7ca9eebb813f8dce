// DiskPort over Kafka's protocol.

#pragma once

#include "client/kafka_admin/broker_pool.h"
#include "client/kafka_admin/disk_port.h"

namespace barnabas::client {

class WireDisks final : public DiskPort {
 public:
  explicit WireDisks(BrokerPool& pool) : pool_(pool) {}

  Result<std::vector<int32_t>> running_brokers() override;
  Result<BrokerDisks> describe(int32_t broker) override;
  Result<std::map<TopicPartition, ErrorCode>> move(int32_t broker, const ReplicaPaths& to) override;
  Result<void> configure(int32_t broker, const std::string& key,
                         const std::optional<std::string>& value) override;

 private:
  Result<Connection*> connect(int32_t broker, const std::string& tried);

  BrokerPool& pool_;
};

}  // namespace barnabas::client
