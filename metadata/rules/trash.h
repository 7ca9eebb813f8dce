// The trash: deleted topics that can still be undeleted (S70). Clients do not see them, and their
// names are free.
//
//   live --delete--> in the trash --purge, or the end of the grace period--> gone
//     ^------undelete------'
//
// A partition in the trash has no leader, so its high watermark cannot move, and its ISR and ELR
// stay valid. Only the loss of a copy changes them.

#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "metadata/image.h"

namespace barnabas::metadata {

inline constexpr std::chrono::milliseconds kDefaultGrace = std::chrono::hours(1);
// Named limits. The topics that were deleted first make room for later ones.
inline constexpr std::chrono::milliseconds kMaxGrace = std::chrono::hours(365 * 24);
inline constexpr size_t kMaxTrashedTopics = 1000;
inline constexpr size_t kMaxTrashedPartitions = 50'000;

// How long the topic would stay in the trash: file.delete.delay.ms, unless that has its default
// value. Of the values that single brokers have, the longest counts.
std::chrono::milliseconds grace_of(const Image& image, const std::string& topic);

// In the order of their deletion.
std::vector<const TrashedTopic*> trashed_topics(const Image& image);
// Partitions in the trash with a replica on this broker, sorted.
std::vector<TopicPartition> trashed_partitions_of(const Image& image, BrokerId broker);
// The partition, whether it is live or in the trash; nullptr if it is neither.
const PartitionImage* live_or_trashed(const Image& image, const TopicPartition& id);
// Whether the replica is in the ISR or the ELR, and so has all committed records.
bool has_whole_copy(const PartitionImage& partition, BrokerId broker);
// The partitions that have no such replica on a registered broker.
size_t count_lost_partitions(const Image& image, const TopicImage& topic);

}  // namespace barnabas::metadata
