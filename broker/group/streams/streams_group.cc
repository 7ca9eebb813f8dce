#include "broker/group/streams/streams_group.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <algorithm>
#include <iterator>

#include "broker/group/state/group_sizes.h"
#include "common/probe.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;

constexpr TaskSet Tasks::* kTaskRoles[] = {&Tasks::active, &Tasks::standby};
constexpr size_t kAssignedTaskBytes = 300;  // in a target, an assignment and both indexes

Tasks without(const Tasks& from, const Tasks& others) {
  Tasks rest;
  for (const auto role : kTaskRoles) {
    std::ranges::set_difference(from.*role, others.*role, std::back_inserter(rest.*role));
  }
  return rest;
}

bool may_own_any(const Tasks* owned, const Tasks& tasks) {
  return owned == nullptr || without(tasks, *owned).size() < tasks.size();
}

// FNV-1a. Never 0 or negative, which a client may start with.
int32_t endpoint_hash(const EndpointMap& endpoints) {
  uint32_t hash = 0x811c9dc5;
  const auto mix = [&](const std::string& text) {
    for (const char byte : text) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x01000193;
  };
  for (const auto& [at, partitions] : endpoints) {
    for (const auto* by_topic : {&partitions.active, &partitions.standby}) {
      mix(absl::StrCat("|", at.host, ":", at.port));
      for (const auto& [topic, indexes] : *by_topic) {
        mix(absl::StrCat(";", topic, ":", absl::StrJoin(indexes, ",")));
      }
    }
  }
  return static_cast<int32_t>(hash % INT32_MAX) + 1;
}

}  // namespace

StreamsMember& StreamsGroup::add(std::string member_id, std::string process_id,
                                 std::optional<std::string> instance_id) {
  CHECK(find(member_id) == nullptr) << "a member id is in use";
  auto owned = std::make_unique<StreamsMember>();
  owned->id = std::move(member_id);
  owned->instance_id = std::move(instance_id);
  owned->details.process_id = std::move(process_id);
  StreamsMember& member = members_.add(std::move(owned));
  touch(member, StreamsMember::kMetadata);
  return member;
}

void StreamsGroup::suspend(StreamsMember& member) {
  CHECK(member.instance_id.has_value()) << "only a static member can be away";
  release(member, std::exchange(member.revoking, {}));
  if (member.state == StreamsMemberState::kUnrevoked) {
    member.state = StreamsMemberState::kUnreleased;
  }
  member.is_away = true;
  member.previous_epoch = -1;
  touch(member, StreamsMember::kCurrent);
}

void StreamsGroup::resume(StreamsMember& member, const std::string& member_id) {
  if (member.id != member_id) {
    CHECK(member.is_away && find(member_id) == nullptr) << "a running member is replaced";
    changes.members.erase(member.id);
    changes.removed.push_back(member.id);
    members_.rename(member, member_id);
    touch(member, StreamsMember::kMetadata | StreamsMember::kTarget);
  }
  if (std::exchange(member.is_away, false)) touch(member, StreamsMember::kCurrent);
}

void StreamsGroup::remove(StreamsMember& member) {
  release(member, member.assigned);
  release(member, member.revoking);
  if (member.details.endpoint.has_value()) forget_endpoints();
  changes.members.erase(member.id);
  changes.removed.push_back(member.id);
  members_.take(member.id);
  CHECK(!members_.empty() || (active_.empty() && copies_.empty())) << "a task has no member";
}

void StreamsGroup::touch(const StreamsMember& member, uint8_t records) {
  changes.members[member.id] |= records;
}

void StreamsGroup::set_target(StreamsMember& member, Tasks target) {
  if (target == member.target) return;
  member.target = std::move(target);
  touch(member, StreamsMember::kTarget);
}

void StreamsGroup::complete_assignment(int64_t wall_ms) {
  assignment_epoch = epoch;
  assignment_ms = wall_ms;
  changes.assignment = true;
}

