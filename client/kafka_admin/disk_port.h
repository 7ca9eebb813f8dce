// The log directories of brokers, as plain values. wire_disks.h is the real implementation.

#pragma once

#include "client/kafka_admin/cluster_port.h"

namespace barnabas::client {

struct LogDirectory {
  std::string path;
  int64_t total_bytes = -1;  // of its file system; -1: not known
  int64_t free_bytes = -1;
  std::map<TopicPartition, int64_t> replicas = {};  // their sizes
  std::map<TopicPartition, int64_t> futures = {};   // replicas that move here, and the bytes copied
  bool online = true;
  bool cordoned = false;

  bool takes_replicas() const { return online && !cordoned; }
  int64_t replica_bytes() const;
};

struct BrokerDisks {
  int32_t broker = -1;
  std::vector<LogDirectory> directories;

  // These return nullptr if there is none. find() ignores ".", ".." and extra slashes.
  const LogDirectory* find(const std::string& path) const;
  const LogDirectory* holder_of(const TopicPartition& replica) const;
  const LogDirectory* destination_of(const TopicPartition& replica) const;
};

using ReplicaPaths = std::map<TopicPartition, std::string>;

class DiskPort {
 public:
  virtual ~DiskPort() = default;

  virtual Result<std::vector<int32_t>> running_brokers() = 0;
  virtual Result<BrokerDisks> describe(int32_t broker) = 0;
  // Queues moves, and returns each replica's error code. A replica's own directory cancels a move.
  virtual Result<std::map<TopicPartition, ErrorCode>> move(int32_t broker,
                                                           const ReplicaPaths& to) = 0;
  // Sets one of the broker's settings at runtime. nullopt deletes it.
  virtual Result<void> configure(int32_t broker, const std::string& key,
                                 const std::optional<std::string>& value) = 0;
};

}  // namespace barnabas::client
