// Decides when to compute the target assignment, and collects the assignor's input.

#include <absl/container/flat_hash_map.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/group/assignment/assignors.h"
#include "broker/group/consumer/consumer_protocol.h"
#include "common/probe.h"

namespace barnabas::group {
namespace {

// The size of a member's record if it owns every partition.
size_t largest_assignment_bytes(const std::vector<TopicInfo>& topics) {
  constexpr size_t kTopicBytes = 32;
  constexpr size_t kPartitionBytes = 8;  // its index and its assignment epoch
  size_t bytes = 0;
  for (const TopicInfo& topic : topics) {
    bytes += kTopicBytes + kPartitionBytes * static_cast<size_t>(topic.partitions);
  }
  return bytes;
}

// Static members come first, by instance id, so that they keep their ranges when they restart.
std::vector<Consumer*> in_assignment_order(const ConsumerGroup& group) {
  std::vector<Consumer*> members;
  members.reserve(group.size());
  for (const auto& [id, member] : group.members()) members.push_back(member.get());
  const auto dynamic =
      std::stable_partition(members.begin(), members.end(),
                            [](const Consumer* one) { return one->instance_id.has_value(); });
  std::sort(members.begin(), dynamic,
            [](const Consumer* a, const Consumer* b) { return a->instance_id < b->instance_id; });
  return members;
}

std::vector<uint32_t> indexes_in(const std::vector<TopicInfo>& topics,
                                 const std::vector<std::string>& names) {
  std::vector<uint32_t> indexes;
  for (const std::string& name : names) {
    const auto found = std::ranges::lower_bound(topics, name, {}, &TopicInfo::name);
    if (found == topics.end() || found->name != name) continue;
    indexes.push_back(static_cast<uint32_t>(found - topics.begin()));
  }
  return indexes;
}

void compute_targets(ConsumerGroup& group, std::vector<TopicInfo> topics) {
  const std::vector<Consumer*> members = in_assignment_order(group);
  AssignorInput input;
  input.topics = std::move(topics);
  absl::flat_hash_map<const Subscription*, uint32_t> numbers;
  for (const Consumer* member : members) {
    const auto [entry, is_new] =
        numbers.try_emplace(member->subscription, static_cast<uint32_t>(numbers.size()));
    if (is_new) {
      input.subscriptions.push_back(
          indexes_in(input.topics, group.topics_of(*member->subscription)));
    }
    input.members.push_back({entry->second, &member->target});
  }
  std::vector<PartitionSet> targets =
      group.assignor() == kRangeAssignor ? assign_range(input) : assign_uniform(input);
  for (size_t i = 0; i < members.size(); ++i) group.set_target(*members[i], std::move(targets[i]));
}

}  // namespace

void ConsumerProtocol::refresh_settings(ConsumerGroup& group) const {
  const uint64_t version = catalog().version();
  if (std::exchange(group.catalog_version, version) == version) return;
  group.settings = catalog().consumer_settings(group.base.id());
  group.topics_checked = false;
}

bool ConsumerProtocol::subscribe(ConsumerGroup& group, Consumer& member, Subscription subscription,
                                 Now now, Effects& effects) {
  if (!group.subscribe(member, std::move(subscription))) return false;
  bump_epoch(group, RebalanceKind::kSubscriptionChanged,
             absl::StrCat("member ", shown_id(member.id), " changed its subscription"), now,
             effects);
  // The next target assignment may be delayed, but the member drops unsubscribed topics now.
  PartitionSet kept;
  Uuid checked;
  bool subscribed = false;
  for (const PartitionId& id : member.target) {
    if (std::exchange(checked, id.topic) != id.topic) {
      const std::optional<TopicInfo> topic = catalog().topic(id.topic);
      subscribed = topic.has_value() && group.subscribes(member, topic->name);
    }
    if (subscribed) kept.push_back(id);
  }
  group.set_target(member, std::move(kept));
  return true;
}

void ConsumerProtocol::refresh_regex(ConsumerGroup& group, const std::string& pattern,
                                     const ConsumerHeartbeatCommand& sender, Now now,
                                     Effects& effects) {
  ResolvedRegex& known = group.regexes.at(pattern);
  const uint64_t version = catalog().version();
  if (known.catalog_version == version || now.steady < known.next_refresh) return;
  absl::StatusOr<ResolvedRegex> fresh =
      resolve_regex(pattern, catalog(), sender, max_topics_bytes(), now, &known);
  if (!fresh.ok()) {
    known.catalog_version = version;
    known.next_refresh = now.steady + group.settings.session_timeout;
    effects.log_lines.push_back(absl::StrCat("group ", shown_id(group.base.id()),
                                             " keeps its topics: ", fresh.status().message()));
    return;
  }
  if (fresh->topics == known.topics) {
    fresh->resolved_ms = known.resolved_ms;  // as stored
  } else {
    group.changes.regexes.push_back(pattern);
    bump_epoch(group, RebalanceKind::kTopicsChanged,
               absl::StrCat("the pattern ", shown_id(pattern), " matches other topics"), now,
               effects);
  }
  known = *std::move(fresh);
}

void ConsumerProtocol::update_target(ConsumerGroup& group, Now now, Effects& effects) {
  const bool is_current = group.epoch == group.assignment_epoch;
  const bool must_wait = now.steady < group.next_assignment;
  if (is_current ? group.topics_checked : must_wait) return;

  std::vector<TopicInfo> topics = existing_topics(catalog(), group.topics());  // sorted by name
  const int64_t hash = metadata_hash(topics);
  group.topics_checked = true;
  if (is_current) {
    if (hash == group.metadata_hash) return;
    INJECTED_BUG("group: ignores changed topics", return);
    bump_epoch(group, RebalanceKind::kTopicsChanged,
               "a subscribed topic was created, deleted or got more partitions", now, effects);
    if (must_wait) return;
  }

  group.next_assignment = now.steady + group.settings.assignment_interval;
  if (largest_assignment_bytes(topics) > max_topics_bytes()) {
    group.next_assignment = now.steady + group.settings.heartbeat_interval;
    if (std::exchange(group.too_large, true)) return;
    effects.log_lines.push_back(
        absl::StrCat("group ", shown_id(group.base.id()),
                     " keeps its assignment: it subscribes to too many partitions. Raise "
                     "max.message.bytes of __consumer_offsets"));
    return;
  }
  group.too_large = false;
  if (std::exchange(group.metadata_hash, hash) != hash) group.changes.group = true;
  compute_targets(group, std::move(topics));
  group.complete_assignment(now.wall.time_since_epoch().count());
  ++table_.counted.target_assignments;
}

}  // namespace barnabas::group