bool StreamsGroup::reconcile(StreamsMember& member, const Tasks* owned) {
  if (is_reconciled(member)) return false;
  if (member.revoking.size() > 0) {
    // One revocation at a time, so that each has the whole rebalance timeout.
    if (may_own_any(owned, member.revoking)) return false;
    release(member, std::exchange(member.revoking, {}));
    touch(member, StreamsMember::kCurrent);
  }
  bool changed = revoke_surplus(member, owned);
  if (member.revoking.size() > 0) {
    set_progress(member, member.epoch, StreamsMemberState::kUnrevoked);
  } else {
    changed |= take_free_tasks(member);
    set_progress(member, assignment_epoch,
                 member.assigned == member.target ? StreamsMemberState::kStable
                                                  : StreamsMemberState::kUnreleased);
  }
  if (!changed) return false;
  touch(member, StreamsMember::kCurrent);
  if (member.details.endpoint.has_value()) forget_endpoints();
  return true;
}

bool StreamsGroup::revoke_surplus(StreamsMember& member, const Tasks* owned) {
  Tasks surplus = without(member.assigned, member.target);
  if (surplus.size() == 0) return false;
  member.assigned = without(member.assigned, surplus);
  INJECTED_BUG("group: does not wait for a task's revocation", {
    release(member, surplus);
    return true;
  });
  if (may_own_any(owned, surplus)) {
    member.revoking = std::move(surplus);
  } else {
    release(member, surplus);
  }
  return true;
}

bool StreamsGroup::take_free_tasks(StreamsMember& member) {
  const Tasks wanted = without(member.target, member.assigned);
  const size_t before = member.assigned.size();
  for (const auto role : kTaskRoles) {
    for (const TaskId& task : wanted.*role) {
      if (!claim(member, task, role == &Tasks::active, assignment_epoch)) continue;
      (member.assigned.*role).push_back(task);
    }
    std::ranges::sort(member.assigned.*role);
  }
  return member.assigned.size() > before;
}

bool StreamsGroup::claim(const StreamsMember& member, const TaskId& task, bool as_active,
                         int32_t since) {
  if (as_active && active_.contains(task)) return false;
  if (!copies_.emplace(task, member.details.process_id).second) return false;
  if (as_active) active_[task] = {&member, since};
  return true;
}

void StreamsGroup::release(const StreamsMember& member, const Tasks& tasks) {
  for (const TaskId& task : tasks.active) {
    CHECK(active_.at(task).member == &member) << "a member releases a task that it does not own";
    active_.erase(task);
  }
  for (const auto role : kTaskRoles) {
    for (const TaskId& task : tasks.*role) {
      CHECK_EQ(copies_.erase({task, member.details.process_id}), size_t{1});
    }
  }
}

void StreamsGroup::set_progress(StreamsMember& member, int32_t member_epoch,
                                StreamsMemberState member_state) {
  CHECK_GE(member_epoch, member.epoch) << "a member epoch goes back";
  if (member.epoch == member_epoch && member.state == member_state) return;
  if (member.epoch != member_epoch) {
    member.previous_epoch = std::exchange(member.epoch, member_epoch);
  }
  member.state = member_state;
  touch(member, StreamsMember::kCurrent);
}

GroupState StreamsGroup::state() const {
  if (members_.empty()) return GroupState::kEmpty;
  if (!is_ready) return GroupState::kNotReady;
  if (epoch > assignment_epoch) return GroupState::kAssigning;
  const bool is_stable = std::all_of(members_.begin(), members_.end(),
                                     [this](auto& entry) { return is_reconciled(*entry.second); });
  return is_stable ? GroupState::kStable : GroupState::kReconciling;
}

void StreamsGroup::check_invariants() const {
  size_t active = 0;
  size_t copies = 0;
  for (const auto& [member_id, member] : members_) {
    for (const Tasks* tasks : {&member->assigned, &member->revoking}) {
      for (const TaskId& task : tasks->active) {
        CHECK(active_.at(task).member == member.get()) << "a task has two active owners";
      }
      active += tasks->active.size();
      copies += tasks->size();
    }
  }
  CHECK_EQ(active, active_.size());
  CHECK_EQ(copies, copies_.size()) << "a process has two copies of a task";
}

