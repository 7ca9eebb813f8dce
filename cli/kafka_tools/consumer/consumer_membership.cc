// group.protocol=consumer (KIP-848): the coordinator assigns, and heartbeats carry everything.

#include "cli/kafka_tools/consumer/membership.h"
#include "common/random.h"
#include "kafka/messages/consumer_group_heartbeat.h"

namespace barnabas::cli::kafka_tools {
namespace {

class ConsumerMembership final : public Membership {
 public:
  using Membership::Membership;

 private:
  using Request = kafka::ConsumerGroupHeartbeatRequest;
  using PartitionsById = std::map<Uuid, std::set<int32_t>>;

  Request request_at(int32_t epoch) const {
    Request request;
    request.group_id = options.group;
    request.member_id = member_id_;
    request.member_epoch = epoch;
    request.instance_id = options.instance_id;
    return request;
  }

  // Always sends all fields, so the response has the assignment even if an earlier one was lost.
  Result<void> heartbeat() override {
    Request request = request_at(std::max(epoch_, 0));
    request.rack_id = options.rack;
    request.rebalance_timeout_ms = static_cast<int32_t>(options.max_poll_interval.count());
    request.server_assignor = options.remote_assignor;
    request.subscribed_topic_names.emplace(metadata.subscription().begin(),
                                           metadata.subscription().end());
    request.topic_partitions.emplace();
    for (const auto& [id, indexes] : current_.value_or(PartitionsById())) {
      auto& topic = request.topic_partitions->emplace_back();
      topic.topic_id = id;
      topic.partitions.assign(indexes.begin(), indexes.end());
    }
    TRY_ASSIGN(const auto response, network.ask_coordinator(request, Request::kMaxVersion));
    const auto& body = response.body;
    if (epoch_ >= 0 && (error_of(body) == ErrorCode::kUnknownMemberId ||
                        error_of(body) == ErrorCode::kFencedMemberEpoch ||
                        error_of(body) == ErrorCode::kGroupIdNotFound)) {
      epoch_ = -1;
      return {};
    }
    TRY(network.group_error(error_of(body), body.error_message));
    epoch_ = body.member_epoch;
    next_heartbeat_ = steady_now() + ConsumerOptions::Time(body.heartbeat_interval_ms);
    if (!body.assignment.has_value()) return {};
    target_.clear();
    for (const auto& topic : body.assignment->topic_partitions) {
      target_[topic.topic_id].insert(topic.partitions.begin(), topic.partitions.end());
    }
    reconciled_ = current_ == target_;
    return {};
  }

  Result<void> rebalance() override {
    if (epoch_ < 0) {
      TRY(revoke(owned()));
      current_.reset();
      if (metadata.subscription().empty()) return {};
      if (member_id_.empty()) member_id_ = Uuid::make(*system_random()).text();
      TRY(heartbeat());
    }
    return reconciled_ ? Result<void>() : reconcile();
  }

  // Takes the part of the target whose topics the metadata has.
  Result<void> reconcile() {
    PartitionsById resolved;
    PartitionSet wanted;
    PartitionSet revoked = owned();
    for (const auto& [name, topic] : metadata.topics()) {
      const auto found = target_.find(topic.id);
      if (found == target_.end()) continue;
      resolved.insert(*found);
      for (const int32_t index : found->second) {
        wanted.insert({name, index});
        revoked.erase({name, index});
      }
    }
    reconciled_ = resolved == target_;
    if (!reconciled_) metadata.refresh_soon();
    if (resolved == current_) return {};
    TRY(revoke(revoked));
    assign(wanted);
    current_ = std::move(resolved);
    next_heartbeat_ = {};  // acknowledges the assignment
    return {};
  }

  Result<void> leave() override {
    constexpr int32_t kLeave = -1;
    constexpr int32_t kLeaveAndReturn = -2;
    const Request request = request_at(options.instance_id.has_value() ? kLeaveAndReturn : kLeave);
    return without_value(network.ask_coordinator(request, Request::kMaxVersion));
  }

  PartitionsById target_;
  std::optional<PartitionsById> current_;
  bool reconciled_ = true;
};

}  // namespace

std::unique_ptr<Membership> consumer_membership(const MemberContext& context) {
  return std::make_unique<ConsumerMembership>(context);
}

}  // namespace barnabas::cli::kafka_tools
