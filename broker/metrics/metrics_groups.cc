#include "broker/metrics/metrics_groups.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

namespace barnabas::broker {
namespace {

using group::GroupState;

constexpr GroupState kStates[] = {GroupState::kEmpty,
                                  GroupState::kPreparingRebalance,
                                  GroupState::kCompletingRebalance,
                                  GroupState::kStable,
                                  GroupState::kDead,
                                  GroupState::kAssigning,
                                  GroupState::kReconciling,
                                  GroupState::kNotReady};

void show_sums(const group::Statistics& sums, Exposition& into) {
  for (const GroupState state : kStates) {
    into.gauge("barnabas_groups", "Groups that this broker coordinates, by state",
               sums.groups_by_state[static_cast<size_t>(state)],
               {{"state", group::name_of(state)}});
  }
  for (size_t type = 0; type < group::kGroupTypes; ++type) {
    into.gauge("barnabas_groups_by_type", "Groups that this broker coordinates, by protocol",
               sums.groups_by_type[type],
               {{"type", group::name_of(static_cast<group::GroupType>(type))}});
  }
  into.gauge("barnabas_group_members", "Members of the groups that this broker coordinates",
             sums.members);
  into.gauge("barnabas_group_offsets", "Committed offsets that this coordinator stores",
             sums.offsets);
  for (size_t kind = 0; kind < sums.rebalances.size(); ++kind) {
    into.counter("barnabas_group_rebalances_total", "Rebalances started, by reason",
                 sums.rebalances[kind],
                 {{"reason", group::name_of(static_cast<group::RebalanceKind>(kind))}});
  }
  into.counter("barnabas_group_rebalances_completed_total", "Rebalances completed",
               sums.completed_rebalances);
  into.counter("barnabas_group_target_assignments_total",
               "Target assignments computed for consumer, share and streams groups",
               sums.target_assignments);
  into.counter("barnabas_group_fenced_heartbeats_total",
               "Heartbeats of consumer, share and streams groups refused with FENCED_MEMBER_EPOCH",
               sums.fenced_members);
  for (const bool up : {true, false}) {
    into.counter("barnabas_group_migrations_total", "Groups with members that changed protocol",
                 up ? sums.upgrades : sums.downgrades, {{"to", up ? "consumer" : "classic"}});
  }
  into.counter("barnabas_group_offset_commits_total", "Offsets committed", sums.offset_commits);
  into.counter("barnabas_group_offsets_expired_total", "Offsets expired", sums.expired_offsets);
  into.counter("barnabas_share_group_initialization_failures_total",
               "Failed attempts to create the delivery state of a share group's partitions",
               sums.share_initialization_failures);
}

// The lag of a group, or of one of its topics. A partial sum would make the group look caught up.
struct Lag {
  bool is_known = true;  // for every partition with a committed offset
  bool has_age = true;   // the first unconsumed timestamp is known for every lagging partition
  bool is_lower_bound = false;
  int64_t uncommitted_records = 0;
  std::optional<int64_t> records;
  std::optional<double> seconds;

