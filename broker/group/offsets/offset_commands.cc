#include "broker/group/offsets/offset_commands.h"

#include <algorithm>
#include <limits>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "broker/group/state/refusals.h"
#include "common/probe.h"
#include "common/topic_names.h"
#include "common/utf8.h"

namespace barnabas::group {

using kafka::ErrorCode;

// Looks up each topic name and id in the catalog once. Without a catalog, every offset is current.
class CurrentTopics {
 public:
  explicit CurrentTopics(const GroupTable& table) : catalog_(table.options.catalog.get()) {}

  // None: no topic has the name.
  const Uuid& id_of(const std::string& topic) {
    const auto [entry, added] = ids_.try_emplace(topic);
    if (added && catalog_ != nullptr) {
      entry->second = catalog_->topic_by_name(topic).value_or(TopicInfo()).id;
    }
    return entry->second;
  }
  // True if `id` is known, and its topic was deleted.
  bool was_deleted(const std::string& topic, const Uuid& id) {
    if (catalog_ == nullptr || id.is_none()) return false;
    INJECTED_BUG("group: offsets belong to a topic's name", return false);
    return id != id_of(topic);
  }
  // S110: the log start follows the source's at once, and a failover may come before the offsets.
  int64_t lowest_copied(const std::string& topic, int32_t partition) const {
    return catalog_ == nullptr ? 0 : catalog_->copied_offset_bounds(topic, partition).lowest_offset;
  }
  // As Catalog::stored_name(). Only with a catalog.
  const std::string& stored_name(const Uuid& id) {
    const auto [entry, added] = names_.try_emplace(id);
    if (added) entry->second = catalog_->stored_name(id);
    return entry->second;
  }
  // The name under which the offset belongs. Empty: its topic is gone for good.
  const std::string& place_of(const std::string& topic, const StoredOffset& offset) {
    return catalog_ == nullptr || offset.topic_id.is_none() ? topic : stored_name(offset.topic_id);
  }
  bool is_live_or_trashed(const StoredOffset& offset) {
    return catalog_ != nullptr && !offset.topic_id.is_none() &&
           !stored_name(offset.topic_id).empty();
  }
  // True if the offset has an id, and its topic is gone or is stored under another name.
  bool is_misplaced(const std::string& topic, const StoredOffset& offset) {
    if (catalog_ == nullptr || offset.topic_id.is_none()) return false;
    INJECTED_BUG("group: offsets belong to a topic's name", return id_of(topic).is_none());
    return stored_name(offset.topic_id) != topic;
  }

 private:
  const Catalog* const catalog_;
  std::map<std::string, Uuid> ids_;
  std::map<Uuid, std::string> names_;
};

namespace {

using OffsetPlace = std::pair<std::string, int32_t>;  // topic name and partition

// Orders two offsets of one partition that are stored under different names. A copy keeps the time.
bool is_later_commit(const StoredOffset& one, const StoredOffset& other) {
  return std::tie(one.commit_timestamp_ms, one.offset) >
         std::tie(other.commit_timestamp_ms, other.offset);
}

// True if the group has committed offsets under this name for another topic than `id`.
bool has_offsets_of_namesake(const Group& group, const std::string& topic, const Uuid& id) {
  const auto found = group.offsets.committed().find(topic);
  return found != group.offsets.committed().end() && found->second.begin()->second.topic_id != id;
}

// Finds a group's committed offsets by topic id, under whichever name they are stored.
class OffsetsByTopicId {
 public:
  const StoredOffset* find(const Group& group, const Uuid& id, int32_t partition) {
    if (id.is_none()) return nullptr;
    if (names_.empty()) {
      for (const auto& [name, partitions] : group.offsets.committed()) {
        for (const auto& [index, offset] : partitions) {
          auto& names = names_[offset.topic_id];
          if (names.empty() || names.back() != name) names.emplace_back(name);
        }
      }
    }
    const auto names = names_.find(id);
    if (names == names_.end()) return nullptr;
    const StoredOffset* latest = nullptr;
    for (const std::string_view name : names->second) {
      const StoredOffset* stored = group.offsets.find_committed(name, partition);
      if (stored == nullptr || stored->topic_id != id) continue;
      if (latest == nullptr || is_later_commit(*stored, *latest)) latest = stored;
    }
    return latest;
  }