const StreamsGroup::Endpoints& StreamsGroup::endpoints() {
  if (endpoints_.map != nullptr) return endpoints_;
  EndpointMap map;
  const auto add_partitions = [&](const TaskSet& tasks, EndpointPartitions::ByTopic& out) {
    for (const TaskId& task : tasks) {
      const auto subtopology = topology.subtopologies.find(task.subtopology);
      if (subtopology == topology.subtopologies.end()) continue;
      subtopology->second.each_input([&](const std::string& topic) {
        const auto count = configured.partitions.find(topic);
        if (count == configured.partitions.end() || task.partition >= count->second) return;
        out[topic].push_back(task.partition);
      });
    }
  };
  for (const auto& [id, member] : members_) {
    if (!member->details.endpoint.has_value()) continue;
    EndpointPartitions& partitions = map[*member->details.endpoint];
    add_partitions(member->assigned.active, partitions.active);
    add_partitions(member->assigned.standby, partitions.standby);
  }
  endpoints_.epoch = endpoint_hash(map);
  endpoints_.map = std::make_shared<const EndpointMap>(std::move(map));
  return endpoints_;
}

size_t StreamsGroup::bytes() const {
  size_t sum = 2 * topology.bytes();  // `configured` repeats its names
  for (const auto& [id, member] : members_) {
    const StreamsMemberDetails& details = member->details;
    sum += kMemberBytes + id.size() + member->client_id.size() + text_bytes(member->rack) +
           text_bytes(member->instance_id) + offset_bytes_of(member->offsets) +
           offset_bytes_of(member->end_offsets) + details.process_id.size() +
           pair_bytes(details.tags) + details.endpoint.value_or(UserEndpoint()).host.size() +
           member->target.size() * kAssignedTaskBytes;
  }
  return sum;
}

Topics StreamsGroup::topics() const {
  Topics names;
  if (members_.empty()) return names;
  for (const auto& [id, one] : topology.subtopologies) {
    one.each_input([&](const std::string& topic) { names.insert(topic); });
  }
  return names;
}

// A commit with an older epoch is safe for the tasks that the member has owned ever since
// (KIP-1251). Without this, a transaction that races with a heartbeat would be aborted.
ErrorCode StreamsGroup::check_commit(const CommitOffsetsCommand& command,
                                     const Catalog& /*catalog*/) const {
  const StreamsMember* member = find(command.member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  const bool is_transactional = command.transaction.has_value();
  if (!is_transactional && !command.is_v9_or_later) return ErrorCode::kUnsupportedVersion;
  const ErrorCode stale =
      command.is_v9_or_later ? ErrorCode::kStaleMemberEpoch : ErrorCode::kIllegalGeneration;
  if (member->is_away || command.generation > member->epoch) return stale;
  if (command.generation == member->epoch) return ErrorCode::kNone;
  std::map<std::string_view, const std::string*> readers;  // subtopology ids, by topic
  for (const auto& entry : topology.subtopologies) {
    entry.second.each_input([&](const std::string& topic) { readers[topic] = &entry.first; });
  }
  for (const TopicOffsetsToCommit& offsets : command.topics) {
    const auto reader = readers.find(offsets.topic);
    if (reader == readers.end()) return stale;
    for (const OffsetToCommit& offset : offsets.partitions) {
      const auto owner = active_.find({*reader->second, offset.partition});
      if (owner == active_.end() || owner->second.member != member ||
          owner->second.since > command.generation) {
        return stale;
      }
    }
  }
  return ErrorCode::kNone;
}

ErrorCode StreamsGroup::check_fetch(const FetchOffsetsCommand& command) const {
  const StreamsMember* member = find(command.member_id);
  // Kafka Streams would stop at UNKNOWN_MEMBER_ID. An expired member is fenced when it commits.
  if (member == nullptr) return ErrorCode::kNone;
  return command.member_epoch == member->epoch ? ErrorCode::kNone : ErrorCode::kStaleMemberEpoch;
}

}  // namespace barnabas::group
