// Members, subscriptions and the checks of offset requests. Assignments are in reconciliation.cc.

#include "broker/group/consumer/consumer_group.h"

#include <glog/logging.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/probe.h"

namespace barnabas::group {

using kafka::ErrorCode;

size_t ConsumerGroup::bytes() const {
  size_t sum = subscription_bytes(subscriptions_);
  for (const auto& [regex, resolved] : regexes) sum += name_bytes(resolved.topics);
  for (const auto& [id, member] : members_) {
    sum += member->bytes();
    if (member->classic != nullptr) sum += protocol_bytes(member->classic->protocols);
  }
  return sum;
}

bool ConsumerGroup::classic_members_support(const std::string& protocol) const {
  return classic_members_ == 0 || std::all_of(members_.begin(), members_.end(), [&](auto& entry) {
           const ClassicDetails* classic = entry.second->classic.get();
           return classic == nullptr ||
                  std::ranges::find(classic->protocols, protocol, &Protocol::name) !=
                      classic->protocols.end();
         });
}

Consumer& ConsumerGroup::add(std::string member_id, std::optional<std::string> instance_id) {
  CHECK(find(member_id) == nullptr) << "a member id is in use";
  auto owned = std::make_unique<Consumer>();
  owned->id = std::move(member_id);
  owned->instance_id = std::move(instance_id);
  owned->subscription = subscriptions_.acquire({});
  Consumer& member = members_.add(std::move(owned));
  touch(member, Consumer::kMetadata);
  return member;
}

void ConsumerGroup::remove(Consumer& member) {
  INJECTED_BUG("group: keeps the partitions of a removed consumer", member.assigned.clear());
  release(member, member.assigned);
  release(member, member.revoking);
  release_subscription(member.subscription);
  if (member.classic != nullptr) --classic_members_;
  if (member.reconciled) --reconciled_members_;
  std::erase(changes.members, &member);
  changes.removed.push_back(member.id);
  members_.take(member.id);
  if (!members_.empty()) return;
  CHECK(classic_members_ == 0 && reconciled_members_ == 0 && subscriptions_.all().empty())
      << "an empty consumer group still counts members";
  owners_.rehash(0);  // an empty group may stay for days
}

void ConsumerGroup::rename(Consumer& member, std::string member_id) {
  CHECK(find(member_id) == nullptr) << "a member id is in use";
  changes.removed.push_back(member.id);
  members_.rename(member, std::move(member_id));
  touch(member, Consumer::kMetadata | Consumer::kTarget | Consumer::kCurrent);
}

void ConsumerGroup::set_classic(Consumer& member, std::optional<ClassicDetails> details) {
  if (member.classic == nullptr ? !details.has_value() : details == *member.classic) return;
  if (member.classic != nullptr) --classic_members_;
  member.classic = nullptr;
  if (details.has_value()) {
    CHECK(!details->protocols.empty()) << "a classic member needs a protocol";
    member.classic = std::make_unique<ClassicDetails>(*std::move(details));
    ++classic_members_;
  }
  touch(member, Consumer::kMetadata | Consumer::kCurrent);
}

void ConsumerGroup::touch(Consumer& member, uint8_t records) {
  if (member.changed == 0) changes.members.push_back(&member);
  member.changed |= records;
}

void ConsumerGroup::clear_changes() {
  for (Consumer* member : changes.members) member->changed = 0;
  changes = {};
}

bool ConsumerGroup::subscribe(Consumer& member, Subscription subscription) {
  const Subscription* before =
      std::exchange(member.subscription, subscriptions_.acquire(std::move(subscription)));
  const bool changed = before != member.subscription;
  release_subscription(before);
  if (changed) touch(member, Consumer::kMetadata);
  return changed;
}

void ConsumerGroup::release_subscription(const Subscription* subscription) {
  const std::string regex = subscription->regex;
  subscriptions_.release(subscription);
  if (regex.empty()) return;
  for (const auto& [other, members] : subscriptions_.all()) {
    if (other.regex == regex) return;
  }
  regexes.erase(regex);
  changes.regexes.push_back(regex);
}

bool ConsumerGroup::subscribes(const Consumer& member, const std::string& topic) const {
  const Subscription& subscription = *member.subscription;
  return std::ranges::binary_search(subscription.topics, topic) ||
         (!subscription.regex.empty() &&
          std::ranges::binary_search(regexes.at(subscription.regex).topics, topic));
}

std::vector<std::string> ConsumerGroup::topics_of(const Subscription& subscription) const {
  if (subscription.regex.empty()) return subscription.topics;
  std::vector<std::string> names;
  std::ranges::set_union(subscription.topics, regexes.at(subscription.regex).topics,
                         std::back_inserter(names));
  return names;
}

Topics ConsumerGroup::topics() const {
  Topics names;
  for (const auto& [subscription, members] : subscriptions_.all()) {
    names.insert(subscription.topics.begin(), subscription.topics.end());
  }
  for (const auto& [pattern, regex] : regexes) {
    names.insert(regex.topics.begin(), regex.topics.end());
  }
  return names;
}

std::string ConsumerGroup::assignor() const {
  const std::string* best = &settings.assignors.front();
  std::ptrdiff_t most = 0;
  for (const std::string& name : settings.assignors) {
    const std::ptrdiff_t votes = std::count_if(members_.begin(), members_.end(), [&](auto& entry) {
      return entry.second->assignor == name;
    });
    if (votes <= most) continue;
    most = votes;
    best = &name;
  }
  return *best;
}

// A commit with an older epoch is safe for the partitions that the member has owned ever since
// (KIP-1251). Without this, a commit that races with a heartbeat would fail.
ErrorCode ConsumerGroup::check_commit(const CommitOffsetsCommand& command,
                                      const Catalog& catalog) const {
  const Consumer* member = find(command.member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  const bool expects_generation =
      member->classic != nullptr || (command.transaction.has_value() && !command.is_v9_or_later);
  if (!expects_generation && !command.is_v9_or_later) {
    return ErrorCode::kUnsupportedVersion;
  }
  const ErrorCode stale =
      expects_generation ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
  if (member->epoch == kStaticLeaveEpoch) return stale;
  if (member->may_have_epoch(command.generation)) return ErrorCode::kNone;
  INJECTED_BUG("group: skips the member epoch check", return ErrorCode::kNone);
  if (command.generation > member->epoch) return stale;
  for (const TopicOffsetsToCommit& offsets : command.topics) {
    const std::optional<TopicInfo> topic = catalog.topic_by_name(offsets.topic);
    if (!topic.has_value()) return stale;
    for (const OffsetToCommit& offset : offsets.partitions) {
      const auto owner = owners_.find({topic->id, offset.partition});
      if (owner == owners_.end() || owner->second.member != member ||
          owner->second.since > command.generation) {
        return stale;
      }
    }
  }
  return ErrorCode::kNone;
}

ErrorCode ConsumerGroup::check_fetch(const FetchOffsetsCommand& command) const {
  if (command.member_id.empty() && command.member_epoch < 0) return ErrorCode::kNone;
  const Consumer* member = find(command.member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  if (member->may_have_epoch(command.member_epoch)) return ErrorCode::kNone;
  return member->classic != nullptr ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
}

}  // namespace barnabas::group
