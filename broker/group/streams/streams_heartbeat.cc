// StreamsGroupHeartbeat: joining, staying and leaving.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "broker/group/classic/text.h"
#include "broker/group/streams/streams_protocol.h"
#include "broker/group/streams/task_assignor.h"
#include "common/probe.h"
#include "common/refusals.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;

// Null if the request is well-formed.
const char* why_malformed(const StreamsHeartbeatCommand& command, size_t max_append_bytes) {
  if (command.member_id.empty()) return "MemberId can't be empty.";
  if (command.group.empty()) return "GroupId can't be empty.";
  if (command.rack == "") return "RackId can't be empty.";
  if (command.instance_id == "") return "InstanceId can't be empty.";
  if (command.member_epoch < kStaticLeaveEpoch) return "MemberEpoch must be at least -2.";
  if (command.member_epoch == kStaticLeaveEpoch && !command.instance_id.has_value()) {
    return "MemberEpoch -2 needs an InstanceId.";
  }
  if (command.rebalance_timeout_ms < -1) return "RebalanceTimeoutMs can't be negative.";
  if (command.member_epoch == kJoinEpoch) {
    if (command.rebalance_timeout_ms == -1) {
      return "RebalanceTimeoutMs must be provided in first request.";
    }
    if (!command.owned.has_value() || command.owned->size() > 0) {
      return "ActiveTasks and StandbyTasks must be empty when (re-)joining.";
    }
    if (!command.topology.has_value()) return "Topology must be non-null when (re-)joining.";
  } else if (command.topology.has_value()) {
    return "Topology can only be provided when (re-)joining.";
  }
  const size_t bytes = command.group.size() + command.member_id.size() + command.client_id.size() +
                       command.detail_bytes();
  if (bytes > kMaxStreamsMemberBytes) {
    return "The ids, rack, endpoint and tags of a member exceed 16 KiB.";
  }
  // The member's record must fit into a batch, and each field may come from another heartbeat.
  constexpr size_t kHeartbeatsInABatch = 8;
  if (bytes > max_append_bytes / kHeartbeatsInABatch) {
    return "The ids, rack, endpoint and tags of a member are too large for max.message.bytes of "
           "__consumer_offsets.";
  }
  return nullptr;
}

// Checks the ids of a sender that claims to be a member already.
StreamsHeartbeatAnswer check_streams_ids(const StreamsGroup& group,
                                         const StreamsHeartbeatCommand& command) {
  const ErrorCode error = group.members().check(command.member_id, command.instance_id);
  if (error == ErrorCode::kNone) return {};
  if (error == ErrorCode::kFencedInstanceId) {
    return {error, absl::StrCat("Instance id ", shown_id(*command.instance_id),
                                " now belongs to another member.")};
  }
  return {error, absl::StrCat("Member ", shown_id(command.member_id), " is not a member of group ",
                              shown_id(command.group), ".")};
}

// The member whose place a joining one takes: itself, or the holder of its instance id.
StreamsMember* predecessor(const StreamsGroup& group, const StreamsHeartbeatCommand& command) {
  return command.instance_id.has_value() ? group.members().find_static(*command.instance_id)
                                         : group.find(command.member_id);
}

// Whether only stopped static members are left.
bool is_idle(const StreamsGroup& group) {
  return std::ranges::all_of(group.members(), [](auto& entry) { return entry.second->is_away; });
}

// The previous epoch is valid too, because the response with the new one may have been lost.
bool has_valid_epoch(const StreamsMember& member, const StreamsHeartbeatCommand& command) {
  if (member.is_away) return false;
  if (command.member_epoch == member.epoch) return true;
  return command.member_epoch == member.previous_epoch && command.owned.has_value() &&
         std::ranges::includes(member.assigned.active, command.owned->active) &&
         std::ranges::includes(member.assigned.standby, command.owned->standby);
}

