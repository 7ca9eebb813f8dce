// A member that uses the consumer protocol (KIP-848). Its epoch is `generation_`. It adopts an
// assignment on the tick after it arrives, or a few ticks later if it has to give partitions up.

#include <algorithm>
#include <utility>

#include "tests/simulation/clients/group_member.h"

namespace barnabas::simulation {
namespace {

constexpr Duration kConsumerHeartbeatLimit = std::chrono::seconds(1);
constexpr uint64_t kRevocationTicks = 4;

}  // namespace

kafka::ConsumerGroupHeartbeatRequest GroupMember::consumer_request(int32_t epoch) const {
  kafka::ConsumerGroupHeartbeatRequest request;
  request.group_id = options_.group;
  request.member_id = member_id_;
  request.member_epoch = epoch;
  request.instance_id = instance();
  return request;
}

void GroupMember::consumer_heartbeat() {
  if (heartbeat_under_way_ || coordinator_id_ == kNoBroker || leaving_) return;
  heartbeat_under_way_ = true;
  kafka::ConsumerGroupHeartbeatRequest request = consumer_request(std::max(generation_, 0));
  const bool full = std::exchange(consumer_.send_all, false) || request.member_epoch == 0;
  if (full) {
    request.rebalance_timeout_ms = static_cast<int32_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(options_.rebalance_timeout).count());
    request.subscribed_topic_names.emplace(options_.topics.begin(), options_.topics.end());
  }
  if (std::exchange(consumer_.send_owned, false) || full) {
    request.topic_partitions.emplace();
    for (const auto& [partition, part] : parts_) {
      auto& topic = request.topic_partitions->emplace_back();
      topic.topic_id = consumer_.topic_ids.at(partition.first);
      topic.partitions = {partition.second};
    }
  }
  coordinator_.ask<kafka::ConsumerGroupHeartbeatResponse>(
      coordinator_id_, request, kConsumerHeartbeatLimit,
      [this, life = consumer_.life, sent = options_.true_time(),
       alive = std::weak_ptr<char>(alive_)](
          absl::StatusOr<const kafka::ConsumerGroupHeartbeatResponse*> response) {
        if (alive.expired() || over_) return;
        heartbeat_under_way_ = false;
        if (!response.ok()) {
          // The request may still arrive, after later ones, and disown a partition.
          consumer_.may_lease = false;
          consumer_.lease = {};
          consumer_.send_all = true;
          report_ownership();
          return look_again("heartbeat: no answer");
        }
        if (life == consumer_.life) consumer_heard(**response, sent);
      });
}

void GroupMember::consumer_heard(const kafka::ConsumerGroupHeartbeatResponse& response,
                                 Instant sent) {
  if (response.error_code != 0) consumer_.send_all = true;
  if (!is_sound("heartbeat", response.error_code)) return;
  generation_ = response.member_epoch;
  if (response.assignment.has_value()) {
    auto& assigned = consumer_.assigned.emplace();
    for (const auto& topic : response.assignment->topic_partitions) {
      for (const int32_t index : topic.partitions) assigned.emplace(topic.topic_id, index);
    }
  }
  const bool revoking =
      consumer_.assigned.has_value() && std::ranges::any_of(parts_, [&](const auto& part) {
        const auto& [name, index] = part.first;
        return !consumer_.assigned->contains({consumer_.topic_ids.at(name), index});
      });
  if (revoking) {
    if (state_ == State::kWorking) commit([] {});
  } else if (consumer_.may_lease) {
    // With a margin for the coordinator's clock.
    consumer_.lease = sent + std::min(options_.session_timeout, options_.rebalance_timeout) * 3 / 4;
    report_ownership();
  }
  if (state_ == State::kJoining) ask_where_to_begin();
}

// Not while a heartbeat is under way: the coordinator acts on the partitions that it reports.
void GroupMember::adopt_assignment() {
  if (!consumer_.assigned.has_value() || heartbeat_under_way_) return;
  std::map<Uuid, std::string> names;
  for (const std::string& name : options_.topics) {
    const Client::Topic* const topic = data_.topic(name);
    if (topic == nullptr) return;
    names[topic->id] = name;
    consumer_.topic_ids[name] = topic->id;
  }
  Assignment assigned;
  for (const auto& [id, index] : *consumer_.assigned) assigned.emplace(names.at(id), index);
  const bool revokes =
      std::ranges::any_of(parts_, [&](const auto& part) { return !assigned.contains(part.first); });
  if (revokes && ticks_ % kRevocationTicks != 0) return;
  consumer_.assigned.reset();
  consumer_.send_owned = true;
  std::erase_if(parts_, [&](const auto& part) { return !assigned.contains(part.first); });
  for (const TopicPartition& partition : assigned) {
    parts_[partition];
    checks_.owners.assigned(place(partition), generation_, owner());
  }
  report_ownership();
  ask_where_to_begin();
}

void GroupMember::report_ownership() {
  std::set<GroupPlace> places;
  for (const auto& [partition, part] : parts_) places.insert(place(partition));
  checks_.exclusive.owns(member_id_, std::move(places), consumer_.lease, options_.true_time());
}

}  // namespace barnabas::simulation
