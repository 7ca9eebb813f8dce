#include "controller/brokers/storage_usage.h"

#include <algorithm>

namespace barnabas::controller {
namespace {

// Keeps the planner's sums far from overflow, whatever a broker reports.
constexpr int64_t kMaxReportedBytes = int64_t{1} << 50;
constexpr int64_t kMaxDefaultReserve = int64_t{10} << 30;

template <class Sizes>
void erase_broker(Sizes& sizes, BrokerId broker) {
  sizes.erase(std::remove_if(sizes.begin(), sizes.end(),
                             [broker](const auto& size) { return size.first == broker; }),
              sizes.end());
}

}  // namespace

void StorageUsage::report(BrokerId broker, const proto::Heartbeat& heartbeat) {
  const proto::SizeReport& report = heartbeat.sizes();
  if (report.first()) forget(broker);
  Disk& disk = disks_[broker];
  disk.free_bytes = std::clamp<int64_t>(heartbeat.disk_free_bytes(), 0, kMaxReportedBytes);
  disk.total_bytes = std::clamp<int64_t>(heartbeat.disk_total_bytes(), 0, kMaxReportedBytes);
  disk.full = heartbeat.disk_full();
  disk.directories.clear();
  for (const auto& directory : heartbeat.directories().directories()) {
    if (directory.failed() || directory.cordoned()) continue;
    disk.directories.push_back(
        {.id = Uuid::from_bytes(directory.id()).value_or(Uuid()),
         .room_bytes = std::clamp<int64_t>(directory.room_bytes(), 0, kMaxReportedBytes),
         .total_bytes = std::clamp<int64_t>(directory.total_bytes(), 0, kMaxReportedBytes)});
  }
  disk.sizes_complete |= report.complete();
  for (const proto::TopicSizes& topic : report.topics()) {
    const absl::StatusOr<Uuid> id = Uuid::from_bytes(topic.topic_id());
    if (!id.ok() || topic.partitions_size() != topic.bytes_size()) continue;
    for (int i = 0; i < topic.partitions_size(); ++i) {
      set_size({*id, PartitionIndex{topic.partitions(i)}}, broker,
               std::min(topic.bytes(i), kMaxReportedBytes));
    }
  }
}

void StorageUsage::set_size(const metadata::TopicPartition& id, BrokerId broker, int64_t bytes) {
  Sizes& sizes = sizes_[id];
  erase_broker(sizes, broker);
  if (bytes > 0) sizes.emplace_back(broker, bytes);
  if (sizes.empty()) sizes_.erase(id);
}

void StorageUsage::forget(BrokerId broker) {
  if (disks_.erase(broker) == 0) return;
  for (auto entry = sizes_.begin(); entry != sizes_.end();) {
    const auto current = entry++;
    erase_broker(current->second, broker);
    if (current->second.empty()) sizes_.erase(current);
  }
}

StorageUsage::Disk StorageUsage::disk(BrokerId broker) const {
  const auto found = disks_.find(broker);
  Disk disk = found == disks_.end() ? Disk() : found->second;
  disk.reserve_bytes = reserve_of(disk.total_bytes);
  for (Directory& directory : disk.directories) {
    directory.reserve_bytes = reserve_of(directory.total_bytes);
  }
  return disk;
}

int64_t StorageUsage::reserve_of(int64_t total_bytes) const {
  return disk_reserve_ >= 0 ? disk_reserve_ : std::min(total_bytes / 10, kMaxDefaultReserve);
}

int64_t StorageUsage::replica_bytes(const metadata::TopicPartition& id, BrokerId broker) const {
  const auto found = sizes_.find(id);
  if (found == sizes_.end()) return 0;
  for (const auto& [holder, bytes] : found->second) {
    if (holder == broker) return bytes;
  }
  return 0;
}

int64_t StorageUsage::partition_bytes(const metadata::TopicPartition& id,
                                      const metadata::PartitionImage& partition) const {
  const auto held = held_.find(id);
  int64_t largest = held == held_.end() ? 0 : held->second.first;
  const auto found = sizes_.find(id);
  if (found == sizes_.end()) return largest;
  for (const auto& [holder, bytes] : found->second) {
    if (partition.in_sync.empty() ? partition.has_replica(holder) : partition.is_in_sync(holder)) {
      largest = std::max(largest, bytes);
    }
  }
  return largest;
}

void StorageUsage::hold_size(const metadata::TopicPartition& id, Instant until) {
  const auto found = sizes_.find(id);
  if (found == sizes_.end()) return;
  auto& held = held_[id];
  held.second = until;
  for (const auto& [holder, bytes] : found->second) held.first = std::max(held.first, bytes);
}

void StorageUsage::release_sizes(Instant now) {
  absl::erase_if(held_, [now](const auto& held) { return held.second.second <= now; });
}

}  // namespace barnabas::controller
