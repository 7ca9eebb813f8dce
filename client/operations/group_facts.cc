#include "client/operations/group_facts.h"

#include <algorithm>
#include <map>

namespace barnabas::client {
namespace {

// The partitions that the group has committed or is assigned, each once.
std::vector<PartitionLag> partitions_of(
    const GroupView& view, const std::map<TopicPartition, CommittedOffset>& committed) {
  std::map<TopicPartition, PartitionLag> found;
  for (const auto& [partition, offset] : committed) {
    PartitionLag& lag = found[partition];
    lag.committed = offset.offset;
    lag.metadata = offset.metadata;
    lag.code = offset.code;
  }
  for (const GroupMember& member : view.members) {
    for (const TopicPartition& partition : member.assigned) found[partition].member = member.id;
  }
  std::vector<PartitionLag> out;
  for (auto& [partition, lag] : found) {
    lag.partition = partition;
    out.push_back(std::move(lag));
  }
  return out;
}

std::string name_of_partition(const PartitionLag& lag) {
  return lag.partition.topic + ":" + std::to_string(lag.partition.partition);
}

// A member that stopped before its first commit has left no other trace of its partitions.
void add_untouched(ClusterPort& brokers, std::vector<GroupFacts>& groups) {
  std::set<std::string> topics;
  for (const GroupFacts& group : groups) {
    for (const PartitionLag& lag : group.partitions) {
      if (lag.code == ErrorCode::kNone) topics.insert(lag.partition.topic);
    }
  }
  if (topics.empty()) return;
  // A topic that cannot be looked up has just failed in add_ends() too, and is marked there.
  auto known = brokers.partitions(topics);
  if (!known) return;
  for (GroupFacts& group : groups) {
    std::map<std::string, std::set<int32_t>> listed;
    for (const PartitionLag& lag : group.partitions) {
      listed[lag.partition.topic].insert(lag.partition.partition);
    }
    for (const auto& [topic, indexes] : listed) {
      for (const int32_t index : known.value()[topic]) {
        if (!indexes.contains(index)) group.untouched.emplace_back().partition = {topic, index};
      }
    }
  }
}

// Where the first unread record would be.
int64_t unread_from(const PartitionLag& lag) { return std::max(lag.committed, lag.start); }

Result<void> add_ends(ClusterPort& brokers, std::vector<GroupFacts>& groups,
                      std::vector<PartitionLag> GroupFacts::* list) {
  std::set<TopicPartition> partitions;
  for (const GroupFacts& group : groups) {
    for (const PartitionLag& lag : group.*list) partitions.insert(lag.partition);
  }
  if (partitions.empty()) return {};
  TRY_ASSIGN(auto end, brokers.offsets_at(partitions, kAtEnd));
  TRY_ASSIGN(auto start, brokers.offsets_at(partitions, kAtStart));
  for (GroupFacts& group : groups) {
    for (PartitionLag& lag : group.*list) {
      const OffsetAnswer& last = end[lag.partition];
      const OffsetAnswer& first = start[lag.partition];
      if (lag.code == ErrorCode::kNone)
        lag.code = last.code != ErrorCode::kNone ? last.code : first.code;
      if (last.code != ErrorCode::kNone || first.code != ErrorCode::kNone) continue;
      lag.start = first.offset;
      lag.end = last.offset;
      if (lag.committed < 0) continue;
      lag.lag = std::max<int64_t>(0, lag.end - unread_from(lag));
      if (lag.lag == 0) lag.lag_ms = 0;
    }
  }
  return {};
}

Result<std::vector<std::string>> names_or_all(ClusterPort& brokers,
                                              const std::vector<std::string>& names) {
  if (!names.empty()) return names;
  TRY_ASSIGN(auto listed, brokers.list_groups());
  std::vector<std::string> out;
  for (const GroupListing& group : listed) {
    if (group.type != "share") out.push_back(group.id);
  }
  std::sort(out.begin(), out.end());
  return out;
}

}  // namespace

Result<void> add_ages(ClusterPort& brokers, std::vector<GroupFacts>& groups, int64_t now_ms) {
  std::map<TopicPartition, std::set<int64_t>> asked;
  for (const GroupFacts& group : groups) {
    for (const PartitionLag& lag : group.partitions) {
      if (lag.lag > 0) asked[lag.partition].insert(unread_from(lag));
    }
  }
  if (asked.empty()) return {};
  TRY_ASSIGN(auto times, brokers.record_times(std::move(asked)));
  for (GroupFacts& group : groups) {
    for (PartitionLag& lag : group.partitions) {
      if (lag.lag <= 0) continue;
      const auto& [by_offset, hidden] = times[lag.partition];
      // Most consumers do not commit past the marker that follows its last record.
      lag.lag = hidden.visible(unread_from(lag), lag.end);
      if (lag.lag == 0) {
        lag.lag_ms = 0;
        continue;
      }
      const auto time = by_offset.find(unread_from(lag));
      if (time != by_offset.end()) lag.lag_ms = std::max<int64_t>(0, now_ms - time->second);
    }
  }
  return {};
}

int64_t GroupFacts::lag() const {
  int64_t sum = kUnknown;
  for (const PartitionLag& one : partitions) {
    if (one.lag != kUnknown) sum = std::max<int64_t>(sum, 0) + one.lag;
  }
  return sum;
}

std::vector<std::string> GroupFacts::unknown_partitions() const {
  std::vector<std::string> out;
  for (const auto* list : {&partitions, &untouched}) {
    for (const PartitionLag& one : *list) {
      if (one.code != ErrorCode::kNone) out.push_back(name_of_partition(one));
    }
  }
  return out;
}

std::vector<std::string> GroupFacts::uncommitted_partitions() const {
  std::vector<std::string> out;
  for (const auto* list : {&partitions, &untouched}) {
    for (const PartitionLag& one : *list) {
      if (one.has_uncommitted_records()) out.push_back(name_of_partition(one));
    }
  }
  return out;
}

int64_t GroupFacts::uncommitted_records() const {
  int64_t sum = 0;
  for (const auto* list : {&partitions, &untouched}) {
    for (const PartitionLag& one : *list) {
      if (one.has_uncommitted_records()) sum += one.end - one.start;
    }
  }
  return sum;
}

bool GroupFacts::is_lower_bound(const std::string& topic) const {
  const auto is_open = [&](const PartitionLag& one) {
    return (topic.empty() || one.partition.topic == topic) &&
           (one.code != ErrorCode::kNone || one.has_uncommitted_records());
  };
  return std::ranges::any_of(partitions, is_open) || std::ranges::any_of(untouched, is_open);
}

int64_t GroupFacts::lag_ms() const {
  int64_t largest = kUnknown;
  bool lags = false;
  for (const PartitionLag& one : partitions) {
    largest = std::max(largest, one.lag_ms);
    lags |= one.lag > 0 && one.lag_ms == kUnknown;
  }
  // Unread records without a known age, as when the object store is down, must not show as 0.
  return largest == 0 && lags ? kUnknown : largest;
}

Result<std::vector<GroupFacts>> gather_offsets(ClusterPort& brokers,
                                               const std::vector<std::string>& names) {
  std::vector<GroupFacts> groups;
  TRY_ASSIGN(auto wanted, names_or_all(brokers, names));
  if (wanted.empty()) return groups;
  TRY_ASSIGN(auto views, brokers.describe_groups(wanted));
  std::set<std::string> described;
  groups.reserve(views.size());
  for (GroupView& view : views) {
    GroupFacts& group = groups.emplace_back();
    group.view = std::move(view);
    // Older brokers call a group that does not exist dead.
    if (group.view.code == ErrorCode::kNone && group.view.state == "Dead" &&
        group.view.members.empty()) {
      group.view.code = kGroupIdNotFound;
    }
    if (group.view.code == ErrorCode::kNone) described.insert(described.end(), group.view.id);
  }
  TRY_ASSIGN(auto committed, brokers.committed_by_group(described));
  for (GroupFacts& group : groups) {
    if (group.view.code != ErrorCode::kNone) continue;
    group.partitions = partitions_of(group.view, committed[group.view.id]);
  }
  TRY(add_ends(brokers, groups, &GroupFacts::partitions));
  add_untouched(brokers, groups);
  TRY(add_ends(brokers, groups, &GroupFacts::untouched));
  return groups;
}

Result<std::vector<GroupFacts>> gather(ClusterPort& brokers, const std::vector<std::string>& names,
                                       int64_t now_ms) {
  auto groups = gather_offsets(brokers, names);
  if (!groups) return groups;
  TRY(add_ages(brokers, groups.value(), now_ms));
  return groups;
}

}  // namespace barnabas::client