// Only the subtopology is checked. A member may hold a task of a topic that was recreated smaller.
const TaskId* unknown_task(const Topology& topology, const Tasks& owned) {
  for (const TaskSet* tasks : {&owned.active, &owned.standby}) {
    for (const TaskId& task : *tasks) {
      if (task.partition < 0 || !topology.subtopologies.contains(task.subtopology)) return &task;
    }
  }
  return nullptr;
}

// True if a stored field has changed.
bool update_streams_member(StreamsMember& member, StreamsHeartbeatCommand& command) {
  bool changed = false;
  const auto update = [&](auto& field, auto& value) {
    if (field == value) return;
    field = std::move(value);
    changed = true;
  };
  update(member.client_id, command.client_id);
  update(member.client_host, command.client_host);
  // A static member that joins may lack what its predecessor had.
  const bool joins = command.member_epoch == kJoinEpoch;
  if (joins || command.rack.has_value()) update(member.rack, command.rack);
  if (command.rebalance_timeout_ms != -1) {
    update(member.rebalance_timeout_ms, command.rebalance_timeout_ms);
  }
  if (joins || command.endpoint.has_value()) update(member.details.endpoint, command.endpoint);
  if (command.tags.has_value()) update(member.details.tags, *command.tags);
  if (command.offsets.has_value()) member.offsets = *std::move(command.offsets);
  if (command.end_offsets.has_value()) member.end_offsets = *std::move(command.end_offsets);
  return changed;
}

bool lacks_targets(const StreamsGroup& group) {
  int64_t missing = 0;
  for (const auto& [id, tasks] : group.configured.tasks) missing += tasks;
  for (const auto& [id, member] : group.members()) missing -= std::ssize(member->target.active);
  return missing != 0;
}

std::optional<StreamsStatus> missing_tags(const StreamsGroup& group, const StreamsMember& member) {
  std::vector<std::string> missing = group.settings.rack_tags;
  std::erase_if(missing, [&](const std::string& tag) { return member.details.tags.contains(tag); });
  if (missing.empty()) return std::nullopt;
  return StreamsStatus{
      StreamsStatus::Code::kMissingClientTags,
      absl::StrCat("The member lacks the client tags ", absl::StrJoin(missing, ","),
                   " of streams.rack.aware.assignment.tags.")};
}

std::chrono::milliseconds heartbeat_interval(const StreamsGroup& group, const StreamsMember& member,
                                             Now now) {
  const std::chrono::milliseconds usual = group.settings.heartbeat_interval;
  // Kafka Streams waits for missing source topics for two intervals.
  const bool is_stuck = group.configured.problem.has_value() &&
                        (group.configured.missing.empty() || !group.creation_failure.empty());
  if (is_stuck || group.base.state == GroupState::kStable ||
      now.steady - group.epoch_began > kEagerPeriod) {
    return usual;
  }
  const bool waits = member.state == StreamsMemberState::kUnreleased || member.assigned.size() == 0;
  return std::min(usual, waits ? kWaitingHeartbeat : kRebalanceHeartbeat);
}

}  // namespace

void StreamsProtocol::handle(Token token, StreamsHeartbeatCommand command, Now now,
                             Effects& effects) {
  Reply reply = respond(command, now, effects);
  table_.reply(table_.lookup(command.group), token, std::move(reply), effects);
}

