#include "broker/group/testing/simulated_consumer.h"

#include <algorithm>
#include <map>
#include <utility>

#include "broker/group/consumer/embedded_protocol.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;

constexpr int32_t kConsumerTimeoutMs = SimulatedConsumer::kTimeout.count() * 1000;

bool is_failover(ErrorCode error) {
  return error == ErrorCode::kNotCoordinator || error == ErrorCode::kCoordinatorNotAvailable;
}

bool is_subset(const PartitionSet& part, const PartitionSet& whole) {
  return std::includes(whole.begin(), whole.end(), part.begin(), part.end());
}

}  // namespace

SimulatedConsumer::SimulatedConsumer(ConsumerWorld& world, Kind kind, std::string name,
                                     std::optional<std::string> instance,
                                     std::vector<std::string> topics)
    : world_(world),
      kind_(kind),
      instance_(std::move(instance)),
      topics_(std::move(topics)),
      member_id_(kind == Kind::kConsumer ? std::move(name) : ""),
      // Its predecessor may have revoked a partition, which needs another rebalance.
      must_rejoin_(instance_.has_value()) {}

void SimulatedConsumer::step() {
  if (!open_.has_value()) {
    if (owned_ != assigned_) return adopt_assignment();
    sent_at_ = world_.now().steady;
    return kind_ == Kind::kConsumer ? send_consumer_heartbeat() : send_classic();
  }
  if (!world_.answered(*open_)) return;
  const Result& result = world_.answers().at(*open_);
  open_.reset();
  if (const auto* heartbeat = std::get_if<ConsumerHeartbeatAnswer>(&result)) {
    handle(*heartbeat);
  } else if (const auto* joined = std::get_if<JoinAnswer>(&result)) {
    handle(*joined);
  } else if (const auto* synced = std::get_if<SyncAnswer>(&result)) {
    handle(*synced);
  } else if (const ErrorCode error = std::get<HeartbeatAnswer>(result).error;
             error != ErrorCode::kNone) {
    if (!is_failover(error)) handle_classic_error(error);
  } else if (is_subset(owned_, assigned_)) {
    lease_ = sent_at_ + kTimeout;
  }
}

void SimulatedConsumer::adopt_assignment() {
  if (!is_subset(owned_, assigned_)) must_rejoin_ = true;
  owned_ = assigned_;
  send_owned_ = true;
}

void SimulatedConsumer::lose_response() {
  if (!std::exchange(open_, std::nullopt).has_value()) return;
  send_all_ = true;
  if (next_ == Next::kSync) next_ = Next::kJoin;
}

void SimulatedConsumer::subscribe(std::vector<std::string> topics) {
  topics_ = std::move(topics);
  send_all_ = must_rejoin_ = true;
}

void SimulatedConsumer::leave() {
  if (kind_ == Kind::kConsumer) {
    ConsumerHeartbeatCommand command =
        ConsumerWorld::staying(member_id_, instance_.has_value() ? kStaticLeaveEpoch : kLeaveEpoch);
    command.instance_id = instance_;
    world_.send(std::move(command));
  } else if (!instance_.has_value() && !member_id_.empty()) {
    world_.leave({"g", {{member_id_, std::nullopt, ""}}});
  }
}

// ---- The consumer protocol ----

void SimulatedConsumer::send_consumer_heartbeat() {
  ConsumerHeartbeatCommand command = ConsumerWorld::staying(member_id_, epoch_);
  command.instance_id = instance_;
  if (std::exchange(send_owned_, false)) command.owned = owned_;
  if (std::exchange(send_all_, false) || epoch_ == kJoinEpoch) {
    command.owned = owned_;
    command.rebalance_timeout_ms = kConsumerTimeoutMs;
    // The first topic by name, and the others by a pattern.
    command.topics = {topics_.front()};
    command.regex = "";
    for (size_t i = 1; i < topics_.size(); ++i) *command.regex += (i > 1 ? "|" : "") + topics_[i];
  }
  open_ = world_.send(std::move(command));
}

void SimulatedConsumer::handle(const ConsumerHeartbeatAnswer& answer) {
  switch (answer.error) {
    case ErrorCode::kNone:
      epoch_ = answer.member_epoch;
      if (answer.assignment.has_value()) assigned_ = *answer.assignment;
      if (is_subset(owned_, assigned_)) lease_ = sent_at_ + kTimeout;
      return;
    case ErrorCode::kUnknownMemberId:
    case ErrorCode::kFencedMemberEpoch:
      epoch_ = kJoinEpoch;
      owned_ = assigned_ = {};
      return;
    default:
      send_all_ = true;
      if (is_failover(answer.error) || answer.error == ErrorCode::kUnreleasedInstanceId) return;
      trouble_ = std::string(kafka::error_name(answer.error)) + ": " + answer.message;
  }
}

