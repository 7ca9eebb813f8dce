// group.protocol=classic: JoinGroup, SyncGroup, Heartbeat and LeaveGroup.

#include <deque>

#include "cli/kafka_tools/consumer/classic_messages.h"
#include "cli/kafka_tools/consumer/membership.h"
#include "kafka/messages/heartbeat.h"
#include "kafka/messages/join_group.h"
#include "kafka/messages/leave_group.h"
#include "kafka/messages/sync_group.h"

namespace barnabas::cli::kafka_tools {
namespace {

class ClassicMembership final : public Membership {
 public:
  using Membership::Membership;

 private:
  template <class Request>
  Request member_request() const {
    Request request;
    request.group_id = options.group;
    request.member_id = member_id_;
    request.group_instance_id = options.instance_id;
    return request;
  }

  // OK if there is no error, or if joining again cures it.
  Result<void> handle_error(ErrorCode code) {
    rejoin_ |= code != ErrorCode::kNone;
    if (code == ErrorCode::kRebalanceInProgress) return {};
    if (code == ErrorCode::kUnknownMemberId) {
      member_id_.clear();
    } else if (code != ErrorCode::kIllegalGeneration) {
      return network.group_error(code);
    }
    epoch_ = -1;
    return {};
  }

  Result<void> heartbeat() override {
    auto request = member_request<kafka::HeartbeatRequest>();
    request.generation_id = epoch_;
    TRY_ASSIGN(const auto response, network.ask_coordinator(request, request.kMaxVersion));
    next_heartbeat_ = steady_now() + std::max(options.heartbeat_interval, kConsumerBackoff);
    return handle_error(error_of(response.body));
  }

  Result<void> rebalance() override {
    if (std::exchange(metadata_version_, metadata.version()) != metadata.version()) {
      rejoin_ |= last_.topics != metadata.subscription() || assigned_counts_ != count_partitions();
    }
    const bool cooperative = options.assignors == std::vector<std::string>{"cooperative-sticky"};
    while (rejoin_) {
      if (!cooperative || epoch_ < 0) TRY(revoke(owned()));
      TRY(join());
    }
    return {};
  }

  Result<void> join() {
    auto request = member_request<kafka::JoinGroupRequest>();
    request.session_timeout_ms = static_cast<int32_t>(options.session_timeout.count());
    request.rebalance_timeout_ms = static_cast<int32_t>(options.max_poll_interval.count());
    request.protocol_type = "consumer";
    last_.topics = metadata.subscription();
    std::deque<std::string> encoded;
    for (const std::string& assignor : options.assignors) {
      Subscriber self = last_;
      if (assignor != "sticky") {
        self.owned = owned();
        self.generation = epoch_;
      }
      auto& protocol = request.protocols.emplace_back();
      protocol.name = assignor;
      protocol.metadata = encoded.emplace_back(encode_subscription(assignor, self, options.rack));
    }
    TRY_ASSIGN(const auto response,
               network.ask_coordinator(request, request.kMaxVersion, options.max_poll_interval));
    const ErrorCode code = error_of(response.body);
    if (code != ErrorCode::kNone && code != ErrorCode::kMemberIdRequired) {
      TRY(handle_error(code));
      return network.back_off();
    }
    member_id_ = response.body.member_id;
    return code == ErrorCode::kNone ? sync(response.body) : Result<void>();
  }

  Result<void> sync(const kafka::JoinGroupResponse& joined) {
    auto request = member_request<kafka::SyncGroupRequest>();
    request.generation_id = epoch_ = joined.generation_id;
    request.protocol_type = "consumer";
    request.protocol_name = joined.protocol_name;
    TRY_ASSIGN(const MemberAssignments assignments, run_assignor(joined));
    std::deque<std::string> encoded;
    for (const auto& [member, partitions] : assignments) {
      auto& one = request.assignments.emplace_back();
      one.member_id = member;
      one.assignment = encoded.emplace_back(encode_assignment(partitions));
    }
    TRY_ASSIGN(const auto response, network.ask_coordinator(request, request.kMaxVersion));
    if (error_of(response.body) != ErrorCode::kNone) return handle_error(error_of(response.body));
    next_heartbeat_ = steady_now() + options.heartbeat_interval;
    last_.owned = decode_assignment(response.body.assignment);
    last_.generation = epoch_;
    // A static member may get the assignment of its earlier subscription.
    rejoin_ = std::erase_if(last_.owned,
                            [&](const auto& one) { return !last_.topics.contains(one.topic); }) > 0;
    PartitionSet revoked = owned();
    std::erase_if(revoked, [&](const auto& one) { return last_.owned.contains(one); });
    rejoin_ |= !revoked.empty();  // the next round gives them to their new owners
    TRY(revoke(revoked));
    assign(last_.owned);
    return {};
  }

  // Only the leader's response lists members.
  Result<MemberAssignments> run_assignor(const kafka::JoinGroupResponse& joined) {
    const std::string_view assignor = joined.protocol_name.value_or("");
    std::vector<Subscriber> members;
    group_topics_.clear();
    for (const auto& one : joined.members) {
      TRY_ASSIGN(Subscriber member, decode_subscription(assignor, one.metadata));
      member.id = one.member_id;
      member.instance_id = one.group_instance_id;
      group_topics_.insert(member.topics.begin(), member.topics.end());
      members.push_back(std::move(member));
    }
    TRY(metadata.track(group_topics_));
    assigned_counts_ = count_partitions();
    if (joined.skip_assignment) return MemberAssignments();
    return assign_partitions(assignor, std::move(members), assigned_counts_);
  }

  PartitionCounts count_partitions() const {
    PartitionCounts out;
    for (const auto& [name, topic] : metadata.topics()) {
      if (group_topics_.contains(name)) out[name] = static_cast<int32_t>(topic.leaders.size());
    }
    return out;
  }

  Result<void> leave() override {
    if (options.instance_id.has_value()) return {};
    kafka::LeaveGroupRequest request;
    request.group_id = options.group;
    request.members.emplace_back().member_id = member_id_;
    return without_value(network.ask_coordinator(request, request.kMaxVersion));
  }

  bool rejoin_ = false;
  int64_t metadata_version_ = 0;
  Subscriber last_;  // the topics of the last join, and the last assignment
  // The leader starts a rebalance when the partitions of the group's topics change.
  std::set<std::string> group_topics_;
  PartitionCounts assigned_counts_;
};

}  // namespace

std::unique_ptr<Membership> classic_membership(const MemberContext& context) {
  return std::make_unique<ClassicMembership>(context);
}

}  // namespace barnabas::cli::kafka_tools
