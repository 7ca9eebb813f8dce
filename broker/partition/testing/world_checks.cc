// Feeds the replicas' state to the checker, during the run and after the calm phase.

#include <absl/status/statusor.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <optional>

#include "broker/partition/testing/world.h"
#include "common/status.h"
#include "kafka/records/record.h"

namespace barnabas::partition::testing {
namespace {

using std::chrono::milliseconds;

// Returns a ReplicationChecker::Read for the node's log.
auto log_of(Node& node) {
  return [&node](Offset from, Offset below) -> absl::StatusOr<std::vector<std::string>> {
    std::vector<std::string> out;
    while (from < below) {
      ASSIGN_OR_RETURN(const Buffer bytes, node.shell->read_log(from, 1 << 20, below));
      if (bytes.empty()) break;
      kafka::BatchStream stream(bytes.view());
      while (std::optional<kafka::BatchView> batch = stream.next()) {
        kafka::RecordReader records(*batch, batch->payload());
        while (std::optional<kafka::RecordView> record = records.next()) {
          out.push_back(absl::StrCat(batch->leader_epoch().value(), " ",
                                     std::string(record->value.value_or("null"))));
        }
        from = batch->next_offset();
      }
    }
    return out;
  };
}

}  // namespace

void World::run_checked(Instant until) {
  while (checker.violation().empty() && simulation.now() < until) {
    simulation.run_for(milliseconds(1));
    for (auto& node : nodes) {
      if (node->up) look_at(*node);
    }
  }
}

void World::look_at(Node& node) {
  const PartitionView view = node.shell->view();
  if (view.high_watermark != node.mark || view.leader_epoch != node.seen) {
    node.mark = view.high_watermark;
    node.seen = view.leader_epoch;
    VLOG(2) << told() << node.name << (view.leading ? " leads " : " follows in ")
            << view.leader_epoch << ": marks " << view.high_watermark << " " << view.durable_end
            << " " << view.log_end;
  }
  if (!state_.is_in_sync(node.id)) checker.may_start_again(node.id, view.log_start);
  checker.shows(node.id, view, state_.leader_epoch, log_of(node));
}

void World::judge() {
  if (!checker.recovered(state_)) return;
  Node& leader = node(state_.leader);
  checker.judge(leader.id, leader.shell->view(), log_of(leader));
  for (const Producer& producer : producers_) checker.got_on(producer.next.producer);
}

}  // namespace barnabas::partition::testing