// ---- The classic protocol ----

void SimulatedConsumer::send_classic() {
  if (next_ == Next::kHeartbeat) {
    const bool topics_changed =
        assigned_for_.has_value() && assigned_for_ != world_.catalog.version();
    if (std::exchange(must_rejoin_, false) || topics_changed) next_ = Next::kJoin;
  }
  if (next_ == Next::kHeartbeat) {
    open_ = world_.heartbeat({"g", epoch_, member_id_, instance_});
  } else if (next_ == Next::kSync) {
    open_ = world_.sync({"g", epoch_, member_id_, instance_, {}, {}, assignments_});
  } else {
    if (kind_ == Kind::kEager) owned_ = assigned_ = {};
    JoinCommand command = GroupWorld::consumer("classic");
    command.member_id = member_id_;
    command.instance_id = instance_;
    command.session_timeout_ms = command.rebalance_timeout_ms = kConsumerTimeoutMs;
    command.can_skip_assignment = true;
    command.protocols = {{"simulated", world_.embedded_subscription(topics_, owned_)}};
    open_ = world_.join(std::move(command));
  }
}

void SimulatedConsumer::handle_classic_error(ErrorCode error) {
  next_ = Next::kJoin;
  if (error == ErrorCode::kRebalanceInProgress || is_failover(error)) return;
  owned_ = assigned_ = {};
  // After a failover its instance id may belong to its predecessor again.
  if (error == ErrorCode::kUnknownMemberId || error == ErrorCode::kFencedInstanceId) {
    member_id_.clear();
    must_rejoin_ = instance_.has_value();
  } else if (error != ErrorCode::kIllegalGeneration) {
    trouble_ = kafka::error_name(error);
  }
}

void SimulatedConsumer::handle(const JoinAnswer& answer) {
  if (answer.error == ErrorCode::kMemberIdRequired) {
    member_id_ = answer.member_id;
    return;
  }
  if (answer.error != ErrorCode::kNone) return handle_classic_error(answer.error);
  member_id_ = answer.member_id;
  epoch_ = answer.generation;
  next_ = Next::kSync;
  assignments_.clear();
  assigned_for_.reset();
  if (answer.leader == member_id_) assign(answer.members);
}

// Round robin. A partition that another member still owns is withheld until the next rebalance.
void SimulatedConsumer::assign(const std::vector<JoinedMember>& members) {
  const Catalog& catalog = world_.catalog;
  assigned_for_ = catalog.version();
  std::map<std::string, std::vector<size_t>> subscribers;
  std::multimap<PartitionId, size_t> owners;
  for (size_t member = 0; member < members.size(); ++member) {
    const EmbeddedSubscription subscription =
        parse_embedded_subscription(members[member].metadata, catalog)
            .value_or(EmbeddedSubscription());
    for (const std::string& topic : subscription.topics) subscribers[topic].push_back(member);
    for (const PartitionId& id : subscription.owned) owners.emplace(id, member);
  }
  std::vector<PartitionSet> sets(members.size());
  for (const auto& [name, candidates] : subscribers) {
    const TopicInfo topic = catalog.topic_by_name(name).value_or(TopicInfo());
    for (int32_t index = 0; index < topic.partitions; ++index) {
      const size_t member = candidates[static_cast<size_t>(index) % candidates.size()];
      const auto [first, last] = owners.equal_range({topic.id, index});
      if (std::all_of(first, last, [&](const auto& owner) { return owner.second == member; })) {
        sets[member].push_back({topic.id, index});
      }
    }
  }
  for (size_t member = 0; member < members.size(); ++member) {
    normalize(sets[member]);
    assignments_.push_back(
        {members[member].member_id, encode_embedded_assignment(sets[member], "", catalog)});
  }
}

void SimulatedConsumer::handle(const SyncAnswer& answer) {
  if (answer.error != ErrorCode::kNone) return handle_classic_error(answer.error);
  assigned_ = parse_embedded_assignment(answer.assignment, world_.catalog)
                  .value_or(EmbeddedAssignment())
                  .partitions;
  next_ = Next::kHeartbeat;
  if (is_subset(owned_, assigned_)) lease_ = sent_at_ + kTimeout;
}

}  // namespace barnabas::group