StreamsHeartbeatAnswer StreamsProtocol::respond(StreamsHeartbeatCommand& command, Now now,
                                                Effects& effects) {
  if (const char* why = why_malformed(command, table_.options.max_append_bytes)) {
    return {ErrorCode::kInvalidRequest, why};
  }
  const Group* base = table_.find(command.group);
  StreamsGroup* group = StreamsGroup::of(base);
  const bool joins = command.member_epoch == kJoinEpoch;
  if (group == nullptr &&
      (table_.is_modern(command.group) || (base != nullptr && (base->size() > 0 || !joins)))) {
    return {ErrorCode::kGroupIdNotFound,
            absl::StrCat("Group ", shown_id(command.group), " is not a streams group.")};
  }
  if (joins) {
    if (Reply refusal = check_join(group, command); refusal.error != ErrorCode::kNone) {
      return refusal;
    }
    if (group == nullptr) group = &create(command.group, now, effects);
    return serve(*group, join(*group, command, now, effects), command, now, effects);
  }
  if (group == nullptr) {
    return {ErrorCode::kGroupIdNotFound,
            absl::StrCat("Streams group ", shown_id(command.group), " not found.")};
  }
  if (Reply refusal = check_streams_ids(*group, command); refusal.error != ErrorCode::kNone) {
    return refusal;
  }
  StreamsMember* const member = group->find(command.member_id);
  if (command.member_epoch < kJoinEpoch) return leave(*group, *member, command, now, effects);
  if (!has_valid_epoch(*member, command)) {
    ++table_.counted.fenced_members;
    return {ErrorCode::kFencedMemberEpoch,
            absl::StrCat("The member sent epoch ", command.member_epoch, " and its epoch is ",
                         member->shown_epoch(), ". It must give up all its tasks and join again.")};
  }
  if (command.process_id.has_value() && *command.process_id != member->details.process_id) {
    return {ErrorCode::kInvalidRequest, "ProcessId can only change when (re-)joining."};
  }
  if (const TaskId* task =
          command.owned ? unknown_task(group->topology, *command.owned) : nullptr) {
    return {ErrorCode::kInvalidRequest,
            absl::StrCat("Task ", task->partition, " of subtopology ", shown_id(task->subtopology),
                         " does not exist in the topology.")};
  }
  return serve(*group, *member, command, now, effects);
}

StreamsHeartbeatAnswer StreamsProtocol::leave(StreamsGroup& group, StreamsMember& member,
                                              const StreamsHeartbeatCommand& command, Now now,
                                              Effects& effects) {
  if (command.shutdown_application && !group.shutdown_by) group.shutdown_by = member.id;
  // A request for a shutdown ends only when the group is empty, so it must not outlive a restart.
  if (command.member_epoch == kLeaveEpoch || group.shutdown_by.has_value()) {
    remove_member(group, member, RebalanceKind::kMemberLeft, "left", now, effects);
  } else {
    timers_.end_rebalance(member);
    timers_.keep_alive(member, now.steady + group.settings.session_timeout);
    group.suspend(member);
    append_changes(group, now, effects);
  }
  return {.member_epoch = command.member_epoch};
}

StreamsHeartbeatAnswer StreamsProtocol::check_join(const StreamsGroup* group,
                                                   const StreamsHeartbeatCommand& command) const {
  const Topology& topology = *command.topology;
  if (const absl::Status valid = check_topology(topology); !valid.ok()) {
    return {ErrorCode::kStreamsInvalidTopology, readable_utf8(std::string(valid.message()))};
  }
  if (topology.bytes() > table_.options.max_append_bytes / 2) {
    return {ErrorCode::kStreamsInvalidTopology,
            "The topology is too large for max.message.bytes of __consumer_offsets."};
  }
  if (group == nullptr || group->size() == 0) return {};
  const StreamsMember* const same_id = group->find(command.member_id);
  if (same_id != nullptr && same_id->instance_id != command.instance_id) {
    return {ErrorCode::kInvalidRequest, "The MemberId is in use with another InstanceId."};
  }
  const StreamsMember* const earlier = predecessor(*group, command);
  if (earlier != same_id && !earlier->is_away) {
    return {ErrorCode::kUnreleasedInstanceId,
            absl::StrCat("Instance id ", shown_id(*command.instance_id), " belongs to member ",
                         shown_id(earlier->id),
                         ", which has not left and whose session has not ended.")};
  }
  if (topology.epoch >= group->topology.epoch && topology != group->topology && !is_idle(*group)) {
    return {ErrorCode::kInvalidRequest,
            "Topology updates are not supported yet. Stop all members of the group, and then start "
            "those with the new topology."};
  }
  const int32_t max_size = table_.options.catalog->streams_settings(command.group).max_size;
  if (earlier != nullptr || std::cmp_less(group->size(), max_size)) return {};
  note_refusal(SharedLimit::kGroupSize, command.group);
  return {ErrorCode::kGroupMaxSizeReached,
          absl::StrCat("The streams group has reached its maximum capacity of ", max_size,
                       " members (group.streams.max.size).")};
}

