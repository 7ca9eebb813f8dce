// The operations on a share group's delivery state (share_commands.h), and the group's deletion.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "broker/group/share/share_groups.h"

namespace barnabas::group {

using kafka::ErrorCode;

const ShareOperation* ShareGroups::running(const ShareGroup& group, Now now) {
  const bool runs = group.operation.has_value() && now.steady < group.operation_deadline;
  return runs ? &*group.operation : nullptr;
}

const ShareOperation& ShareGroups::begin(ShareGroup& group, ShareOperation::Kind kind,
                                         std::vector<TopicInfo> topics, Now now) {
  CHECK(running(group, now) == nullptr);
  // The time keeps the ids apart from those of an earlier shard in this process.
  last_operation_ =
      std::max(last_operation_ + 1, static_cast<uint64_t>(now.steady.time_since_epoch().count()));
  group.operation_deadline = now.steady + kShareOperationTimeout;
  return group.operation.emplace(ShareOperation{kind, last_operation_, std::move(topics)});
}

ShareGroups::Check ShareGroups::check_idle(const std::string& id, const ShareGroup& group,
                                           Now now) const {
  if (!group.members.empty()) {
    return Refusal{ErrorCode::kNonEmptyGroup,
                   absl::StrCat("Share group ", id, " is not empty. Stop its consumers first.")};
  }
  if (running(group, now) == nullptr) return std::nullopt;
  return Refusal{ErrorCode::kCoordinatorLoadInProgress, "The group's offsets are being changed."};
}

void ShareGroups::handle(Token token, const BeginShareOperationCommand& command, Now now,
                         Effects& effects) {
  using Kind = ShareOperation::Kind;
  CHECK(command.kind != Kind::kInitialize);
  const bool resets = command.kind == Kind::kReset;
  Entry* entry = find(command.group);
  Check refusal = entry != nullptr ? check_idle(command.group, entry->second, now)
                  : resets         ? check_new_group(command.group)
                                   : not_found(command.group);
  if (!refusal.has_value() && resets) {
    refusal = check_room(entry == nullptr ? nullptr : &entry->second, command.topics);
  }
  if (refusal.has_value()) return refuse(command, token, *std::move(refusal), effects);
  if (entry == nullptr) entry = &create(command.group, now, effects);
  ShareGroup& group = entry->second;
  std::vector<TopicInfo> topics;
  if (resets) {
    topics = command.topics;
    for (const TopicInfo& info : topics) {
      ShareTopic& topic = group.topics[info.id];
      topic.name = info.name;
      topic.tracked = std::max(topic.tracked, info.partitions);
    }
  } else {
    for (auto& [id, topic] : group.topics) {
      const bool named =
          std::ranges::find(command.topics, id, &TopicInfo::id) != command.topics.end();
      if (!named && command.kind != Kind::kDeleteGroup) continue;
      // If the erasure fails halfway, the next member initializes these partitions again.
      topic.initialized = 0;
      topics.push_back({id, topic.name, topic.tracked});
    }
  }
  if (!topics.empty()) append(group, {topics_record(*entry)}, now, effects);
  reply(command.group, token,
        ShareOperationAnswer{.operation = begin(group, command.kind, std::move(topics), now)},
        effects);
}

void ShareGroups::end_initialization(Entry& entry, const ShareOperation& operation,
                                     const EndShareOperationCommand& command, Now now,
                                     Effects& effects) {
  auto& [id, group] = entry;
  bool changed = false;
  for (const TopicInfo& done : operation.topics) {
    const auto topic = group.topics.find(done.id);
    if (topic == group.topics.end() || topic->second.initialized >= done.partitions ||
        std::ranges::find(command.failed, done.id) != command.failed.end()) {
      continue;
    }
    topic->second.initialized = done.partitions;
    changed = true;
  }
  if (changed) {
    group.catalog_version = 0;
    group.needs_assignment = true;
    append(group, {topics_record(entry)}, now, effects);
  }
  const bool failed = command.cause != ErrorCode::kNone;
  group.next_initialization =
      now.steady + (failed ? Duration(kShareInitializeRetry) : Duration(kShareInitializeRepeat));
  if (failed) ++table_.counted.share_initialization_failures;
  if (std::exchange(group.initialization_error, command.cause) != command.cause && failed) {
    effects.log_lines.push_back(
        absl::StrCat("share group ", id, " cannot initialize its state in __share_group_state: ",
                     std::string(kafka::error_name(command.cause))));
  }
}

void ShareGroups::handle(Token token, const EndShareOperationCommand& command, Now now,
                         Effects& effects) {
  using Kind = ShareOperation::Kind;
  CHECK_EQ(command.failed.empty(), command.cause == ErrorCode::kNone);
  Entry* entry = find(command.group);
  const ShareOperation* current = entry == nullptr ? nullptr : running(entry->second, now);
  if (current == nullptr || current->id != command.id) {
    return refuse(command, token,
                  {ErrorCode::kCoordinatorNotAvailable, "The change was interrupted. Repeat it."},
                  effects);
  }
  ShareGroup& group = entry->second;
  const ShareOperation operation = *current;
  group.operation.reset();
  if (operation.kind == Kind::kInitialize) {
    end_initialization(*entry, operation, command, now, effects);
  } else if (operation.kind != Kind::kReset) {
    CHECK(group.members.empty());
    for (const TopicInfo& topic : operation.topics) {
      if (std::ranges::find(command.failed, topic.id) == command.failed.end()) {
        group.topics.erase(topic.id);
      }
    }
    if (operation.kind == Kind::kDeleteGroup && command.failed.empty()) {
      erase(*entry, now, effects);
    } else if (!operation.topics.empty()) {
      append(group, {topics_record(*entry)}, now, effects);
    }
  }
  reply(command.group, token, ShareOperationAnswer(), effects);
}

void ShareGroups::erase(Entry& entry, Now now, Effects& effects) {
  CHECK(entry.second.members.empty() && entry.second.topics.empty());
  const std::string id = entry.first;
  index_topics(entry);
  groups_.erase(id);
  ++table_.counted.deleted_groups;
  last_deletion_ = table_.append_records(
      {share_topics_record(id, nullptr), share_epoch_record(id, nullptr)}, now, effects);
}

GroupKind::Removal ShareGroups::remove(const std::string& group, Now now, Effects& effects) {
  Entry& entry = *find(group);
  const AppendId after = entry.second.last_append;
  if (const Check refusal = check_idle(group, entry.second, now)) return {refusal->error, after};
  if (!entry.second.topics.empty()) return {kShareStateRemains, after};
  erase(entry, now, effects);
  return {ErrorCode::kNone, last_deletion_};
}

}  // namespace barnabas::group
