#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>

#include "broker/group/share/share_assignor.h"
#include "broker/group/share/share_groups.h"
#include "broker/group/state/group_records.h"
#include "common/refusals.h"

namespace barnabas::group {

using kafka::ErrorCode;

namespace {

// Empty: the request is well-formed.
std::string malformed_share_heartbeat(const ShareHeartbeatCommand& command) {
  if (command.member_id.empty()) return "MemberId can't be empty.";
  if (command.group.empty()) return "GroupId can't be empty.";
  if (command.rack == "") return "RackId can't be empty.";
  if (command.member_epoch < kLeaveEpoch) return "MemberEpoch is invalid.";
  if (command.member_epoch == kJoinEpoch &&
      (!command.topics.has_value() || command.topics->empty())) {
    return "SubscribedTopicNames must be set in first request.";
  }
  if (command.member_id.size() > kMaxShareMemberIdBytes) {
    return absl::StrCat("MemberId has more than ", kMaxShareMemberIdBytes, " bytes.");
  }
  const auto too_long = [](const std::string& text) { return text.size() > kMaxStoredText; };
  if ((command.rack.has_value() && too_long(*command.rack)) || too_long(command.client_id) ||
      (command.topics.has_value() && std::ranges::any_of(*command.topics, too_long))) {
    return absl::StrCat("A name has more than ", kMaxStoredText, " bytes.");
  }
  return "";
}

// An upper bound of the member's record after this heartbeat. `member` is null for a new one.
size_t share_member_bytes(const ShareHeartbeatCommand& command, const ShareMember* member) {
  size_t bytes = 128 + command.group.size() + command.member_id.size() + command.client_id.size() +
                 command.client_host.size();
  const std::optional<std::string>& rack =
      command.rack.has_value() || member == nullptr ? command.rack : member->rack;
  if (rack.has_value()) bytes += rack->size();
  for (const std::string& name :
       command.topics.has_value() ? *command.topics : member->subscription->topics) {
    bytes += name.size() + 3;
  }
  return bytes;
}

bool changes_share_member(const ShareHeartbeatCommand& command, const ShareMember& member) {
  return (command.topics.has_value() && *command.topics != member.subscription->topics) ||
         (command.rack.has_value() && command.rack != member.rack) ||
         command.client_id != member.client_id || command.client_host != member.client_host;
}

}  // namespace

ShareGroups::Check ShareGroups::check_join(const ShareHeartbeatCommand& command,
                                           const ShareGroup* group, Now now) {
  if (group == nullptr) return check_new_group(command.group);
  const ShareOperation* operation = running(*group, now);
  if (operation != nullptr && operation->kind != ShareOperation::Kind::kInitialize) {
    return Refusal{ErrorCode::kCoordinatorLoadInProgress, "The group's offsets are being changed."};
  }
  const int32_t max_size = table_.options.catalog->share_settings(command.group).max_size;
  if (std::ssize(group->members) < max_size) return std::nullopt;
  note_refusal(SharedLimit::kGroupSize, command.group);
  return Refusal{ErrorCode::kGroupMaxSizeReached,
                 absl::StrCat("The share group has reached its maximum capacity of ", max_size,
                              " members (group.share.max.size).")};
}

ShareGroups::Check ShareGroups::check_heartbeat(const ShareHeartbeatCommand& command,
                                                const ShareGroup* group, Now now) {
  if (std::string why = malformed_share_heartbeat(command); !why.empty()) {
    return Refusal{ErrorCode::kInvalidRequest, std::move(why)};
  }
  const int32_t epoch = command.member_epoch;
  const ShareMember* member = group == nullptr ? nullptr : group->members.find(command.member_id);
  if (member == nullptr) {
    if (epoch != kJoinEpoch && group == nullptr) return not_found(command.group);
    if (epoch != kJoinEpoch) {
      return Refusal{ErrorCode::kUnknownMemberId,
                     absl::StrCat("Member ", command.member_id, " is not a member of group ",
                                  command.group, ".")};
    }
    if (Check refusal = check_join(command, group, now)) return refusal;
  } else if (epoch > kJoinEpoch && !member->may_have_epoch(epoch) &&
             epoch != member->previous_epoch) {
    ++table_.counted.fenced_members;
    return Refusal{ErrorCode::kFencedMemberEpoch,
                   absl::StrCat("The member's epoch is ", member->epoch, ", not ", epoch,
                                ". It must abandon its partitions and rejoin.")};
  } else if (epoch == kLeaveEpoch || !changes_share_member(command, *member)) {
    return std::nullopt;
  }
  const size_t limit = std::min(kMaxShareMemberBytes, table_.options.max_append_bytes);
  if (share_member_bytes(command, member) > limit) {
    return Refusal{ErrorCode::kInvalidRequest,
                   absl::StrCat("The member's subscription and names exceed ", limit, " bytes.")};
  }
  if (!command.topics.has_value()) return std::nullopt;
  return check_room(group, existing_topics(*table_.options.catalog, *command.topics));
}

void ShareGroups::note_change(Entry& entry, RebalanceKind kind, const std::string& member_id,
                              Effects& effects) {
  entry.second.needs_assignment = true;
  ++table_.counted.rebalances[static_cast<size_t>(kind)];
  effects.log_lines.push_back(absl::StrCat("share group ", entry.first, ": ", name_of(kind),
                                           member_id.empty() ? "" : ", member ", member_id));
}

ShareMember& ShareGroups::update_member(Entry& entry, const ShareHeartbeatCommand& command,
                                        std::vector<LogRecord>& records, Effects& effects) {
  ShareGroup& group = entry.second;
  const size_t size_before = group.members.size();
  ShareMember& member = group.find_or_add(command.member_id);
  const bool is_new = group.members.size() > size_before;
  if (!is_new && !changes_share_member(command, member)) return member;
  if (is_new) {
    timers_.add(entry, member);
    if (group.members.size() == 1) group.next_initialization = {};
  }
  if (is_new || (command.topics.has_value() && *command.topics != member.subscription->topics)) {
    group.subscribe(member, command.topics.value());
    group.catalog_version = 0;
    note_change(entry, is_new ? RebalanceKind::kMemberJoined : RebalanceKind::kSubscriptionChanged,
                command.member_id, effects);
  }
  if (command.rack.has_value()) member.rack = command.rack;
  member.client_id = command.client_id;
  member.client_host = command.client_host;
  records.push_back(share_member_record(entry.first, command.member_id, &member));
  return member;
}

void ShareGroups::remove_member(Entry& entry, const ShareMember& member, RebalanceKind why, Now now,
                                Effects& effects) {
  ShareGroup& group = entry.second;
  const std::string member_id = member.id;
  timers_.remove(member);
  group.remove(member);
  group.catalog_version = 0;
  note_change(entry, why, member_id, effects);
  append(group,
         {share_assignment_record(entry.first, member_id, nullptr),
          share_member_record(entry.first, member_id, nullptr)},
         now, effects);
}

void ShareGroups::refresh(Entry& entry, std::vector<LogRecord>& records, Effects& effects) {
  auto& [id, group] = entry;
  const Catalog& catalog = *table_.options.catalog;
  const uint64_t version = catalog.version();
  if (std::exchange(group.catalog_version, version) == version) return;
  group.settings = catalog.share_settings(id);
  bool changed = forget_deleted_topics(group);
  std::vector<TopicInfo> topics = existing_topics(catalog, group.subscriptions.topic_names());
  // A topic can be created or grow after a subscription was accepted.
  const Check full = check_room(&group, topics);
  if (full.has_value()) {
    effects.log_lines.push_back(
        absl::StrCat("share group ", id, " ignores new partitions. ", full->message));
    std::erase_if(topics, [&](const TopicInfo& topic) { return !group.topics.contains(topic.id); });
  }
  group.awaits_state = false;
  for (TopicInfo& info : topics) {
    ShareTopic& topic = group.topics[info.id];
    if (!full.has_value() && topic.tracked < info.partitions) {
      topic.name = info.name;
      topic.tracked = info.partitions;
      changed = true;
    }
    info.partitions = topic.tracked;
    group.awaits_state |= topic.initialized < topic.tracked;
  }
  if (changed) records.push_back(topics_record(entry));
  if (topics == group.subscribed) return;
  group.subscribed = std::move(topics);
  if (!group.needs_assignment) note_change(entry, RebalanceKind::kTopicsChanged, "", effects);
}

// Members with different subscriptions are assigned independently, and so share the partitions of
// the topics that they have in common.
void ShareGroups::assign(ShareGroup& group) {
  std::map<const Subscription*, std::vector<ShareMember*>> alike;
  for (const auto& [id, member] : group.members) {
    alike[member->subscription].push_back(member.get());
  }
  for (const auto& [subscription, members] : alike) {
    PartitionSet partitions;
    for (const TopicInfo& topic : group.subscribed) {
      if (!std::ranges::binary_search(subscription->topics, topic.name)) continue;
      const int32_t count = group.topics.at(topic.id).initialized;
      for (int32_t index = 0; index < count; ++index) partitions.push_back({topic.id, index});
    }
    normalize(partitions);
    std::vector<PartitionSet> targets;
    for (ShareMember* member : members) targets.push_back(std::move(member->target));
    targets = assign_shares(partitions, targets);
    for (size_t i = 0; i < members.size(); ++i) members[i]->target = std::move(targets[i]);
  }
  group.needs_assignment = false;
  group.epoch = group.epoch == INT32_MAX ? 1 : group.epoch + 1;
  ++table_.counted.target_assignments;
}

void ShareGroups::handle(Token token, ShareHeartbeatCommand command, Now now, Effects& effects) {
  if (command.topics.has_value()) sort_unique(*command.topics);
  Entry* entry = find(command.group);
  if (Check refusal = check_heartbeat(command, entry == nullptr ? nullptr : &entry->second, now)) {
    return refuse(command, token, *std::move(refusal), effects);
  }
  if (entry == nullptr) entry = &create(command.group, now, effects);
  if (command.member_epoch == kLeaveEpoch) {
    remove_member(*entry, *entry->second.members.find(command.member_id),
                  RebalanceKind::kMemberLeft, now, effects);
    return reply(command.group, token, ShareHeartbeatAnswer{.member_epoch = kLeaveEpoch}, effects);
  }
  ShareGroup& group = entry->second;
  std::vector<LogRecord> records;
  ShareMember& member = update_member(*entry, command, records, effects);
  refresh(*entry, records, effects);
  if (group.needs_assignment) {
    assign(group);
    records.push_back(share_epoch_record(command.group, &group));
  }
  const bool changes = member.assigned != member.target;
  // The member may not have its current assignment if it resends its subscription or an old epoch.
  const bool resends = command.topics.has_value() || command.member_epoch != member.epoch;
  if (member.epoch != group.epoch) {
    member.previous_epoch = command.member_epoch;
    member.epoch = group.epoch;
    member.assigned = member.target;
    records.push_back(share_assignment_record(command.group, command.member_id, &member));
  }
  CHECK(member.assigned == member.target) << "an assignment changed within an epoch";
  append(group, std::move(records), now, effects);
  timers_.keep_alive(member, now.steady + group.settings.session_timeout);

  ShareHeartbeatAnswer answer{.member_epoch = member.epoch};
  if (changes || resends) answer.assignment = member.assigned;
  const bool has_failed = group.initialization_error != ErrorCode::kNone;
  const bool is_due =
      now.steady >= group.next_initialization || (group.awaits_state && !has_failed);
  if (is_due && !group.subscribed.empty() && running(group, now) == nullptr) {
    answer.initialize = begin(group, ShareOperation::Kind::kInitialize, group.subscribed, now);
  }
  std::chrono::milliseconds interval = group.settings.heartbeat_interval;
  if (group.awaits_state) {
    interval = std::min(interval, has_failed ? kShareInitializeRetry : kShareEagerHeartbeat);
  }
  answer.heartbeat_interval_ms = static_cast<int32_t>(interval.count());
  reply(command.group, token, std::move(answer), effects);
}

}  // namespace barnabas::group
