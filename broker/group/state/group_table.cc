#include "broker/group/state/group_table.h"

#include <algorithm>

#include "common/probe.h"

namespace barnabas::group {

Group* GroupTable::lookup(std::string_view name) {
  const auto found = groups_.find(name);
  return found == groups_.end() ? nullptr : found->second.get();
}

Group* GroupTable::find(std::string_view name) {
  Group* group = lookup(name);
  return group == nullptr || group->deleted ? nullptr : group;
}

Group& GroupTable::find_or_create(const std::string& name) {
  std::unique_ptr<Group>& place = groups_[name];
  if (place == nullptr) place = std::make_unique<Group>(name);
  place->deleted = false;
  return *place;
}

Group& GroupTable::lookup_or_create(const std::string& name) {
  Group* group = lookup(name);
  return group != nullptr ? *group : find_or_create(name);
}

void GroupTable::erase_if_unused(Group& group) {
  const bool used = group.state != GroupState::kEmpty || group.size() > 0 ||
                    !group.pending.empty() || group.record_appended ||
                    !group.offsets.working_empty() || uncommitted.waits(group.last_append);
  if (used) return;
  if (group.join_phase.has_value()) timers.remove(*group.join_phase);
  if (group.sync_phase.has_value()) timers.remove(*group.sync_phase);
  groups_.erase(group.id());
}

bool GroupTable::visible(const Group& group) {
  return group.state != GroupState::kEmpty || group.record_committed ||
         !group.offsets.committed().empty() || !group.pending.empty();
}

void GroupTable::clear() {
  groups_.clear();
  by_topic_.clear();
  names_by_id_.clear();
  appending_.clear();
  unstored_ = {};
  timers.clear();
  pending_offsets.clear();
}

void GroupTable::each_group(GroupKind::VisitGroup visit) const {
  for (const auto& [name, group] : groups_) {
    if (!visible(*group)) continue;
    visit({name, group->protocol_type.value_or(""), group->state, group->type()},
          group->member_count());
  }
  for (const auto& kind : kinds) kind->each_group(visit);
}

bool GroupTable::is_modern(std::string_view name) {
  const Group* group = find(name);
  return (group != nullptr && group->modern != nullptr) || kind_of(name) != nullptr;
}

GroupKind* GroupTable::kind_of(std::string_view name) const {
  for (const auto& kind : kinds) {
    if (kind->has(name)) return kind.get();
  }
  return nullptr;
}

void GroupTable::commit_offset(Group& group, OffsetChange change, AppendId id) {
  const std::string topic = change.topic;
  std::optional<Uuid> added;
  if (change.value.has_value()) added = change.value->topic_id;
  const std::optional<Uuid> removed = group.offsets.commit(std::move(change), id);
  if (added == removed) return;
  if (added.has_value()) {
    auto& by_group = by_topic_[{topic, *added}];
    if (by_group.empty()) names_by_id_.emplace(*added, topic);
    ++by_group[group.id()];
  }
  if (!removed.has_value()) return;
  const auto counts = by_topic_.find({topic, *removed});
  CHECK(counts != by_topic_.end()) << "an offset was committed past the index";
  if (--counts->second.at(group.id()) == 0) counts->second.erase(group.id());
  if (!counts->second.empty()) return;
  by_topic_.erase(counts);
  names_by_id_.erase({*removed, topic});
}

std::set<std::string> GroupTable::groups_with_offsets(IsWanted wanted) const {
  std::set<std::string> names;
  for (const auto& [id, group] : appending_) names.insert(group->id());
  for (const auto& [topic, counts] : by_topic_) {
    if (!wanted(topic.first, topic.second)) continue;
    for (const auto& [group, count] : counts) names.insert(group);
  }
  return names;
}

std::set<std::string> GroupTable::groups_with_offsets_under(const StoredNames& names) const {
  std::set<std::string> groups;
  for (const auto& [id, group] : appending_) groups.insert(group->id());
  for (const std::string& name : names) {
    for (auto next = by_topic_.lower_bound({name, Uuid()});
         next != by_topic_.end() && next->first.first == name; ++next) {
      for (const auto& [group, count] : next->second) groups.insert(group);
    }
  }
  return groups;
}

StoredNames GroupTable::stored_names(const std::set<Uuid>& topics) const {
  StoredNames names;
  for (const Uuid& id : topics) {
    for (auto next = names_by_id_.lower_bound({id, ""});
         next != names_by_id_.end() && next->first == id; ++next) {
      names.insert(next->second);
    }
  }
  std::set<const Group*> visited;
  for (const auto& [append, group] : appending_) {
    if (!visited.insert(group).second) continue;
    group->offsets.each_uncommitted(
        [&](const std::string& name, int32_t, const StoredOffset& offset) {
          if (topics.contains(offset.topic_id)) names.insert(name);
        });
  }
  return names;
}

void GroupTable::reply(const Group* group, Token token, Result result, Effects& effects) {
  const AppendId after = group == nullptr ? 0 : group->last_state_append;
  uncommitted.answer_after(after, {token, std::move(result)}, effects);
}

void GroupTable::keep_alive(Member& member, Now now) {
  timers.set(member.session, now.steady + std::chrono::milliseconds(member.session_timeout_ms));
}

void GroupTable::begin_rebalance(Group& group, RebalanceKind kind, std::string text,
                                 int32_t generation, Now now, Effects& effects) {
  const int64_t before = group.last_rebalance == nullptr ? 0 : group.last_rebalance->number;
  group.last_rebalance = std::make_unique<RebalanceReason>(
      RebalanceReason{kind, std::move(text), now.wall, generation, before + 1});
  RebalanceBegun begun{group.id(), *group.last_rebalance, group.member_count()};
  if (group.modern == nullptr) return report({.begun = {std::move(begun)}}, effects);
  unstored_.begun.push_back(std::move(begun));
}

void GroupTable::report(Rebalances rebalances, Effects& effects) {
  counted.completed_rebalances += rebalances.completed;
  for (RebalanceBegun& begun : rebalances.begun) {
    ++counted.rebalances[static_cast<size_t>(begun.reason.kind)];
    effects.rebalances.push_back(std::move(begun));
  }
}

AppendId GroupTable::append_records(std::vector<LogRecord> records, Now now, Effects& effects,
                                    coordinator::Uncommitted<Effects>::Apply apply) {
  CHECK(!records.empty()) << "a batch needs a record";
  std::vector<LogRecord> batch;
  size_t bytes = 0;
  for (LogRecord& record : records) {
    const size_t size = size_in_batch(record);
    if (!batch.empty() && bytes + size > options.max_append_bytes) {
      uncommitted.append(std::exchange(batch, {}), now.wall, [](Now, Effects&) {}, effects);
      bytes = 0;
    }
    bytes += size;
    batch.push_back(std::move(record));
  }
  return uncommitted.append(std::move(batch), now.wall, std::move(apply), effects);
}

void GroupTable::append_state(Group& group, std::vector<LogRecord> records, Now now,
                              Effects& effects) {
  group.record_appended = true;
  group.last_append = append_records(
      std::move(records), now, effects,
      [this, &group, rebalances = std::exchange(unstored_, {})](Now, Effects& committed) mutable {
        group.record_committed = true;
        report(std::move(rebalances), committed);
      });
  INJECTED_BUG("group: sends an assignment before its commit", return);
  group.last_state_append = group.last_append;
}

void GroupTable::append_changes(Group& group, std::vector<OffsetChange> all, bool whole_group,
                                Now now, Effects& effects) {
  std::vector<OffsetChange> changes;
  std::vector<LogRecord> records;
  size_t bytes = 0;
  for (OffsetChange& change : all) {
    LogRecord record = offset_record(group.id(), change);
    const size_t size = size_in_batch(record);
    if (!records.empty() && bytes + size > options.max_append_bytes) {
      append_offsets(group, std::exchange(changes, {}), std::exchange(records, {}), false, now,
                     effects);
      bytes = 0;
    }
    bytes += size;
    records.push_back(std::move(record));
    INJECTED_BUG("group: forgets a tombstone", records.pop_back());
    changes.push_back(std::move(change));
  }
  if (whole_group && group.modern != nullptr) {
    // In a batch of their own, because the last one above may be full.
    if (!changes.empty()) {
      append_offsets(group, std::exchange(changes, {}), std::move(records), false, now, effects);
    }
    records = std::exchange(group.modern, nullptr)->tombstones();
  } else if (whole_group) {
    records.push_back(group_record(group.id(), std::nullopt));
  }
  if (changes.empty() && records.empty()) return;
  append_offsets(group, std::move(changes), std::move(records), whole_group, now, effects);
}

AppendId GroupTable::append_offsets(Group& group, std::vector<OffsetChange> changes,
                                    std::vector<LogRecord> records, bool whole_group, Now now,
                                    Effects& effects) {
  const AppendId id = uncommitted.next();
  for (const OffsetChange& change : changes) group.offsets.append(change, id);
  appending_[id] = &group;
  group.last_append = id;
  if (whole_group) group.last_state_append = id;
  return uncommitted.append(
      std::move(records), now.wall,
      [this, &group, id, whole_group, changes = std::move(changes)](Now, Effects&) mutable {
        for (OffsetChange& change : changes) {
          pending_offsets.supersede(group.id(), change);
          commit_offset(group, std::move(change), id);
        }
        appending_.erase(id);
        if (whole_group) group.record_committed = false;
        erase_if_unused(group);
      },
      effects);
}

}  // namespace barnabas::group
