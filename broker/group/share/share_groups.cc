#include "broker/group/share/share_groups.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "common/refusals.h"

namespace barnabas::group {

using kafka::ErrorCode;

ShareGroups::Entry* ShareGroups::find(std::string_view id) {
  const auto found = groups_.find(id);
  return found == groups_.end() ? nullptr : &*found;
}

ShareGroups::Refusal ShareGroups::not_found(const std::string& id) {
  const std::string shown = id.substr(0, kMaxShareIdBytes);
  return {ErrorCode::kGroupIdNotFound, table_.holds(id)
                                           ? absl::StrCat("Group ", shown, " is not a share group.")
                                           : absl::StrCat("Group ", shown, " not found.")};
}

ShareGroups::Check ShareGroups::check_new_group(const std::string& id) {
  if (id.empty() || id.size() > kMaxShareIdBytes) {
    return Refusal{ErrorCode::kInvalidGroupId,
                   absl::StrCat("The id of a share group has 1 to ", kMaxShareIdBytes, " bytes.")};
  }
  if (table_.holds(id)) return not_found(id);
  if (groups_.size() < kMaxShareGroupsPerShard) return std::nullopt;
  note_refusal(SharedLimit::kShareGroups, id);
  return Refusal{ErrorCode::kPolicyViolation,
                 absl::StrCat("A partition of __consumer_offsets holds at most ",
                              kMaxShareGroupsPerShard, " share groups. Delete unused ones.")};
}

ShareGroups::Entry& ShareGroups::create(const std::string& id, Now now, Effects& effects) {
  const auto [entry, is_new] = groups_.try_emplace(id);
  CHECK(is_new && !table_.holds(id)) << "a group id is used twice";
  append(entry->second, {share_epoch_record(id, &entry->second)}, now, effects);
  return *entry;
}

void ShareGroups::append(ShareGroup& group, std::vector<LogRecord> records, Now now,
                         Effects& effects) {
  if (!records.empty()) group.last_append = table_.append_records(std::move(records), now, effects);
}

ShareGroups::Check ShareGroups::check_room(const ShareGroup* group,
                                           const std::vector<TopicInfo>& more) const {
  // The record of the topics, and any assignment, must fit one append. A topic can be listed twice.
  size_t bytes = 2 * kMaxShareIdBytes + 128;
  int64_t partitions = 0;
  const auto add_topic = [&](const std::string& name) { bytes += 2 * (name.size() + 32); };
  if (group != nullptr) {
    for (const auto& [id, topic] : group->topics) {
      add_topic(topic.name);
      partitions += topic.tracked;
    }
  }
  bool grows = false;
  for (const TopicInfo& topic : more) {
    const bool known = group != nullptr && group->topics.contains(topic.id);
    const int32_t added = topic.partitions - (known ? group->topics.at(topic.id).tracked : 0);
    if (added <= 0) continue;
    if (!known) add_topic(topic.name);
    partitions += added;
    grows = true;
  }
  bytes += 4 * static_cast<size_t>(partitions);
  if (!grows ||
      (partitions <= kMaxShareGroupPartitions && bytes <= table_.options.max_append_bytes)) {
    return std::nullopt;
  }
  return Refusal{ErrorCode::kInvalidRequest,
                 absl::StrCat("The share group would have ", partitions, " partitions, stored in ",
                              bytes, " bytes. The limits are ", kMaxShareGroupPartitions,
                              " partitions and max.message.bytes of __consumer_offsets.")};
}

// The share coordinators remove the state of a deleted topic themselves.
bool ShareGroups::forget_deleted_topics(ShareGroup& group) const {
  const Catalog& catalog = *table_.options.catalog;
  return std::erase_if(group.topics, [&](const auto& topic) {
           return catalog.stored_name(topic.first).empty();
         }) > 0;
}

void ShareGroups::index_topics(Entry& entry) {
  auto& [id, group] = entry;
  for (const auto& [name, topic_id] : group.indexed) by_topic_.erase({name, id, topic_id});
  group.indexed.clear();
  for (const auto& [topic_id, topic] : group.topics) {
    group.indexed.emplace_back(topic.name, topic_id);
    by_topic_.emplace(topic.name, id, topic_id);
  }
}

LogRecord ShareGroups::topics_record(Entry& entry) {
  index_topics(entry);
  return share_topics_record(entry.first, &entry.second);
}

void ShareGroups::reply(const std::string& id, Token token, Result result, Effects& effects) {
  const Entry* entry = find(id);
  const AppendId after = entry == nullptr ? last_deletion_ : entry->second.last_append;
  table_.uncommitted.answer_after(after, {token, std::move(result)}, effects);
}

void ShareGroups::handle(Token token, const DescribeShareGroupCommand& command, Now /*now*/,
                         Effects& effects) {
  const Entry* entry = find(command.group);
  if (entry == nullptr) return refuse(command, token, not_found(command.group), effects);
  const ShareGroup& group = entry->second;
  DescribeShareGroupAnswer answer{.epoch = group.epoch};
  for (const auto& [id, topic] : group.topics) {
    // An undelete may have renamed the topic.
    const std::optional<TopicInfo> live = table_.options.catalog->topic(id);
    if (live.has_value()) answer.topics.push_back({id, live->name, topic.tracked});
  }
  std::ranges::sort(answer.topics, {}, &TopicInfo::name);
  if (command.with_members) {
    for (const auto& [id, member] : group.members) answer.members.push_back(member->describe());
  }
  reply(command.group, token, std::move(answer), effects);
}

void ShareGroups::loaded(Now now, Effects& /*effects*/) {
  for (Entry& entry : groups_) {
    ShareGroup& group = entry.second;
    index_topics(entry);
    std::vector<const ShareMember*> incomplete;
    for (const auto& [id, member] : group.members) {
      if (member->subscription == nullptr) incomplete.push_back(member.get());
    }
    for (const ShareMember* member : incomplete) group.remove(*member);
    if (group.members.empty()) continue;
    const auto timeout = table_.options.catalog->share_settings(entry.first).session_timeout;
    for (const auto& [id, member] : group.members) {
      member->target = member->assigned;
      timers_.add(entry, *member);
      timers_.keep_alive(*member, now.steady + timeout);
    }
  }
}

void ShareGroups::drop(ErrorCode /*error*/, Effects& /*effects*/) {
  by_topic_.clear();
  groups_.clear();
  timers_.clear();
  last_deletion_ = 0;
}

void ShareGroups::tick(Now now, Effects& effects) {
  while (const auto due = timers_.take_due(now.steady)) {
    remove_member(*due->group, *due->member, RebalanceKind::kSessionExpired, now, effects);
  }
}

void ShareGroups::each_group(VisitGroup visit) const {
  for (const auto& [id, group] : groups_) {
    const GroupState state = group.members.empty() ? GroupState::kEmpty : GroupState::kStable;
    visit({id, "share", state, GroupType::kShare}, group.members.size());
  }
}

void ShareGroups::each_size(VisitSize visit) const {
  for (const auto& [id, group] : groups_) {
    size_t bytes = subscription_bytes(group.subscriptions) + group.topics.size() * kOffsetBytes;
    for (const auto& [member_id, member] : group.members) bytes += member->bytes();
    visit(id, group_bytes(id) + bytes);
  }
}

void ShareGroups::topic_deleted(const std::string& topic, Now now, Effects& effects) {
  std::set<std::string_view> affected;
  for (auto next = by_topic_.lower_bound({topic, std::string_view(), Uuid()});
       next != by_topic_.end(); ++next) {
    const auto& [name, id, topic_id] = *next;
    if (name != topic) break;
    if (table_.options.catalog->stored_name(topic_id).empty()) affected.insert(id);
  }
  for (const std::string_view id : affected) {
    Entry& entry = *find(id);
    ShareGroup& group = entry.second;
    if (!forget_deleted_topics(group)) continue;
    group.catalog_version = 0;
    append(group, {topics_record(entry)}, now, effects);
  }
}

void ShareGroups::add_stored_state(std::string& out) const {
  for (const auto& [id, group] : groups_) {
    absl::StrAppend(&out, "share ", id, " ", group.epoch);
    for (const auto& [topic_id, topic] : group.topics) {
      absl::StrAppend(&out, " (", topic.name, " ", topic.initialized, "/", topic.tracked, ")");
    }
    for (const auto& [member_id, member] : group.members) {
      absl::StrAppend(&out, " [", member->id, " ", member->rack.value_or("-"), " ",
                      member->client_id, " ", member->client_host, " ", member->previous_epoch, " ",
                      member->epoch, " ", absl::StrJoin(member->subscription->topics, ","));
      for (const PartitionId& partition : member->assigned) {
        absl::StrAppend(&out, " ", partition.topic.text(), ":", partition.index);
      }
      out.push_back(']');
    }
    out.push_back('\n');
  }
}

}  // namespace barnabas::group