// A member that joins again has given up its tasks. It keeps its claim to them, unless it is in
// another process now. A static member then still keeps its target.
StreamsMember& StreamsProtocol::join(StreamsGroup& group, StreamsHeartbeatCommand& command, Now now,
                                     Effects& effects) {
  const int32_t topology_epoch = command.topology->epoch;
  // A new version of the application need not wait for the sessions of the stopped one.
  if (group.topology != *command.topology && is_idle(group)) {
    while (group.size() > 0) {
      StreamsMember& stopped = *group.members().begin()->second;
      timers_.remove(stopped);
      group.remove(stopped);
    }
    group.shutdown_by.reset();
  }
  if (group.size() == 0) {
    if (group.topology != *command.topology) {
      group.topology = *std::move(command.topology);
      group.changes.topology = true;
      group.catalog_version = 0;
    }
    refresh(group);
    group.next_assignment = now.steady + group.settings.initial_rebalance_delay;
    group.next_creation = {};
  }
  std::string process = command.process_id.value_or(command.member_id);
  StreamsMember* member = predecessor(group, command);
  Tasks inherited;
  if (member != nullptr && member->details.process_id != process) {
    if (member->instance_id.has_value()) inherited = member->target;
    timers_.remove(*member);
    group.remove(*std::exchange(member, nullptr));
  }
  if (member != nullptr) {
    group.resume(*member, command.member_id);
  } else {
    member = &group.add(command.member_id, std::move(process), command.instance_id);
    group.set_target(*member, std::move(inherited));
    timers_.add(group, *member);
    bump_epoch(group, RebalanceKind::kMemberJoined,
               absl::StrCat("member ", shown_id(member->id), " joined"), now, effects);
  }
  if (std::exchange(member->details.topology_epoch, topology_epoch) != topology_epoch) {
    group.touch(*member, StreamsMember::kMetadata);
  }
  return *member;
}

void StreamsProtocol::update_target(StreamsGroup& group, Now now, Effects& effects) {
  const bool is_ready = !group.configured.problem.has_value();
  if (group.metadata_hash != group.configured.hash || group.is_ready != is_ready) {
    bump_epoch(group, RebalanceKind::kTopicsChanged,
               "a topic of the topology was created, deleted or got more partitions", now, effects);
  } else if (group.standbys != group.settings.standby_replicas) {
    bump_epoch(group, RebalanceKind::kSubscriptionChanged, "streams.num.standby.replicas changed",
               now, effects);
  } else if (group.rack_tags != group.settings.rack_tags) {
    bump_epoch(group, RebalanceKind::kSubscriptionChanged,
               "streams.rack.aware.assignment.tags changed", now, effects);
  } else if (!std::exchange(group.are_targets_checked, true) && is_ready &&
             group.epoch == group.assignment_epoch && lacks_targets(group)) {
    bump_epoch(group, RebalanceKind::kMemberLeft, "a member was lost in a coordinator's crash", now,
               effects);
  }
  group.rack_tags = group.settings.rack_tags;
  group.metadata_hash = group.configured.hash;
  group.is_ready = is_ready;
  group.standbys = group.settings.standby_replicas;
  if (group.epoch == group.assignment_epoch || now.steady < group.next_assignment) return;

  TaskAssignorInput input;
  input.standbys = group.standbys;
  input.rack_tags = group.rack_tags;
  for (const auto& [id, one] : group.topology.subtopologies) {
    if (is_ready)
      input.work.push_back({id, group.configured.tasks.at(id), !one.changelogs.empty()});
  }
  for (const auto& [id, member] : group.members()) {
    input.members.push_back(
        {member->details.process_id, &member->target, &member->offsets, &member->details.tags});
  }
  std::vector<Tasks> targets = assign_tasks(input);
  auto target = targets.begin();
  for (const auto& [id, member] : group.members()) group.set_target(*member, std::move(*target++));
  group.complete_assignment(now.wall.time_since_epoch().count());
  if (is_ready) group.next_assignment = now.steady + group.settings.assignment_interval;
  ++table_.counted.target_assignments;
}

