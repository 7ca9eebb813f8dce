#include "cli/commands/doctor/doctor_moves.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>

#include "cli/output/output.h"

namespace barnabas::cli {
namespace {

// Below this, an empty broker is no reason for advice.
constexpr int32_t kReplicasWorthBalancing = 10;

std::vector<Advice> advise_empty_brokers(const proto::DescribeClusterAnswer& cluster) {
  const auto is_busy = [](const auto& one) { return one.replicas() >= kReplicasWorthBalancing; };
  std::vector<Advice> out;
  if (absl::c_none_of(cluster.brokers(), is_busy)) return out;
  for (const proto::BrokerView& broker : cluster.brokers()) {
    if (broker.state() != "running" || broker.replicas() > 0) continue;
    out.push_back({absl::StrCat("broker ", broker.id(), " has no replicas"),
                   "a new broker gets existing partitions only when they are moved",
                   "barnabas balance"});
  }
  return out;
}

}  // namespace

std::vector<Advice> advise_moves(AdminClient& client, const proto::DescribeClusterAnswer& cluster) {
  const auto is_leaving = [](const auto& broker) { return broker.decommissioning(); };
  if (cluster.moving() == 0 && absl::c_none_of(cluster.brokers(), is_leaving)) {
    return advise_empty_brokers(cluster);
  }
  proto::AdminRequest request;
  request.mutable_list_reassignments()->set_limit(1);
  const auto answer = client.call(std::move(request), "list partition moves");
  if (!answer) {
    return {
        {"partition moves were not checked", answer.error().came_back, "barnabas partition moves"}};
  }
  const proto::ListReassignmentsAnswer& list = answer.value().list_reassignments();
  std::vector<Advice> out;
  if (list.blocked() > 0 && !list.moves().empty()) {
    const proto::MoveView& move = list.moves(0);
    out.push_back({absl::StrCat(counted(list.blocked(), "move is", "moves are"), " blocked"),
                   absl::StrCat(move.topic(), "-", move.partition(), ": ", move.blocked()),
                   absl::StrCat("start the broker or free space on it, or run: barnabas partition "
                                "move ",
                                move.topic(), ":", move.partition(), " --cancel")});
  }
  for (const proto::DecommissionView& view : list.decommissioning()) {
    if (view.blocked().empty()) continue;
    out.push_back({absl::StrCat("the decommission of broker ", view.broker(), " is blocked"),
                   view.blocked(0),
                   absl::StrCat("start or add brokers, or run: barnabas node decommission ",
                                view.broker(), " --cancel")});
  }
  return out;
}

}  // namespace barnabas::cli
