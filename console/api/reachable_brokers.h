// The brokers for a view that is still useful without some of them. Metadata can name brokers that
// do not respond: without a quorum no broker is fenced, and a firewall may admit only one.
// Changes must not use this class, because they would apply to a part of the cluster.

#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/kafka_admin/wire_cluster.h"

namespace barnabas::console {

class ReachableBrokers final : public client::ClusterPort {
 public:
  template <class Value>
  using Result = client::Result<Value>;
  template <class Value>
  using ByPartition = std::map<client::TopicPartition, Value>;

  ReachableBrokers(client::WireCluster& all, const client::ConnectionSettings& settings)
      : all_(all), settings_(settings) {}

  // Names the brokers that were left out so far, followed by `other`. Either part may be empty.
  std::string missing(const std::string& other = "") const;

  // These leave out the groups and transactions of unreachable coordinators.
  Result<std::vector<client::GroupListing>> list_groups() override;
  Result<std::vector<client::TransactionListing>> list_transactions();
  // A partition with an unreachable leader gets BROKER_NOT_AVAILABLE.
  Result<ByPartition<client::OffsetAnswer>> offsets(const ByPartition<int64_t>& at) override;
  // Fails at once if a broker was left out.
  Result<client::LogDirs> log_dirs(const std::set<std::string>& topics) override;

  client::TransactionPort& transactions() override { return all_.transactions(); }
  client::DiskPort& directories() override { return all_.directories(); }
  Result<std::map<std::string, std::vector<int32_t>>> partitions(
      const std::set<std::string>& topics) override {
    return all_.partitions(topics);
  }
  Result<std::vector<client::GroupView>> describe_groups(
      const std::vector<std::string>& names) override {
    return all_.describe_groups(names);
  }
  Result<ByPartition<client::CommittedOffset>> committed(const std::string& group) override {
    return all_.committed(group);
  }
  Result<client::OffsetsByGroup> committed_by_group(const std::set<std::string>& names) override {
    return all_.committed_by_group(names);
  }
  Result<ByPartition<kafka::ErrorCode>> commit(const std::string& group,
                                               const ByPartition<int64_t>& offsets) override {
    return all_.commit(group, offsets);
  }
  Result<std::map<std::string, kafka::ErrorCode>> delete_groups(
      const std::vector<std::string>& names) override {
    return all_.delete_groups(names);
  }
  Result<ByPartition<kafka::ErrorCode>> delete_offsets(
      const std::string& group, const std::set<client::TopicPartition>& partitions) override {
    return all_.delete_offsets(group, partitions);
  }
  Result<client::RecordTimes> record_times(ByPartition<std::set<int64_t>> at) override {
    return all_.record_times(std::move(at));
  }
  Result<ByPartition<client::OffsetAnswer>> delete_records(
      const ByPartition<int64_t>& before) override {
    return all_.delete_records(before);
  }
  Result<client::ReplicaRecords> read_replica(int32_t node, const client::TopicPartition& partition,
                                              int64_t offset) override {
    return all_.read_replica(node, partition, offset);
  }
  Result<std::vector<client::ConfigValue>> node_config(int32_t node) override {
    return all_.node_config(node);
  }

 private:
  // After a request has failed with `problem`. Returns whether to repeat it with fewer brokers.
  bool exclude_unreachable(const client::Problem& problem);
  std::vector<client::Node> remaining() const;

  client::WireCluster& all_;
  const client::ConnectionSettings& settings_;
  std::set<int32_t> excluded_;
};

}  // namespace barnabas::console
