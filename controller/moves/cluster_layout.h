// Describes the cluster to the planner, and turns a balance plan into its response.

#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "controller/brokers/storage_usage.h"
#include "controller/decide/rules/decided.h"
#include "controller/plan/planner.h"
#include "metadata/image.h"

namespace barnabas::controller {

// Bytes that a plan may add to the broker. Negative: not even an empty replica.
int64_t room_for_plans(const StorageUsage::Disk& disk);
// The same for starting a planned move, which may use half of the reserve: the space that other
// moves of the plan will free is not free yet.
int64_t room_for_starts(const StorageUsage::Disk& disk);

// The largest replica that one of the broker's directories can take, by the same two rules.
int64_t largest_for_plans(const StorageUsage::Disk& disk);
// `incoming`: the bytes that running moves have yet to copy, by directory. Those of the zero id
// have no directory yet, and count for each.
int64_t largest_for_starts(const StorageUsage::Disk& disk,
                           const std::map<Uuid, int64_t>& incoming = {});

enum class Purpose { kBalance, kEvacuation };

// Moves in progress count as done.
struct ClusterLayout {
  plan::Layout layout;
  std::vector<metadata::TopicPartition> ids;  // one for each of layout.partitions
  int32_t moves_in_progress = 0;
};

// `leaving`: the brokers to empty. A balance also empties brokers that are no longer registered.
ClusterLayout cluster_layout(const metadata::Image& image, const StorageUsage& usage,
                             const std::set<BrokerId>& leaving, Purpose purpose);

std::set<BrokerId> decommissioning_brokers(const metadata::Image& image);

// Fails, with an error that clients retry, until the running brokers that stay have reported their
// replica sizes to this controller.
Failure check_sizes_known(const metadata::Image& image, const StorageUsage& usage,
                          const std::set<BrokerId>& leaving);

DecidedOrRefused<proto::PlanBalanceAnswer> plan_cluster_balance(const metadata::Image& image,
                                                                const StorageUsage& usage);

}  // namespace barnabas::controller
