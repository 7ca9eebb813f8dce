#include "broker/group/streams/streams_records.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include "broker/group/streams/messages.h"
#include "kafka/messages/records_group.h"

namespace barnabas::group {
namespace {

using EpochKey = kafka::StreamsGroupMetadataKey;
using EpochValue = kafka::StreamsGroupMetadataValue;
using DetailsKey = kafka::StreamsGroupMemberMetadataKey;
using DetailsValue = kafka::StreamsGroupMemberMetadataValue;
using AssignedAtKey = kafka::StreamsGroupTargetAssignmentMetadataKey;
using AssignedAtValue = kafka::StreamsGroupTargetAssignmentMetadataValue;
using TargetTasksKey = kafka::StreamsGroupTargetAssignmentMemberKey;
using TargetTasksValue = kafka::StreamsGroupTargetAssignmentMemberValue;
using CurrentTasksKey = kafka::StreamsGroupCurrentMemberAssignmentKey;
using CurrentTasksValue = kafka::StreamsGroupCurrentMemberAssignmentValue;
using TopologyKey = kafka::StreamsGroupTopologyKey;
using TopologyValue = kafka::StreamsGroupTopologyValue;

constexpr char kStreamsRecord[] = "streams group";
constexpr char kStandbysConfig[] = "num.standby.replicas";
constexpr char kRackTagsConfig[] = "rack.aware.assignment.tags";

class StreamsRecordList {
 public:
  explicit StreamsRecordList(const StreamsGroup& group) : group_(group) {}

  template <class Key>
  void erase(std::string_view member_id = {}) {
    records.push_back(group_tombstone<Key>(group_.base.id(), member_id));
  }
  // A crash may keep only the first ones. The member then rejoins without tasks.
  void erase_member(std::string_view member_id) {
    erase<CurrentTasksKey>(member_id);
    erase<TargetTasksKey>(member_id);
    erase<DetailsKey>(member_id);
  }

  void epoch() {
    EpochValue value;
    value.epoch = group_.epoch;
    value.metadata_hash = group_.metadata_hash;
    value.validated_topology_epoch = group_.is_ready ? group_.topology.epoch : -1;
    std::map<std::string, std::string> configs = {
        {kStandbysConfig, std::to_string(group_.standbys)}};
    if (!group_.rack_tags.empty()) configs[kRackTagsConfig] = absl::StrJoin(group_.rack_tags, ",");
    write_pairs(configs, value.last_assignment_configs.emplace());
    add<EpochKey>(value);
  }

  void topology() {
    TopologyValue value;
    value.epoch = group_.topology.epoch;
    write_subtopologies(group_.topology, value.subtopologies);
    add<TopologyKey>(value);
  }

  void assigned_at() {
    AssignedAtValue value;
    value.assignment_epoch = group_.assignment_epoch;
    value.assignment_timestamp = group_.assignment_ms;
    add<AssignedAtKey>(value);
  }

  void details(const StreamsMember& member) {
    DetailsValue value;
    value.instance_id = member.instance_id;
    value.rack_id = member.rack;
    value.client_id = member.client_id;
    value.client_host = member.client_host;
    value.rebalance_timeout_ms = member.rebalance_timeout_ms;
    write_member_details(member.details, value);
    add<DetailsKey>(value, member.id);
  }

  void target(const StreamsMember& member) {
    TargetTasksValue value;
    write_task_set(member.target.active, value.active_tasks);
    write_task_set(member.target.standby, value.standby_tasks);
    add<TargetTasksKey>(value, member.id);
  }

  void current(const StreamsMember& member) {
    CurrentTasksValue value;
    value.member_epoch = member.shown_epoch();
    value.previous_member_epoch = member.is_away ? member.epoch : member.previous_epoch;
    value.state = static_cast<int8_t>(member.state);
    write_active(member.assigned.active, value.active_tasks);
    write_active(member.revoking.active, value.active_tasks_pending_revocation);
    write_task_set(member.assigned.standby, value.standby_tasks);
    write_task_set(member.revoking.standby, value.standby_tasks_pending_revocation);
    add<CurrentTasksKey>(value, member.id);
  }

  std::vector<LogRecord> records;

