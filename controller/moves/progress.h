// Reports the progress of moves and decommissions, and why they are blocked.

#pragma once

#include <set>
#include <string>

#include "controller/brokers/storage_usage.h"
#include "metadata/image.h"
#include "proto/admin.pb.h"

namespace barnabas::controller {

// Brokers of the target that were not replicas before the move.
std::vector<BrokerId> new_replicas(const metadata::PartitionImage& partition);

// Why the partition's move cannot proceed; empty if it can.
std::string why_blocked(const metadata::Image& image, const StorageUsage& usage,
                        const metadata::TopicPartition& id);

// Why no broker can take over the partition's replicas on `leaving`; empty if, looking at this
// partition alone, enough brokers can.
std::string why_stranded(const metadata::Image& image, const StorageUsage& usage,
                         const metadata::TopicPartition& id, const std::set<BrokerId>& leaving);

// Returns "TOPIC-INDEX".
std::string partition_name(const metadata::Image& image, const metadata::TopicPartition& id);

proto::ListReassignmentsAnswer list_reassignments(const metadata::Image& image,
                                                  const StorageUsage& usage,
                                                  const proto::ListReassignmentsRequest& request);

}  // namespace barnabas::controller