 private:
  std::map<Uuid, std::vector<std::string_view>> names_;  // filled at the first call
};

FetchedOffset fetched(const Group* group, const std::string& topic, int32_t partition,
                      CurrentTopics& current, OffsetsByTopicId& by_id) {
  FetchedOffset out;
  out.partition = partition;
  if (group == nullptr) return out;
  const StoredOffset* stored = group->offsets.find_committed(topic, partition);
  // The tombstone of a deleted topic's offset may not be committed yet. Nor may the offset of an
  // undeleted topic have moved back, and a consumer without an offset would reset its position.
  if (stored == nullptr || current.was_deleted(topic, stored->topic_id)) {
    stored = by_id.find(*group, current.id_of(topic), partition);
  }
  if (stored == nullptr) return out;
  out.offset = stored->offset;
  out.is_copied = stored->leader_epoch == kCopiedOffsetEpoch;
  if (out.is_copied) out.offset = std::max(out.offset, current.lowest_copied(topic, partition));
  out.leader_epoch = out.is_copied ? -1 : stored->leader_epoch;
  out.commit_timestamp_ms = stored->commit_timestamp_ms;
  out.metadata = stored->metadata;
  return out;
}

}  // namespace

ErrorCode OffsetCommands::check_commit(const CommitOffsetsCommand& command, Group* group) const {
  if (command.group.size() > kMaxStoredText) return ErrorCode::kInvalidGroupId;
  if (group == nullptr) {
    if (table_.kind_of(command.group) != nullptr) return ErrorCode::kGroupIdNotFound;
    if (command.generation < 0) return ErrorCode::kNone;
    return command.is_v9_or_later ? ErrorCode::kGroupIdNotFound : ErrorCode::kIllegalGeneration;
  }
  const bool empty = group->state == GroupState::kEmpty;
  if (command.generation < 0 && empty) return ErrorCode::kNone;
  if (command.generation < 0 && command.member_id.empty() && !command.instance_id.has_value()) {
    // Before KIP-447, the producer's epoch alone fenced a transactional commit.
    if (command.transaction.has_value()) return ErrorCode::kNone;
    // A non-member may only commit to an empty group, where it cannot overwrite a member's offsets.
    return ErrorCode::kUnknownMemberId;
  }
  if (group->modern != nullptr) {
    return group->modern->check_commit(command, *table_.options.catalog);
  }
  const ErrorCode error = group->members().check(command.member_id, command.instance_id);
  if (error != ErrorCode::kNone) return error;
  if (!group->is_in_generation(command.generation)) {
    reached("group: a commit of another generation was refused");
    return ErrorCode::kIllegalGeneration;
  }
  // The member knows the new generation, so its partitions may have a new owner. Transactions are
  // exempt: producers do not expect this error, and their pending offsets hold the new owner back.
  if (group->state == GroupState::kCompletingRebalance && !command.transaction.has_value()) {
    return ErrorCode::kRebalanceInProgress;
  }
  return ErrorCode::kNone;
}

void OffsetCommands::handle(Token token, CommitOffsetsCommand command, Now now, Effects& effects) {
  Group* known = table_.lookup(command.group);
  Group* group = table_.find(command.group);
  const ErrorCode error = check_commit(command, group);
  CommitOffsetsAnswer answer = refusal(command, error);
  if (error != ErrorCode::kNone) return table_.reply(known, token, std::move(answer), effects);
  if (group != nullptr && !command.member_id.empty()) {
    Member* member = group->find(command.member_id);
    if (member != nullptr && !member->is_new) table_.keep_alive(*member, now);
  }

  const int64_t wall = now.wall.time_since_epoch().count();
  const int64_t longest = std::numeric_limits<int64_t>::max() - wall;
  // Sarama 1.41 sends 0 for the broker's default. Taken literally, 0 would expire offsets at once.
  const int64_t expiry =
      command.retention_ms <= 0 ? -1 : wall + std::min(command.retention_ms, longest);
  std::vector<OffsetChange> changes;
  std::vector<LogRecord> records;
  size_t bytes = 0;
  CurrentTopics current(table_);
  const Catalog* const catalog = table_.options.catalog.get();
  const bool with_ids = catalog != nullptr;
  for (size_t i = 0; i < command.topics.size(); ++i) {
    TopicOffsetsToCommit& topic = command.topics[i];
    // The request may have waited, as a transactional one does for its verification.
    const bool deleted = current.was_deleted(topic.topic, topic.topic_id);
    // The commit of a namesake may arrive before topic_deleted().
    if (group != nullptr && with_ids && !deleted &&
        has_offsets_of_namesake(*group, topic.topic, topic.topic_id)) {
      copy_misplaced(*group, current, /*only=*/nullptr, now, effects);
    }
    for (size_t j = 0; j < topic.partitions.size(); ++j) {
      OffsetToCommit& offset = topic.partitions[j];
      ErrorCode& partition_error = answer.topics[i].partitions[j].error;
      if (topic.topic.size() > kMaxTopicNameLength) {
        partition_error = ErrorCode::kInvalidTopicException;
      } else if (deleted) {
        partition_error = ErrorCode::kUnknownTopicOrPartition;
      } else if (utf16_length(offset.metadata) > table_.options.offset_metadata_max_bytes ||
                 offset.metadata.size() > kMaxStoredText) {
        partition_error = ErrorCode::kOffsetMetadataTooLarge;
      }
      if (partition_error != ErrorCode::kNone) continue;
      changes.push_back(
          {topic.topic, offset.partition,
           StoredOffset{offset.offset, offset.leader_epoch, std::move(offset.metadata), wall,
                        expiry, with_ids ? topic.topic_id : Uuid()}});
      records.push_back(offset_record(command.group, changes.back()));
      bytes += size_in_batch(records.back());
    }
  }
  if (records.empty()) return table_.reply(known, token, std::move(answer), effects);
  if (bytes > table_.options.max_append_bytes) {
    return table_.reply(known, token, refusal(command, ErrorCode::kInvalidCommitOffsetSize),
                        effects);
  }
  if (command.transaction.has_value()) {
    return transactional_.commit({token, std::move(answer)}, *command.transaction,
                                 std::move(command.group), std::move(changes), std::move(records),
                                 now, effects);
  }
  table_.counted.offset_commits += records.size();
  Group& to = table_.find_or_create(command.group);
  const AppendId id =
      table_.append_offsets(to, std::move(changes), std::move(records), false, now, effects);
  INJECTED_BUG("group: answers before the commit", {
    effects.answers.push_back({token, std::move(answer)});
    return;
  });
  table_.uncommitted.answer_after(id, {token, std::move(answer)}, effects);
}

void OffsetCommands::handle(Token token, const FetchOffsetsCommand& command, Now /*now*/,
                            Effects& effects) {
  const Group* group = table_.lookup(command.group);
  FetchOffsetsAnswer answer;
  if (group != nullptr && group->modern != nullptr) {
    answer.error = group->modern->check_fetch(command);
    if (answer.error != ErrorCode::kNone) {
      return table_.reply(group, token, std::move(answer), effects);
    }
  }
  CurrentTopics current(table_);
  OffsetsByTopicId by_id;
  if (command.topics.has_value()) {
    for (const TopicPartitions& asked : *command.topics) {
      FetchedTopic& topic = answer.topics.emplace_back();
      topic.topic = asked.topic;
      for (const int32_t partition : asked.partitions) {
        topic.partitions.push_back(fetched(group, asked.topic, partition, current, by_id));
      }
    }
  } else if (group != nullptr) {
    for (const auto& [name, partitions] : group->offsets.committed()) {
      FetchedTopic& topic = answer.topics.emplace_back();
      topic.topic = name;
      for (const auto& [partition, offset] : partitions) {
        if (current.was_deleted(name, offset.topic_id)) continue;
        topic.partitions.push_back(fetched(group, name, partition, current, by_id));
      }
      if (topic.partitions.empty()) answer.topics.pop_back();
    }
  }
  if (command.require_stable) hide_unstable(command.group, current, answer);
  INJECTED_BUG("group: reads what is not committed", {
    if (group != nullptr) {
      group->offsets.each_working(
          [&](const std::string& name, int32_t partition, const StoredOffset& offset) {
            for (FetchedTopic& topic : answer.topics) {
              if (topic.topic != name) continue;
              for (FetchedOffset& out : topic.partitions) {
                if (out.partition == partition) out.offset = offset.offset;
              }
            }
          });
    }
  });
  effects.answers.push_back({token, std::move(answer)});
}

void OffsetCommands::hide_unstable(const std::string& group, CurrentTopics& current,
                                   FetchOffsetsAnswer& answer) const {
  INJECTED_BUG("group: ignores require_stable", return);
  std::set<OffsetPlace> unstable;
  table_.pending_offsets.each_of(group, [&](const std::string&, const std::string& topic,
                                            int32_t partition, const StoredOffset& offset) {
    unstable.emplace(current.place_of(topic, offset), partition);
  });
  if (unstable.empty()) return;
  for (FetchedTopic& topic : answer.topics) {
    for (FetchedOffset& offset : topic.partitions) {
      if (!unstable.contains({topic.topic, offset.partition})) continue;
      offset = {offset.partition, -1, -1, "", ErrorCode::kUnstableOffsetCommit};
    }
  }
}

void OffsetCommands::handle(Token token, const MarkerCommand& command, Now now, Effects& effects) {
  const auto apply = [this, marker = command.args.marker](Now at, Effects& consequences) {
    CurrentTopics current(table_);
    std::set<Uuid> moved;
    table_.pending_offsets.each_of_producer(
        marker.producer,
        [&](const std::string&, const std::string& topic, int32_t, const StoredOffset& offset) {
          if (current.is_misplaced(topic, offset)) moved.insert(offset.topic_id);
        });
    transactional_.apply_marker(marker.producer, marker.commit);
    if (!moved.empty()) topics_changed(moved, at, consequences);
  };
  transactional_.append_marker(token, command, apply, now, effects);
}

void OffsetCommands::handle(Token token, const DeleteOffsetsCommand& command, Now now,
                            Effects& effects) {
  Group* known = table_.lookup(command.group);
  Group* group = table_.find(command.group);
  DeleteOffsetsAnswer answer;
  if (group == nullptr) {
    answer.error = ErrorCode::kGroupIdNotFound;
  } else if (group->state != GroupState::kEmpty && !group->is_consumer_group() &&
             group->modern == nullptr) {
    // The members are not consumers, so their topics are unknown.
    answer.error = ErrorCode::kNonEmptyGroup;
  }
  if (answer.error != ErrorCode::kNone) {
    return table_.reply(known, token, std::move(answer), effects);
  }
  const std::optional<Topics> topics = group->topics();
  std::vector<OffsetChange> deleted;
  for (const TopicPartitions& asked : command.topics) {
    const bool used =
        group->state != GroupState::kEmpty && Group::may_subscribe(*group, topics, asked.topic);
    TopicErrors& errors = answer.topics.emplace_back();
    errors.topic = asked.topic;
    for (const int32_t partition : asked.partitions) {
      errors.partitions.push_back(
          {partition, used ? ErrorCode::kGroupSubscribedToTopic : ErrorCode::kNone});
      if (!used && (group->offsets.working_has(asked.topic, partition) ||
                    table_.pending_offsets.contains(command.group, asked.topic, partition))) {
        deleted.push_back({asked.topic, partition, std::nullopt});
      }
    }
  }
  table_.append_changes(*group, std::move(deleted), false, now, effects);
  // Also waits for uncommitted deletions by other requests.
  table_.uncommitted.answer_after(group->last_append, {token, std::move(answer)}, effects);
}

void OffsetCommands::topic_deleted(const std::string& deleted, Now now, Effects& effects) {
  CurrentTopics current(table_);
  const auto is_deleted = [&](const std::string& topic, const StoredOffset& offset) {
    if (topic != deleted) return false;
    // An offset of the next topic with this name may have arrived before this call.
    return offset.topic_id.is_none() || table_.options.catalog == nullptr ||
           current.stored_name(offset.topic_id) != topic;
  };
  const StoredNames names = {deleted};
  drop_obsolete(current, is_deleted, &names, now, effects);
}

void OffsetCommands::topics_changed(const std::set<Uuid>& ids, Now now, Effects& effects) {
  if (table_.options.catalog == nullptr) return;
  StoredNames names = table_.stored_names(ids);
  transactional_.each_open(
      [&](const std::string&, const std::string& topic, int32_t, const StoredOffset& offset) {
        if (ids.contains(offset.topic_id)) names.insert(topic);
      });
  if (names.empty()) return;
  CurrentTopics current(table_);
  drop_misplaced(current, &names, now, effects);
}

void OffsetCommands::drop_misplaced(CurrentTopics& current, const StoredNames* only, Now now,
                                    Effects& effects) {
  const auto is_obsolete = [&](const std::string& topic, const StoredOffset& offset) {
    return offset.topic_id.is_none() ? current.id_of(topic).is_none()
                                     : current.is_misplaced(topic, offset);
  };
  drop_obsolete(current, is_obsolete, only, now, effects);
}

void OffsetCommands::reconcile(Now now, Effects& effects) {
  const Catalog* const catalog = table_.options.catalog.get();
  if (catalog == nullptr) return;
  CurrentTopics current(table_);
  drop_misplaced(current, /*only=*/nullptr, now, effects);
  const auto lacks_id = [](const std::string&, const Uuid& id) { return id.is_none(); };
  for (const std::string& name : table_.groups_with_offsets(lacks_id)) {
    // A new record would supersede the offsets of an open transaction. The next call retries.
    if (transactional_.involves(name)) continue;
    Group* const group = table_.lookup(name);
    std::vector<OffsetChange> changes;
    group->offsets.each_working(
        [&](const std::string& topic, int32_t partition, const StoredOffset& offset) {
          if (!offset.topic_id.is_none()) return;
          changes.push_back({topic, partition, offset});
          changes.back().value->topic_id = current.id_of(topic);
        });
    table_.append_changes(*group, std::move(changes), false, now, effects);
  }
}

// Writes each offset that is under an outdated name again, under its topic's present one. False: a
// copy has to wait, because it would supersede or hide the offset of an open transaction.
bool OffsetCommands::copy_misplaced(Group& group, CurrentTopics& current, const StoredNames* only,
                                    Now now, Effects& effects) {
  std::map<OffsetPlace, const StoredOffset*> latest;
  bool overwrites_namesake = false;
  const auto consider = [&](const std::string& topic, int32_t partition,
                            const StoredOffset& offset) {
    if (!current.is_misplaced(topic, offset)) return;
    const std::string& name = current.stored_name(offset.topic_id);
    INJECTED_BUG("group: drops the offsets of a topic in the trash", return);
    if (name.empty()) return;
    // That may be a copy, or a commit since the undelete.
    const StoredOffset* const there = group.offsets.find_working(name, partition);
    if (there != nullptr && there->topic_id == offset.topic_id &&
        !is_later_commit(offset, *there)) {
      return;
    }
    if (there != nullptr && there->topic_id != offset.topic_id) overwrites_namesake = true;
    const StoredOffset*& copy = latest[{name, partition}];
    if (copy == nullptr || is_later_commit(offset, *copy)) copy = &offset;
  };
  group.offsets.each_working(consider, only);
  // A marker may have just committed an offset that a namesake's append is about to overwrite.
  group.offsets.each_committed(
      [&](const std::string& topic, int32_t partition, const StoredOffset& offset) {
        if (!current.is_misplaced(topic, offset)) return;
        const StoredOffset* const next = group.offsets.find_working(topic, partition);
        if (next != nullptr && next->topic_id != offset.topic_id)
          consider(topic, partition, offset);
      },
      only);
  // The catalog can be ahead of the notifications, so the namesake's offset may have no copy yet.
  if (overwrites_namesake && only != nullptr) {
    return copy_misplaced(group, current, /*only=*/nullptr, now, effects);
  }
  if (latest.empty()) return true;
  bool is_complete = true;
  transactional_.each_open(group.id(), [&](const std::string&, const std::string& topic,
                                           int32_t partition, const StoredOffset& offset) {
    const std::string& name = current.place_of(topic, offset);
    if (!is_trash_name(name) && latest.erase({name, partition}) > 0) is_complete = false;
  });
  std::vector<OffsetChange> copies;
  copies.reserve(latest.size());
  for (const auto& [place, offset] : latest) copies.push_back({place.first, place.second, *offset});
  // A namesake's offset must be in the trash before a copy overwrites it.
  std::ranges::stable_partition(copies, is_trash_name, &OffsetChange::topic);
  table_.append_changes(group, std::move(copies), false, now, effects);
  return is_complete;
}

// A tombstone deletes a partition's committed and pending offsets alike. So it is written only if
// all of them are obsolete. A pending offset has no copy, so it is obsolete only with its topic.
void OffsetCommands::drop_obsolete(CurrentTopics& current, IsObsolete is_obsolete,
                                   const StoredNames* only, Now now, Effects& effects) {
  std::map<std::string, std::map<OffsetPlace, bool>> verdicts;  // by group
  transactional_.each_open([&](const std::string& group, const std::string& topic,
                               int32_t partition, const StoredOffset& offset) {
    if (only != nullptr && !only->contains(topic)) return;
    bool& obsolete = verdicts[group].try_emplace({topic, partition}, true).first->second;
    obsolete = obsolete && is_obsolete(topic, offset) && !current.is_live_or_trashed(offset);
  });
  const auto is_outdated = [&](const std::string& topic, const Uuid& topic_id) {
    StoredOffset any;
    any.topic_id = topic_id;
    return is_obsolete(topic, any) || current.is_misplaced(topic, any);
  };
  std::set<std::string> concerned = only == nullptr ? table_.groups_with_offsets(is_outdated)
                                                    : table_.groups_with_offsets_under(*only);
  for (const auto& [group, places] : verdicts) concerned.insert(group);
  for (const std::string& id : concerned) {
    Group* const group = table_.lookup(id);
    if (group == nullptr) continue;  // it has only pending offsets
    // The next reconcile() retries.
    if (!copy_misplaced(*group, current, only, now, effects)) {
      verdicts.erase(id);
      continue;
    }
    const bool has_open = verdicts.contains(id);
    group->offsets.each_working(
        [&](const std::string& topic, int32_t partition, const StoredOffset& offset) {
          if (is_obsolete(topic, offset)) {
            verdicts[id].try_emplace({topic, partition}, true);
          } else if (has_open) {
            verdicts[id].erase({topic, partition});
          }
        },
        only);
  }
  for (const auto& [group, places] : verdicts) {
    std::vector<OffsetChange> deleted;
    for (const auto& [place, obsolete] : places) {
      if (obsolete) deleted.push_back({place.first, place.second, std::nullopt});
    }
    if (deleted.empty()) continue;
    table_.append_changes(table_.lookup_or_create(group), std::move(deleted), false, now, effects);
  }
}

void OffsetCommands::expire(Now now, Effects& effects) {
  std::vector<Group*> groups;
  groups.reserve(table_.groups().size());
  for (const auto& [name, group] : table_.groups()) groups.push_back(group.get());
  for (Group* group : groups) {
    // A tombstone would also delete an offset that a transaction is about to commit.
    if (!group->deleted && !transactional_.involves(group->id()))
      expire_group(*group, now, effects);
  }
}

// A group with a protocol keeps its offsets while it has members, and for the retention time after
// they left. A stable consumer group also expires the offsets of topics that no member subscribes
// to. In a group without a protocol, each offset's retention starts at its commit (KIP-211).
void OffsetCommands::expire_group(Group& group, Now now, Effects& effects) {
  const bool empty = group.state == GroupState::kEmpty;
  const bool simple = !group.protocol_type.has_value();
  const std::optional<Topics> topics = empty ? std::nullopt : group.topics();
  if (!simple && !empty && (group.state != GroupState::kStable || !topics.has_value())) return;

  const int64_t wall = now.wall.time_since_epoch().count();
  std::vector<OffsetChange> expired;
  bool all = true;
  group.offsets.each_working(
      [&](const std::string& topic, int32_t partition, const StoredOffset& offset) {
        // The grace period bounds the life of an offset in the trash.
        const bool used = is_trash_name(topic) || (!simple && !empty && topics->contains(topic));
        const bool due = wall >= group.expiry_of(topic, partition, offset, table_.options);
        if (due && !used) {
          expired.push_back({topic, partition, std::nullopt});
        } else {
          all = false;
        }
      });
  table_.counted.expired_offsets += expired.size();
  const bool whole_group = all && empty && group.pending.empty();
  if (whole_group && group.record_appended) {
    group.deleted = true;
    group.forget_membership();
    group.record_committed = true;
    table_.append_changes(group, std::move(expired), true, now, effects);
    return;
  }
  table_.append_changes(group, std::move(expired), false, now, effects);
  if (whole_group) table_.erase_if_unused(group);
}

}  // namespace barnabas::group
