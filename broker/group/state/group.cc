#include "broker/group/state/group.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/group/state/group_sizes.h"
#include "common/probe.h"

namespace barnabas::group {

bool Group::is_in_generation(int32_t claimed) const {
  INJECTED_BUG("group: skips the generation check", return true);
  return claimed == generation;
}

size_t Group::bytes() const {
  size_t sum = text_bytes(protocol_type);
  for (const auto& [id, member] : members_) {
    sum += kMemberBytes + 2 * id.size() + member->client_id.size() + member->assignment.size() +
           text_bytes(member->instance_id) + protocol_bytes(member->protocols());
  }
  for (const auto& [id, timer] : pending) sum += kMemberBytes + id.size();
  const GroupOffsets::Size size = offsets.working_size();
  sum += size.offsets * kOffsetBytes + size.metadata_bytes;
  for (const auto& [topic, partitions] : offsets.committed()) {
    sum += kOffsetBytes + topic.size();
  }
  return sum + (modern == nullptr ? 0 : modern->bytes());
}

Member& Group::add(std::unique_ptr<Member> member, std::vector<Protocol> protocols) {
  Member& added = members_.add(std::move(member));
  if (leader_.empty()) leader_ = added.id;
  added.protocols_ = std::move(protocols);
  count(added.protocols_, 1);
  return added;
}

std::unique_ptr<Member> Group::remove(const std::string& member_id) {
  std::unique_ptr<Member> member = members_.take(member_id);
  CHECK(!member->join_.has_value() && !member->sync.has_value()) << "a parked request is lost";
  count(member->protocols_, -1);
  set_must_sync(*member, false);
  if (leader_ == member->id) leader_ = members_.empty() ? "" : members_.begin()->first;
  return member;
}

void Group::rename(Member& member, std::string new_id) {
  if (leader_ == member.id) leader_ = new_id;
  members_.rename(member, std::move(new_id));
}

void Group::set_protocols(Member& member, std::vector<Protocol> protocols) {
  count(member.protocols_, -1);
  member.protocols_ = std::move(protocols);
  count(member.protocols_, 1);
}

std::optional<Token> Group::park_join(Member& member, Token token) {
  if (!member.join_.has_value()) ++waiting_for_join_;
  return std::exchange(member.join_, token);
}

std::optional<Token> Group::take_join(Member& member) {
  if (member.join_.has_value()) --waiting_for_join_;
  return std::exchange(member.join_, std::nullopt);
}

void Group::set_must_sync(Member& member, bool must) {
  if (member.must_sync_ == must) return;
  member.must_sync_ = must;
  must_sync_ = must ? must_sync_ + 1 : must_sync_ - 1;
}

int64_t Group::expiry_of(const std::string& topic, int32_t partition, const StoredOffset& offset,
                         const Options& options) const {
  if (offset.expire_timestamp_ms >= 0) return offset.expire_timestamp_ms;
  int64_t since = offset.commit_timestamp_ms;
  // Take the later time, so that a commit to a long-empty group also gets the full retention.
  if (protocol_type.has_value() && state == GroupState::kEmpty) {
    since = std::max(since, state_timestamp_ms);
  }
  const bool is_copied = offset.leader_epoch == kCopiedOffsetEpoch && options.catalog != nullptr;
  const CopiedOffsetBounds bounds =
      is_copied ? options.catalog->copied_offset_bounds(topic, partition) : CopiedOffsetBounds();
  const int64_t expiry = std::max(since, bounds.promoted_ms) + options.offsets_retention.count();
  return expiry <= bounds.renewed_ms ? expiry : INT64_MAX;
}

int64_t Group::first_expiry(const Options& options) const {
  // Offsets of subscribed topics do not expire while the group has members.
  if (state != GroupState::kEmpty && protocol_type.has_value()) return -1;
  int64_t first = -1;
  offsets.each_working(
      [&](const std::string& topic, int32_t partition, const StoredOffset& offset) {
        const int64_t expiry = expiry_of(topic, partition, offset, options);
        if (expiry != INT64_MAX && (first < 0 || expiry < first)) first = expiry;
      });
  return first;
}

bool Group::elect_joined_leader() {
  const Member* leader = find(leader_);
  if (leader != nullptr && leader->waits_for_join()) return true;
  for (const auto& [id, member] : members_) {
    if (!member->waits_for_join()) continue;
    leader_ = id;
    return true;
  }
  return false;
}

bool Group::supports(const std::string& type, const std::vector<Protocol>& protocols) const {
  if (state == GroupState::kEmpty) return !type.empty() && !protocols.empty();
  if (protocol_type != type) return false;
  return std::any_of(protocols.begin(), protocols.end(), [&](const Protocol& protocol) {
    const auto known = support_.find(protocol.name);
    const size_t members = known == support_.end() ? 0 : static_cast<size_t>(known->second);
    return members == size();
  });
}

std::string Group::select_protocol() const {
  const auto all_know = [&](const std::string& name) {
    const auto known = support_.find(name);
    return known != support_.end() && static_cast<size_t>(known->second) == size();
  };
  absl::btree_map<std::string, size_t> votes;
  size_t most = 0;
  for (const auto& [id, member] : members_) {
    for (const Protocol& protocol : member->protocols()) {
      if (!all_know(protocol.name)) continue;
      most = std::max(most, ++votes[protocol.name]);
      break;
    }
  }
  const Member* leader = find(leader_);
  CHECK(most > 0 && leader != nullptr)
      << "the members of group " << id_ << " have no protocol in common";
  for (const Protocol& protocol : leader->protocols()) {
    const auto wanted = votes.find(protocol.name);
    if (wanted != votes.end() && wanted->second == most) return protocol.name;
  }
  // Unreachable: the leader supports every protocol that got a vote.
  return votes.begin()->first;
}

const std::string& Group::metadata_of(const Member& member) const {
  static const std::string kNone;
  if (!protocol.has_value()) return kNone;
  for (const Protocol& known : member.protocols_) {
    if (known.name == *protocol) return known.metadata;
  }
  return kNone;
}

Duration Group::rebalance_timeout() const {
  int32_t longest = 0;
  for (const auto& [id, member] : members_) {
    longest = std::max(longest, member->rebalance_timeout_ms);
  }
  return std::chrono::milliseconds(longest);
}

std::optional<Topics> Group::topics() const {
  if (modern != nullptr) return modern->topics();
  if (!is_consumer_group()) return std::nullopt;
  Topics all;
  if (members_.empty()) return all;
  if (!protocol.has_value()) return std::nullopt;
  for (const auto& [id, member] : members_) {
    const std::optional<Topics> topics = subscribed_topics(metadata_of(*member));
    if (!topics.has_value()) return std::nullopt;
    all.insert(topics->begin(), topics->end());
  }
  return all;
}

bool Group::may_subscribe(const Group& group, const std::optional<Topics>& topics,
                          const std::string& topic) {
  return topics.has_value() ? topics->contains(topic) : group.is_consumer_group();
}

StoredGroup Group::to_store(const std::map<std::string, std::string>* assignments) const {
  StoredGroup stored;
  stored.protocol_type = protocol_type.value_or("");
  stored.generation = generation;
  stored.protocol = protocol;
  if (!leader_.empty()) stored.leader = leader_;
  stored.state_timestamp_ms = state_timestamp_ms;
  stored.members.reserve(members_.size());
  for (const auto& [id, member] : members_) {
    std::string assignment;
    if (assignments == nullptr) {
      assignment = member->assignment;
    } else if (const auto given = assignments->find(member->id); given != assignments->end()) {
      assignment = given->second;
    }
    stored.members.push_back({member->id, member->instance_id, member->client_id,
                              member->client_host, member->rebalance_timeout_ms,
                              member->session_timeout_ms, metadata_of(*member),
                              std::move(assignment)});
  }
  return stored;
}

void Group::load(StoredGroup stored) {
  forget_membership();
  generation = stored.generation;
  if (!stored.protocol_type.empty()) protocol_type = std::move(stored.protocol_type);
  protocol = std::move(stored.protocol);
  state_timestamp_ms = stored.state_timestamp_ms;
  record_appended = true;
  record_committed = true;
  for (StoredMember& from : stored.members) {
    // No coordinator writes empty or duplicate ids. Skip such members: they cannot be told apart.
    const bool twice = find(from.member_id) != nullptr ||
                       (from.instance_id.has_value() && find_static(*from.instance_id) != nullptr);
    if (from.member_id.empty() || twice) continue;
    auto member = std::make_unique<Member>();
    member->id = std::move(from.member_id);
    member->instance_id = std::move(from.instance_id);
    member->client_id = std::move(from.client_id);
    member->client_host = std::move(from.client_host);
    member->session_timeout_ms = from.session_timeout_ms;
    member->rebalance_timeout_ms = from.rebalance_timeout_ms;
    member->assignment = std::move(from.assignment);
    add(std::move(member), {{protocol.value_or(""), std::move(from.subscription)}});
  }
  loaded_without_leader = !members_.empty() && !stored.leader.has_value();
  leader_ = stored.leader.value_or("");
  if (find(leader_) == nullptr) leader_ = members_.empty() ? "" : members_.begin()->first;
  state = members_.empty() ? GroupState::kEmpty : GroupState::kStable;
}

void Group::forget_membership() {
  state = GroupState::kEmpty;
  generation = 0;
  protocol_type.reset();
  protocol.reset();
  state_timestamp_ms = -1;
  record_appended = false;
  record_committed = false;
  loaded_without_leader = false;
  members_ = {};
  support_.clear();
  leader_.clear();
  waiting_for_join_ = 0;
  must_sync_ = 0;
}

void Group::count(const std::vector<Protocol>& protocols, int by) {
  for (const Protocol& protocol : protocols) {
    const auto entry = support_.try_emplace(protocol.name, 0).first;
    entry->second += by;
    if (entry->second == 0) support_.erase(entry);
  }
}

}  // namespace barnabas::group
