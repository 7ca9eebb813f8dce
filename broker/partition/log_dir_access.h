// A broker's log directories, as request handlers and metrics see them. Thread-safe.

#pragma once

#include "broker/partition/partitions.h"

namespace barnabas::partition {

struct LogDirView {
  // A replica that is to move here.
  struct Future {
    metadata::TopicPartition id;
    std::string topic;
    uint64_t bytes = 0;
    Offset end{0};  // about how far the copy has come
  };

  std::string path;
  bool cordoned = false;
  const DiskState* disk = nullptr;  // nullptr: offline
  std::vector<std::shared_ptr<Partition>> replicas = {};
  std::vector<Future> futures = {};
  std::optional<Future> closed = std::nullopt;  // a replica here that its move has closed
};

class LogDirAccess {
 public:
  // In the order of log.dirs.
  virtual std::vector<LogDirView> describe() const = 0;
  virtual std::optional<size_t> index_of(std::string_view path) const = 0;
  // Queues a move, as AlterReplicaLogDirAccess does. The replica's own directory cancels one.
  virtual kafka::ErrorCode move(const metadata::TopicPartition& id, size_t to) = 0;
  // The state of the replica's disk if that is full, else nullptr.
  virtual const DiskState* full_disk_of(const metadata::TopicPartition& id) const = 0;

 protected:
  ~LogDirAccess() = default;
};

}  // namespace barnabas::partition
