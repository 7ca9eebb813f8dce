// The brokers themselves, asked in Kafka's protocol: what these verbs do works on every cluster
// that speaks it.

#pragma once

#include <chrono>
#include <string>

#include "client/kafka_admin/broker_pool.h"
#include "client/kafka_admin/cluster_port.h"
#include "client/kafka_admin/wire_disks.h"
#include "client/kafka_admin/wire_transactions.h"

namespace barnabas::client {

class WireCluster final : public ClusterPort {
 public:
  WireCluster(ConnectionSettings settings, Timeouts timeouts, Bootstrap bootstrap = {})
      : pool_(std::move(settings), timeouts, std::move(bootstrap)), timeout_(timeouts.timeout) {}

  // For requests that have no method below.
  BrokerPool& pool() { return pool_; }
  TransactionPort& transactions() override { return transactions_; }
  DiskPort& directories() override { return directories_; }

  Result<std::map<std::string, std::vector<int32_t>>> partitions(
      const std::set<std::string>& topics) override;
  Result<std::vector<GroupListing>> list_groups() override;
  Result<std::vector<GroupView>> describe_groups(const std::vector<std::string>& names) override;
  Result<std::map<TopicPartition, CommittedOffset>> committed(const std::string& group) override;
  Result<OffsetsByGroup> committed_by_group(const std::set<std::string>& names) override;
  Result<std::map<TopicPartition, ErrorCode>> commit(
      const std::string& group, const std::map<TopicPartition, int64_t>& offsets) override;
  Result<std::map<std::string, ErrorCode>> delete_groups(
      const std::vector<std::string>& names) override;
  Result<std::map<TopicPartition, ErrorCode>> delete_offsets(
      const std::string& group, const std::set<TopicPartition>& partitions) override;
  Result<std::map<TopicPartition, OffsetAnswer>> offsets(
      const std::map<TopicPartition, int64_t>& at) override;
  Result<RecordTimes> record_times(std::map<TopicPartition, std::set<int64_t>> at) override;
  Result<std::map<TopicPartition, OffsetAnswer>> delete_records(
      const std::map<TopicPartition, int64_t>& before) override;
  Result<ReplicaRecords> read_replica(int32_t node, const TopicPartition& partition,
                                      int64_t offset) override;
  Result<LogDirs> log_dirs(const std::set<std::string>& topics) override;
  Result<std::vector<ConfigValue>> node_config(int32_t node) override;
  // All settings of a resource, from the broker `link`. `subject` is as for problem_of().
  Result<std::vector<ConfigValue>> configs(const Result<Connection*>& link, int8_t type,
                                           const std::string& name, const std::string& tried,
                                           const std::string& subject);

 private:
  BrokerPool pool_;
  WireTransactions transactions_{pool_};
  WireDisks directories_{pool_};
  std::chrono::milliseconds timeout_;
};

}  // namespace barnabas::client