StreamsHeartbeatAnswer StreamsProtocol::serve(StreamsGroup& group, StreamsMember& member,
                                              StreamsHeartbeatCommand& command, Now now,
                                              Effects& effects) {
  refresh(group);
  if (command.tags.has_value() && *command.tags != member.details.tags) {
    bump_epoch(group, RebalanceKind::kSubscriptionChanged,
               absl::StrCat("the client tags of member ", shown_id(member.id), " changed"), now,
               effects);
  }
  const bool had_endpoint = member.details.endpoint.has_value();
  if (update_streams_member(member, command)) {
    group.touch(member, StreamsMember::kMetadata);
    if (had_endpoint || member.details.endpoint.has_value()) group.forget_endpoints();
  }
  update_target(group, now, effects);
  const bool reassigned = group.reconcile(member, command.owned ? &*command.owned : nullptr);
  if (member.state != StreamsMemberState::kUnrevoked) {
    timers_.end_rebalance(member);
  } else if (reassigned) {
    reached("group: a task was revoked");
    timers_.start_rebalance(member, now);
  }
  timers_.keep_alive(member, now.steady + group.settings.session_timeout);
  append_changes(group, now, effects);

  Reply reply{.member_epoch = member.epoch};
  reply.heartbeat_interval_ms =
      static_cast<int32_t>(heartbeat_interval(group, member, now).count());
  reply.task_offset_interval_ms = static_cast<int32_t>(group.settings.task_offset_interval.count());
  reply.acceptable_recovery_lag = group.settings.acceptable_recovery_lag;
  // A client reports its tasks after an error or a timeout, when it may have missed a response.
  if (reassigned || command.member_epoch == kJoinEpoch ||
      (command.owned.has_value() && *command.owned != member.assigned)) {
    reply.assignment = member.assigned;
  }
  const StreamsGroup::Endpoints& endpoints = group.endpoints();
  reply.endpoint_epoch = endpoints.epoch;
  if (command.endpoint_epoch != endpoints.epoch) reply.endpoints = endpoints.map;

  using Code = StreamsStatus::Code;
  if (member.details.topology_epoch < group.topology.epoch) {
    reply.statuses.push_back(
        {Code::kStaleTopology,
         absl::StrCat("The member's topology epoch ", member.details.topology_epoch,
                      " is behind the group's topology epoch ", group.topology.epoch, ".")});
  }
  if (group.configured.problem.has_value()) reply.statuses.push_back(problem_of(group));
  if (auto status = missing_tags(group, member)) reply.statuses.push_back(*std::move(status));
  if (command.shutdown_application && !group.shutdown_by) group.shutdown_by = member.id;
  if (group.shutdown_by.has_value()) {
    reply.statuses.push_back(
        {Code::kShutdownApplication,
         absl::StrCat("Streams group member ", shown_id(*group.shutdown_by),
                      " encountered a fatal error and requested a shutdown of the application.")});
  }
  // Without this status, Kafka Streams takes an empty assignment for its own, and reports RUNNING.
  if (group.epoch > group.assignment_epoch) {
    reply.statuses.push_back(
        {Code::kAssignmentDelayed,
         "Assignment delayed due to the initial rebalance delay or the assignment interval."});
  }
  if (!group.configured.missing.empty() && now.steady >= group.next_creation) {
    group.next_creation = now.steady + kTopicCreationRetry;
    reply.topics_to_create = group.configured.missing;
  }
  return reply;
}

}  // namespace barnabas::group