 private:
  template <class Key, class Value>
  void add(const Value& value, std::string_view member_id = {}) {
    erase<Key>(member_id);
    records.back().value = encode_value(value, 0);
  }

  void write_active(const TaskSet& tasks, std::vector<CurrentTasksValue::TaskIds>& out) const {
    write_task_set(tasks, out);
    auto task = tasks.begin();
    for (CurrentTasksValue::TaskIds& list : out) {
      list.assignment_epochs.emplace(list.partitions.size());
      for (int32_t& since : *list.assignment_epochs) since = group_.active_since(*task++);
    }
  }

  const StreamsGroup& group_;
};

void restore_epoch(StreamsGroup& group, const EpochValue& value) {
  group.epoch = std::max(value.epoch, 1);
  group.metadata_hash = value.metadata_hash;
  group.is_ready = value.validated_topology_epoch >= 0;
  if (!value.last_assignment_configs.has_value()) return;
  std::map<std::string, std::string> configs = pairs_of(*value.last_assignment_configs);
  if (!absl::SimpleAtoi(configs[kStandbysConfig], &group.standbys)) group.standbys = 0;
  group.rack_tags = absl::StrSplit(configs[kRackTagsConfig], ',', absl::SkipEmpty());
}

void restore_details(StreamsGroup& group, const std::string& id, const DetailsValue& value) {
  std::optional<std::string> instance_id(value.instance_id);
  // No coordinator writes one twice.
  if (instance_id.has_value() && group.members().find_static(*instance_id) != nullptr) {
    instance_id.reset();
  }
  StreamsMember& member = group.add(id, std::string(value.process_id), std::move(instance_id));
  member.rack = value.rack_id;
  member.client_id = value.client_id;
  member.client_host = value.client_host;
  member.rebalance_timeout_ms = value.rebalance_timeout_ms;
  member.details.topology_epoch = value.topology_epoch;
  member.details.tags = pairs_of(value.client_tags);
  if (const auto& at = value.user_endpoint)
    member.details.endpoint = {std::string(at->host), at->port};
}

// Leaves out the tasks that have an owner. No coordinator writes such records.
void restore_current(StreamsGroup& group, StreamsMember& member, const CurrentTasksValue& value) {
  member.is_away = value.member_epoch == kStaticLeaveEpoch && member.instance_id.has_value();
  member.epoch = std::clamp(member.is_away ? value.previous_member_epoch : value.member_epoch,
                            kJoinEpoch, group.assignment_epoch);
  member.previous_epoch = member.is_away ? -1 : value.previous_member_epoch;
  const auto restore = [&](const auto& lists, bool as_active, TaskSet& out) {
    for (const CurrentTasksValue::TaskIds& list : lists) {
      for (size_t i = 0; i < list.partitions.size(); ++i) {
        const auto& epochs = list.assignment_epochs;
        const int32_t since =
            epochs.has_value() && i < epochs->size() ? (*epochs)[i] : member.epoch;
        TaskId task{std::string(list.subtopology_id), list.partitions[i]};
        if (group.claim(member, task, as_active, since)) out.push_back(std::move(task));
      }
    }
    std::ranges::sort(out);
  };
  restore(value.active_tasks, true, member.assigned.active);
  restore(value.active_tasks_pending_revocation, true, member.revoking.active);
  restore(value.standby_tasks, false, member.assigned.standby);
  restore(value.standby_tasks_pending_revocation, false, member.revoking.standby);
  member.state = member.revoking.size() > 0 ? StreamsMemberState::kUnrevoked
                 : value.state == static_cast<int8_t>(StreamsMemberState::kStable)
                     ? StreamsMemberState::kStable
                     : StreamsMemberState::kUnreleased;
}

}  // namespace

std::vector<LogRecord> streams_records(const StreamsGroup& group,
                                       const StreamsGroup::Changes& changes) {
  StreamsRecordList list(group);
  const auto each_member = [&](StreamsMember::Record record, auto write) {
    for (const auto& [id, records] : changes.members) {
      if ((records & record) != 0) (list.*write)(*group.find(id));
    }
  };
  if (changes.group) list.epoch();
  if (changes.topology) list.topology();
  for (const std::string& member_id : changes.removed) list.erase_member(member_id);
  each_member(StreamsMember::kMetadata, &StreamsRecordList::details);
  each_member(StreamsMember::kTarget, &StreamsRecordList::target);
  if (changes.assignment) list.assigned_at();
  each_member(StreamsMember::kCurrent, &StreamsRecordList::current);
  return std::move(list.records);
}

StreamsGroup::Changes everything_of(const StreamsGroup& group) {
  StreamsGroup::Changes all;
  all.group = all.topology = all.assignment = true;
  for (const auto& [id, member] : group.members()) {
    all.members[member->id] =
        StreamsMember::kMetadata | StreamsMember::kTarget | StreamsMember::kCurrent;
  }
  return all;
}

std::vector<LogRecord> StreamsGroup::tombstones() const {
  StreamsRecordList list(*this);
  for (const auto& [id, member] : members_) list.erase_member(id);
  list.erase<AssignedAtKey>();
  list.erase<TopologyKey>();
  list.erase<EpochKey>();
  return std::move(list.records);
}

absl::Status replay_streams_record(std::string_view key, std::optional<std::string_view> value,
                                   ReplayedGroups& groups) {
  switch (ByteReader(key).read_int16()) {
    case EpochKey::kRecordId:
      return groups.store<EpochKey, EpochValue>(key, value, kStreamsRecord);
    case DetailsKey::kRecordId:
      return groups.store<DetailsKey, DetailsValue>(key, value, kStreamsRecord);
    case AssignedAtKey::kRecordId:
      return groups.store<AssignedAtKey, AssignedAtValue>(key, value, kStreamsRecord);
    case TargetTasksKey::kRecordId:
      return groups.store<TargetTasksKey, TargetTasksValue>(key, value, kStreamsRecord);
    case CurrentTasksKey::kRecordId:
      return groups.store<CurrentTasksKey, CurrentTasksValue>(key, value, kStreamsRecord);
    case TopologyKey::kRecordId:
      return groups.store<TopologyKey, TopologyValue>(key, value, kStreamsRecord);
    default:
      return absl::OkStatus();
  }
}

std::vector<std::string> replayed_streams_groups(const ReplayedGroups& groups) {
  return groups.ids_with(EpochKey::kRecordId);
}

// The ascending record ids give the order that is needed: members and the assignment epoch come
// before the members' tasks.
std::unique_ptr<StreamsGroup> restore_streams_group(Group& base, const ReplayedGroups& groups) {
  auto group = std::make_unique<StreamsGroup>(base);
  for (const auto& [slot, bytes] : groups.values_of(base.id())) {
    const auto& [record_id, member_id] = slot;
    StreamsMember* const member = group->find(member_id);
    if (record_id == EpochKey::kRecordId) {
      restore_epoch(*group, ReplayedGroups::decoded<EpochValue>(bytes));
    } else if (record_id == DetailsKey::kRecordId) {
      restore_details(*group, member_id, ReplayedGroups::decoded<DetailsValue>(bytes));
    } else if (record_id == AssignedAtKey::kRecordId) {
      const auto value = ReplayedGroups::decoded<AssignedAtValue>(bytes);
      group->assignment_epoch = std::clamp(value.assignment_epoch, 1, group->epoch);
      group->assignment_ms = value.assignment_timestamp;
    } else if (record_id == TargetTasksKey::kRecordId && member != nullptr) {
      const auto value = ReplayedGroups::decoded<TargetTasksValue>(bytes);
      member->target = {task_set_of(value.active_tasks), task_set_of(value.standby_tasks)};
    } else if (record_id == CurrentTasksKey::kRecordId && member != nullptr) {
      restore_current(*group, *member, ReplayedGroups::decoded<CurrentTasksValue>(bytes));
    } else if (record_id == TopologyKey::kRecordId) {
      // A client can write to the offsets topic.
      Topology topology = topology_of(ReplayedGroups::decoded<TopologyValue>(bytes));
      if (check_topology(topology).ok()) group->topology = std::move(topology);
    }
  }
  group->changes = {};
  return group;
}

}  // namespace barnabas::group