  void add(int64_t more, std::optional<int64_t> milliseconds) {
    records = records.value_or(0) + more;
    if (!milliseconds.has_value()) return;
    seconds = std::max(seconds.value_or(0), static_cast<double>(*milliseconds) / 1000);
  }
};

}  // namespace

void select_groups(const http::MetricsQuery& query, group::CoordinatorFacts& facts) {
  size_t matching = 0;
  for (group::GroupFacts& one : std::exchange(facts.groups, {})) {
    const bool is_shown =
        matches_any(query.groups, one.group) && matching++ < GroupCollector::kMaxGroups;
    if (!is_shown && facts.groups.size() >= GroupCollector::kMaxGroups) continue;
    const group::GroupFacts& kept = facts.groups.emplace_back(std::move(one));
    if (kept.positions == nullptr) continue;
    for (const auto& [topic, offsets] : *kept.positions) {
      for (const auto& [index, offset] : offsets) {
        facts.offsets.push_back({kept.group, topic, index, offset});
      }
    }
  }
}

void add_uncommitted(const metadata::Image& image, group::CoordinatorFacts& facts) {
  std::map<std::pair<std::string, std::string>, std::set<int32_t>> committed;  // by group and topic
  for (const group::OffsetFacts& offset : facts.offsets) {
    committed[{offset.group, offset.topic}].insert(offset.partition);
  }
  for (const group::GroupFacts& group : facts.groups) {
    for (const std::string& topic : group.topics) committed[{group.group, topic}];
  }
  const size_t most = facts.offsets.size() + GroupCollector::kMaxUncommitted;
  for (const auto& [names, indexes] : committed) {
    const metadata::TopicImage* topic = image.topic_by_name(names.second);
    if (topic == nullptr || topic->partitions.size() <= indexes.size()) continue;
    for (int32_t index = 0; std::cmp_less(index, topic->partitions.size()); ++index) {
      if (indexes.contains(index)) continue;
      if (facts.offsets.size() >= most) return;
      facts.offsets.push_back({names.first, names.second, index, -1});
    }
  }
}

const UnreadSearch& GroupCollector::find_unread(const group::OffsetFacts& committed,
                                                const PartitionFacts& partition,
                                                const partition::Partitions& replicas,
                                                Effort& effort) {
  Next& next = next_[{committed.group, committed.topic, committed.partition}];
  next.seen = true;
  UnreadSearch& search = next.search;
  const Offset end = partition.view.high_watermark;
  // The topic was recreated, or the log was truncated.
  if (std::exchange(next.topic, partition.id.topic) != partition.id.topic || search.first > end) {
    search = {};
  }
  // If retention has deleted the committed offset, the next record is at the log start offset.
  search.move_to(std::max(Offset{committed.offset}, partition.view.log_start));
  if (search.is_over(end) || ++effort.searches > api::kMaxUnreadSearches) return search;
  if (const auto replica = replicas.find(partition.id)) {
    search.read(*replica, partition.view, effort.bytes);
  }
  return search;
}

void GroupCollector::collect(const group::CoordinatorFacts& groups,
                             const std::vector<PartitionFacts>& partitions,
                             const partition::Partitions& replicas,
                             const RemoteOffsets::Ranges& remote, WallTime now,
                             const http::MetricsQuery& query, Exposition& into) {
  show_sums(groups.sums, into);
  std::map<RemoteOffsets::Place, const PartitionFacts*> by_name;
  for (const PartitionFacts& partition : partitions) {
    if (partition.here) by_name[{partition.topic, partition.id.index.value()}] = &partition;
  }

  int shown = 0;
  std::map<std::string, Lag> of_group;  // those that have series
  for (const group::GroupFacts& group : groups.groups) {
    if (!matches_any(query.groups, group.group) || static_cast<size_t>(shown++) >= kMaxGroups)
      continue;
    of_group[group.group];
    into.gauge("barnabas_group_state", "The state of a group; always 1", 1,
               {{"group", group.group}, {"state", group::name_of(group.state)}});
    if (query.full) {
      into.gauge("kafka_consumergroup_members", "Members of a group", group.members,
                 {{"consumergroup", group.group}});
    }
  }

  Effort effort;
  std::map<std::pair<std::string, std::string>, Lag> of_topic;
  for (const group::OffsetFacts& committed : groups.offsets) {
    const auto group = of_group.find(committed.group);
    if (group == of_group.end()) continue;
    const Labels labels = {{"consumergroup", committed.group},
                           {"topic", committed.topic},
                           {"partition", std::to_string(committed.partition)}};
    const bool wanted = query.full && matches_any(query.topics, committed.topic);
    const bool has_commit = committed.offset >= 0;
    if (wanted && has_commit) {
      into.gauge("kafka_consumergroup_current_offset", "Committed offset", committed.offset,
                 labels);
    }
    const RemoteOffsets::Place place(committed.topic, committed.partition);
    const auto here = by_name.find(place);
    const auto told = remote.find(place);
    if (here == by_name.end() && told == remote.end()) {
      group->second.is_lower_bound = true;
      if (!has_commit) continue;
      group->second.is_known = of_topic[{committed.group, committed.topic}].is_known = false;
      continue;
    }
    const bool is_here = here != by_name.end();
    const Offset start = is_here ? here->second->view.log_start : told->second.log_start;
    const Offset end = is_here ? here->second->view.high_watermark : told->second.high_watermark;
    if (!has_commit) {
      group->second.is_lower_bound |= end > start;
      group->second.uncommitted_records += std::max<int64_t>(end.value() - start.value(), 0);
      continue;
    }
    Offset first = std::max(Offset{committed.offset}, start);
    std::optional<int64_t> milliseconds;
    if (is_here) {
      const UnreadSearch& search = find_unread(committed, *here->second, replicas, effort);
      first = search.first;
      if (search.timestamp_ms >= 0) {
        milliseconds = std::max<int64_t>(now.time_since_epoch().count() - search.timestamp_ms, 0);
      }
    } else if (const auto found = told->second.waiting.find(committed.group);
               found != told->second.waiting.end()) {
      first = found->second.lags_from(first);
      milliseconds = told->second.age(committed, now);
    }
    const int64_t lag = std::max<int64_t>(end.value() - first.value(), 0);
    if (lag == 0) milliseconds = 0;
    group->second.has_age &= milliseconds.has_value();
    group->second.add(lag, milliseconds);
    of_topic[{committed.group, committed.topic}].add(lag, milliseconds);
    if (wanted) {
      into.gauge("kafka_consumergroup_lag", "Records between the committed offset and the end", lag,
                 labels);
    }
  }
  for (const auto& [name, lag] : of_group) {
    if (lag.is_lower_bound || lag.records.has_value()) {
      into.gauge("barnabas_group_lag_lower_bound",
                 "1: the lag omits a partition that has records but no committed offset, or whose "
                 "end is unknown",
                 lag.is_lower_bound, {{"group", name}});
      into.gauge("barnabas_group_uncommitted_records",
                 "Records in the partitions of a group's topics where it has committed no offset",
                 lag.uncommitted_records, {{"group", name}});
    }
    if (!lag.is_known || !lag.records.has_value()) continue;
    into.gauge("barnabas_group_lag_records", "Records that a group has not consumed yet",
               *lag.records, {{"group", name}});
    if (!lag.has_age || !lag.seconds.has_value()) continue;
    into.gauge("barnabas_group_lag_seconds",
               "Age of the oldest record that a group has not consumed yet", *lag.seconds,
               {{"group", name}});
  }
  if (query.full) {
    for (const auto& [place, lag] : of_topic) {
      if (!lag.is_known || !matches_any(query.topics, place.second)) continue;
      into.gauge("kafka_consumergroup_lag_sum", "Records of a topic that a group has not consumed",
                 *lag.records, {{"consumergroup", place.first}, {"topic", place.second}});
    }
  }
  std::erase_if(next_, [](const auto& entry) { return !entry.second.seen; });
  for (auto& [place, next] : next_) next.seen = false;
}

}  // namespace barnabas::broker
