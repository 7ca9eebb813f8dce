#include "cli/kafka_tools/consumer/membership.h"

#include "client/kafka_admin/group_messages.h"
#include "kafka/messages/offset_commit.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr int16_t kCommitWithTopicNames = 9;
constexpr int16_t kCommitWithTopicIds = 10;
constexpr std::chrono::seconds kLeaveTimeout{3};

}  // namespace

Result<void> Membership::heartbeat_if_due() {
  return epoch_ < 0 || steady_now() < next_heartbeat_ ? Result<void>() : heartbeat();
}

Result<void> Membership::maintain() {
  if (steady_now() >= next_commit_) TRY(auto_commit());
  TRY(heartbeat_if_due());
  return rebalance();
}

PartitionSet Membership::owned() const {
  PartitionSet out;
  for (const auto& [partition, position] : positions) out.insert(out.end(), partition);
  return out;
}

// The id of the topic that was read, so that a recreated topic does not get its offsets.
Uuid Membership::topic_id_of(const TopicPartition& partition) const {
  const Uuid fetched = positions.at(partition).topic_id;
  const auto topic = metadata.topics().find(partition.topic);
  return fetched.is_none() && topic != metadata.topics().end() ? topic->second.id : fetched;
}

Result<void> Membership::commit(const FetchPositions& offsets) {
  kafka::OffsetCommitRequest request;
  request.group_id = options.group;
  request.group_instance_id = options.instance_id;
  for (const auto& [partition, position] : offsets) {
    if (!position.known()) continue;
    auto& one = client::element_for(request.topics, partition);
    one.committed_offset = position.offset;
    one.committed_leader_epoch = position.epoch;
    if (Uuid& id = request.topics.back().topic_id; id.is_none()) id = topic_id_of(partition);
  }
  if (request.topics.empty()) return {};
  const auto has_id = [](const auto& topic) { return !topic.topic_id.is_none(); };
  while (epoch_ >= 0) {
    const bool by_id = broker_takes_topic_ids_ && std::ranges::all_of(request.topics, has_id);
    request.member_id = member_id_;
    request.generation_id_or_member_epoch = epoch_;
    TRY_ASSIGN(
        const auto response,
        network.ask_coordinator(request, by_id ? kCommitWithTopicIds : kCommitWithTopicNames));
    if (by_id && std::ranges::none_of(response.body.topics, has_id)) {  // an older broker
      broker_takes_topic_ids_ = false;
      continue;
    }
    const ErrorCode code = ConsumerNetwork::first_error(response.body);
    if (code != ErrorCode::kNone) next_heartbeat_ = {};
    if (code != ErrorCode::kStaleMemberEpoch) return network.group_error(code);
    TRY(heartbeat());
  }
  return tool_error("the consumer is no longer a member of the group");
}

Result<void> Membership::auto_commit() {
  Result<void> outcome = options.auto_commit ? commit(positions) : Result<void>();
  next_commit_ = steady_now() + std::max(options.auto_commit_interval, kConsumerBackoff);
  if (outcome.has_value() || has_wait_ended(outcome)) return outcome;
  network.warn("the offsets were not committed: " + message_of(outcome.error()));
  return {};
}

Result<void> Membership::revoke(const PartitionSet& partitions) {
  if (partitions.empty()) return {};
  TRY(auto_commit());
  for (const TopicPartition& partition : partitions) positions.erase(partition);
  options.on_revoked(partitions);
  return {};
}

void Membership::assign(const PartitionSet& partitions) {
  PartitionSet added;
  for (const TopicPartition& partition : partitions) {
    if (positions.try_emplace(partition).second) added.insert(partition);
  }
  next_commit_ = steady_now() + options.auto_commit_interval;
  options.on_assigned(added);
}

void Membership::close() {
  network.limit_waits(steady_now() + options.close_timeout, /*interruptible=*/false);
  if (!revoke(owned()).has_value()) network.warn("the offsets were not committed in time");
  network.limit_waits(steady_now() + kLeaveTimeout, /*interruptible=*/false);
  if (!member_id_.empty()) std::ignore = leave();  // the session timeout also removes the member
}

}  // namespace barnabas::cli::kafka_tools
