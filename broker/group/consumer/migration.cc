// Converts a group between the classic and the consumer protocol. Its offsets are not touched,
// and the new epoch or generation continues from the old one.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/group/consumer/consumer_protocol.h"
#include "broker/group/consumer/embedded_protocol.h"
#include "common/probe.h"

namespace barnabas::group {
namespace {

bool fit_one_batch(const std::vector<LogRecord>& records, size_t max_bytes) {
  size_t bytes = 0;
  for (const LogRecord& record : records) bytes += size_in_batch(record);
  return bytes <= max_bytes;
}

// librdkafka's and Sarama's sticky assignors repeat the previous assignment as user data.
bool has_sticky_assignor(const Group& group) {
  return group.protocol == "cooperative-sticky" || group.protocol == "sticky";
}

// Copies the members of group.base. Returns why that is impossible, or null.
const char* copy_classic_members(ConsumerGroup& group, const Catalog& catalog) {
  const int32_t generation = group.base.generation;
  std::vector<std::pair<Consumer*, PartitionSet>> reported;
  for (const auto& [id, classic] : group.base.members()) {
    if (classic->is_new) continue;  // it owns nothing, and joins again
    std::optional<EmbeddedSubscription> subscription =
        parse_embedded_subscription(classic->protocols().front().metadata, catalog);
    const std::optional<EmbeddedAssignment> assignment =
        parse_embedded_assignment(classic->assignment, catalog);
    if (!subscription.has_value() || !assignment.has_value()) {
      return "a member's subscription or assignment is malformed";
    }
    if (assignment->has_user_data && !has_sticky_assignor(group.base)) {
      return "its assignor puts user data into assignments. Switch to a standard assignor first";
    }
    Consumer& member = group.add(classic->id, classic->instance_id);
    member.rack = std::move(subscription->rack);
    member.client_id = classic->client_id;
    member.client_host = classic->client_host;
    member.rebalance_timeout_ms = classic->rebalance_timeout_ms;
    group.set_classic(member, ClassicDetails{classic->session_timeout_ms, classic->protocols()});
    group.subscribe(member, {std::move(subscription->topics), ""});
    for (const PartitionId& partition : assignment->partitions) {
      group.restore_partition(member, partition, generation, /*revoking=*/false);
    }
    reported.emplace_back(&member, std::move(subscription->owned));
  }
  // During a cooperative rebalance a member still consumes partitions that are in no assignment.
  for (auto& [member, owned] : reported) {
    INJECTED_BUG("group: an upgrade ignores owned partitions", owned.clear());
    for (const PartitionId& partition : owned) {
      group.restore_partition(*member, partition, generation, /*revoking=*/false);
    }
    group.restore_progress(*member, generation, generation, ConsumerState::kStable);
    group.set_target(*member, member->assigned);
  }
  return nullptr;
}

// The record names no leader, which makes the group rebalance whenever it is loaded from it.
std::optional<StoredGroup> as_classic_group(const ConsumerGroup& group, const Catalog& catalog) {
  StoredGroup stored;
  stored.protocol_type = kConsumerProtocolType;
  stored.state_timestamp_ms = group.assignment_ms;
  stored.generation = group.assignment_epoch;
  if (group.size() == 0) return stored;
  for (const Protocol& protocol : group.members().begin()->second->classic->protocols) {
    if (!group.classic_members_support(protocol.name)) continue;
    stored.protocol = protocol.name;
    break;
  }
  if (!stored.protocol.has_value()) return std::nullopt;
  for (const auto& [id, member] : group.members()) {
    const std::string& metadata =
        std::ranges::find(member->classic->protocols, *stored.protocol, &Protocol::name)->metadata;
    // Include the partitions being revoked, in case the group is upgraded again meanwhile.
    PartitionSet owned = member->assigned;
    owned.insert(owned.end(), member->revoking.begin(), member->revoking.end());
    normalize(owned);
    stored.members.push_back({member->id, member->instance_id, member->client_id,
                              member->client_host, member->rebalance_timeout_ms,
                              member->classic->session_timeout_ms, metadata,
                              encode_embedded_assignment(owned, metadata, catalog)});
  }
  return stored;
}

}  // namespace

absl::StatusOr<ConsumerGroup*> ConsumerProtocol::upgrade(
    const std::string& id, const metadata::ConsumerGroupSettings& settings, Now now,
    Effects& effects) {
  const auto refuse = [&](const char* why) {
    return absl::FailedPreconditionError(absl::StrCat("Cannot upgrade classic group ", shown_id(id),
                                                      " to a consumer group because ", why, "."));
  };
  Group& base = table_.find_or_create(id);
  auto group = std::make_unique<ConsumerGroup>(base);
  group->assignment_ms = now.wall.time_since_epoch().count();
  group->epoch = group->assignment_epoch = std::max(base.generation, 1);
  const bool is_live = base.size() > 0;
  if (is_live) {
    if (!settings.may_upgrade) return refuse("group.consumer.migration.policy does not allow it");
    if (!base.is_consumer_group()) return refuse("its members are not consumers");
    if (const char* why = copy_classic_members(*group, catalog())) return refuse(why);
    // Force a new target assignment, because the copied targets may be incomplete.
    ++group->epoch;
  }
  std::vector<LogRecord> records = all_records(*group);
  if (base.record_appended) records.insert(records.begin(), group_record(id, std::nullopt));
  if (is_live && !fit_one_batch(records, table_.options.max_append_bytes)) {
    return refuse("it is too large for max.message.bytes of __consumer_offsets");
  }

  if (is_live) {
    reached("group: a live group was upgraded");
    ++table_.counted.upgrades;
    effects.log_lines.push_back(absl::StrCat("group ", shown_id(id), " with ", base.size(),
                                             " members now uses the consumer protocol"));
  }
  classic_.dissolve(base, effects);
  group->clear_changes();
  ConsumerGroup& upgraded = install(std::move(group), now);
  table_.append_state(base, std::move(records), now, effects);
  return &upgraded;
}

bool ConsumerProtocol::downgrade(ConsumerGroup& group, Now now, Effects& effects) {
  if (group.classic_members() < group.size()) return false;
  refresh_settings(group);
  const bool is_live = group.size() > 0;
  if (is_live && (!group.settings.may_downgrade || group.size() > table_.options.max_group_size)) {
    return false;
  }
  std::optional<StoredGroup> stored = as_classic_group(group, catalog());
  if (!stored.has_value()) return false;
  Group& base = group.base;
  std::vector<LogRecord> records = group.tombstones();
  records.push_back(group_record(base.id(), stored));
  if (!fit_one_batch(records, table_.options.max_append_bytes)) return false;

  if (is_live) {
    reached("group: a live group was downgraded");
    ++table_.counted.downgrades;
    effects.log_lines.push_back(absl::StrCat("group ", shown_id(base.id()), " with ", group.size(),
                                             " members now uses the classic protocol"));
  }
  for (const auto& [id, member] : group.members()) timers_.remove(*member);
  base.modern = nullptr;
  base.load(*std::move(stored));
  table_.append_state(base, std::move(records), now, effects);
  classic_.begin(base, now, effects);
  return true;
}

}  // namespace barnabas::group
