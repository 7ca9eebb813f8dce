// Replica sizes and free disk space, as brokers report them in heartbeats. Only the active
// controller has them, and they lag by a second or more.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include <cstdint>
#include <map>
#include <utility>

#include "common/clock.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

class StorageUsage {
 public:
  struct Directory {
    Uuid id;
    int64_t room_bytes = 0;
    int64_t reserve_bytes = 0;
    int64_t total_bytes = 0;
  };
  // The sums over a broker's log directories.
  struct Disk {
    int64_t free_bytes = 0;
    int64_t total_bytes = 0;  // 0: unknown
    bool full = false;
    int64_t reserve_bytes = 0;    // space that moves must leave free
    bool sizes_complete = false;  // the broker has reported every replica
    // Those that take new replicas, if the broker has several. A replica must fit into one.
    absl::InlinedVector<Directory, 4> directories = {};
  };

  void report(BrokerId broker, const proto::Heartbeat& heartbeat);
  void forget(BrokerId broker);
  // balance.disk.reserve.bytes
  void set_disk_reserve(int64_t bytes) { disk_reserve_ = bytes; }

  Disk disk(BrokerId broker) const;
  int64_t reserve_of(int64_t total_bytes) const;
  int64_t replica_bytes(const metadata::TopicPartition& id, BrokerId broker) const;
  // The size of the largest in-sync replica.
  int64_t partition_bytes(const metadata::TopicPartition& id,
                          const metadata::PartitionImage& partition) const;

  // A move can end before its new replicas have reported their size. The partition counts as at
  // least as large as it is now, until release_sizes() passes `until`.
  void hold_size(const metadata::TopicPartition& id, Instant until);
  void release_sizes(Instant now);
  bool holds_sizes() const { return !held_.empty(); }

 private:
  using Sizes = absl::InlinedVector<std::pair<BrokerId, int64_t>, 3>;

  void set_size(const metadata::TopicPartition& id, BrokerId broker, int64_t bytes);

  int64_t disk_reserve_ = -1;
  std::map<BrokerId, Disk> disks_;
  absl::flat_hash_map<metadata::TopicPartition, Sizes> sizes_;  // without empty replicas
  absl::flat_hash_map<metadata::TopicPartition, std::pair<int64_t, Instant>> held_;
};

}  // namespace barnabas::controller
