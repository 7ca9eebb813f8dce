#include "broker/group/group_machine.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/escape.h"

namespace barnabas::group {
namespace {

void add_statistics(const Statistics& from, Statistics& to) {
  for (size_t state = 0; state < from.groups_by_state.size(); ++state) {
    to.groups_by_state[state] += from.groups_by_state[state];
  }
  for (size_t type = 0; type < kGroupTypes; ++type) {
    to.groups_by_type[type] += from.groups_by_type[type];
  }
  to.members += from.members;
  to.offsets += from.offsets;
  for (size_t kind = 0; kind < kRebalanceKinds; ++kind) {
    to.rebalances[kind] += from.rebalances[kind];
  }
  to.completed_rebalances += from.completed_rebalances;
  to.offset_commits += from.offset_commits;
  to.expired_offsets += from.expired_offsets;
  to.deleted_groups += from.deleted_groups;
  to.target_assignments += from.target_assignments;
  to.fenced_members += from.fenced_members;
  to.upgrades += from.upgrades;
  to.downgrades += from.downgrades;
  to.share_initialization_failures += from.share_initialization_failures;
}

}  // namespace

void CoordinatorFacts::add(const CoordinatorFacts& other) {
  add_statistics(other.sums, sums);
  groups.insert(groups.end(), other.groups.begin(), other.groups.end());
  offsets.insert(offsets.end(), other.offsets.begin(), other.offsets.end());
}

void GroupMachine::handle(Token token, Command command, Now now, Effects& effects) {
  if (const auto error = memory_.admit(shard_, command, now.steady);
      error != kafka::ErrorCode::kNone) {
    effects.answers.push_back({token, refused(command, error)});
    return;
  }
  shard_.handle(token, std::move(command), now, effects);
}

std::optional<Instant> GroupMachine::next_deadline() const {
  const std::optional<Instant> own = shard_.next_deadline();
  const std::optional<Instant> measurement = memory_.next_measurement();
  if (!own.has_value() || !measurement.has_value()) return own;  // an active shard always has `own`
  return std::min(own, measurement);
}

void GroupMachine::tick(Now now, Effects& effects) {
  shard_.tick(now, effects);
  if (memory_.next_measurement().value_or(Instant::max()) <= now.steady) {
    memory_.measure(shard_, now.steady);
  }
}

void GroupMachine::topic_deleted(const std::string& topic, Now now, Effects& effects) {
  shard_.partitions_deleted({topic, {}}, now, effects);
}

void GroupMachine::reconcile_topics(Now now, Effects& effects) {
  shard_.reconcile_topics(now, effects);
}

void GroupMachine::perform(const Effects& effects) {
  for (const RebalanceBegun& rebalance : effects.rebalances) {
    LOG(INFO) << "group " << rebalance.group << " rebalances (" << name_of(rebalance.reason.kind)
              << "): " << rebalance.reason.text << "; generation " << rebalance.reason.generation
              << " with " << rebalance.members << " members ends";
  }
  for (const std::string& line : effects.log_lines) LOG(INFO) << escape_text(line);
}

void GroupMachine::add_facts(CoordinatorFacts& facts) const {
  add_statistics(shard_.statistics(), facts.sums);
  if (!shard_.active()) return;
  shard_.each_group([&](std::string_view group, GroupState state, size_t members) {
    facts.groups.push_back({std::string(group), state, members});
  });
  shard_.each_offset(
      [&](std::string_view group, std::string_view topic, int32_t partition, int64_t offset) {
        facts.offsets.push_back({std::string(group), std::string(topic), partition, offset});
      });
}

}  // namespace barnabas::group
