// The member of a modern group: Kafka's term for a group whose members have epochs, send only
// heartbeats, and get their assignment from the coordinator. All kinds but classic are modern.

#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/coordinator/deadlines.h"
#include "broker/group/state/group_sizes.h"
#include "broker/group/state/members.h"

namespace barnabas::group {

struct ModernMember : MemberIdentity {
  std::optional<std::string> rack;
  const Subscription* subscription = nullptr;  // null only during a replay

  int32_t epoch = kJoinEpoch;
  int32_t previous_epoch = kJoinEpoch;  // the member may have missed the response with `epoch`
  // Not stored. If a kind does not write every change of `epoch`, the member's real epoch may be as
  // high as this after a load, until its next heartbeat.
  int32_t max_epoch = 0;
  PartitionSet assigned;  // as of `epoch`
  PartitionSet target;    // as of the group's last assignment

  uint32_t session_timer = 0;  // handles of MemberTimers
  uint32_t rebalance_timer = 0;

  // A heartbeat with any other epoch is fenced, unless its kind accepts `previous_epoch`.
  bool may_have_epoch(int32_t claimed) const {
    return claimed == epoch || (claimed > epoch && claimed <= max_epoch);
  }
  DescribedConsumer describe() const {
    return {id,
            instance_id,
            rack,
            epoch,
            client_id,
            client_host,
            subscription->topics,
            subscription->regex,
            assigned,
            target};
  }
  size_t bytes() const {
    return kMemberBytes + id.size() + client_id.size() + text_bytes(rack) +
           text_bytes(instance_id) + target.size() * kAssignedPartitionBytes;
  }
};

// The session and rebalance timeouts of one kind's members.
template <class GroupOfKind, class MemberType>
class MemberTimers {
 public:
  struct Timeout {
    GroupOfKind* group = nullptr;
    MemberType* member = nullptr;
    bool is_session = false;
  };

  // Neither timer runs yet. Call remove() before the member or the group is destroyed.
  void add(GroupOfKind& group, MemberType& member) {
    member.session_timer = deadlines_.add({&group, &member, true});
    member.rebalance_timer = deadlines_.add({&group, &member, false});
  }
  void remove(const MemberType& member) {
    deadlines_.remove(member.session_timer);
    deadlines_.remove(member.rebalance_timer);
  }

  void keep_alive(const MemberType& member, Instant until) {
    deadlines_.set(member.session_timer, until);
  }
  void start_rebalance(const MemberType& member, Now now) {
    deadlines_.set(member.rebalance_timer,
                   now.steady + std::chrono::milliseconds(member.rebalance_timeout_ms));
  }
  void end_rebalance(const MemberType& member) { deadlines_.cancel(member.rebalance_timer); }
  bool in_rebalance(const MemberType& member) const {
    return deadlines_.is_set(member.rebalance_timer);
  }

  std::optional<Instant> earliest() const { return deadlines_.earliest(); }
  std::optional<Timeout> take_due(Instant now) { return deadlines_.take_due(now); }
  void clear() { deadlines_.clear(); }

 private:
  coordinator::Deadlines<Timeout> deadlines_;
};

}  // namespace barnabas::group
