// A static member (one with an instance id) that rejoins under a new member id.
//
// If the group is stable and nothing changes for the other members, the member keeps its assignment
// without a rebalance. Its old id is fenced from then on. The new id is stored before the response,
// so that the next coordinator knows it too.

#include <absl/strings/str_cat.h>

#include <utility>

#include "broker/group/classic/membership.h"
#include "broker/group/state/refusals.h"
#include "common/probe.h"

namespace barnabas::group {

using kafka::ErrorCode;

void Membership::replace_static(Group& group, Member& member, Token token, JoinCommand command,
                                Now now, Effects& effects) {
  const Before before{member.id, group.leader(), subscribed_topics(group.metadata_of(member))};
  const std::optional<Token> parked_join = group.take_join(member);
  const std::optional<Token> parked_sync = std::exchange(member.sync, std::nullopt);
  group.rename(member, std::move(command.member_id));
  member.client_id = std::move(command.client_id);
  member.client_host = std::move(command.client_host);
  member.session_timeout_ms = command.session_timeout_ms;
  member.rebalance_timeout_ms = command.rebalance_timeout_ms;
  group.set_protocols(member, std::move(command.protocols));
  // The instance has had a member id before, so it is not a new member.
  member.is_new = false;
  table_.keep_alive(member, now);
  group.park_join(member, token);
  come_back(group, member, token, before, command.can_skip_assignment, now, effects);
  // Fence the old requests last, so that their responses wait for any append of the new id.
  if (parked_join.has_value()) {
    refuse_join(&group, *parked_join, ErrorCode::kFencedInstanceId, before.member_id, effects);
  }
  if (parked_sync.has_value()) {
    table_.reply(&group, *parked_sync, refusal(SyncCommand(), ErrorCode::kFencedInstanceId),
                 effects);
  }
}

void Membership::come_back(Group& group, Member& member, Token token, const Before& before,
                           bool can_skip_assignment, Now now, Effects& effects) {
  std::string text = absl::StrCat("static member ", *member.instance_id, " rejoined as ", member.id,
                                  " instead of ", before.member_id);
  if (group.state != GroupState::kStable) {
    return rebalance_or_complete(group, RebalanceKind::kStaticReplaced, std::move(text), now,
                                 effects);
  }
  // Compare only the topics. The rest of the metadata, such as the previously owned partitions,
  // differs on every restart and does not affect the other members.
  const bool same_topics =
      !group.is_consumer_group() || subscribed_topics(group.metadata_of(member)) == before.topics;
  if (!same_topics) {
    return prepare(group, RebalanceKind::kSubscriptionChanged, text + ", with another subscription",
                   now, effects);
  }
  const bool same_protocol = group.select_protocol() == group.protocol;
  if (same_protocol &&
      take_over(group, member, token, can_skip_assignment, before.leader, now, effects)) {
    return;
  }
  prepare(group, RebalanceKind::kStaticReplaced, std::move(text), now, effects);
}

// False if the group's record is too large to store.
bool Membership::take_over(Group& group, Member& member, Token token, bool can_skip_assignment,
                           const std::string& leader_before, Now now, Effects& effects) {
  reached("group: a static member took over from itself");
  LogRecord record = group_record(group.id(), group.to_store(nullptr));
  if (size_in_batch(record) > table_.options.max_append_bytes) return false;
  JoinAnswer answer = joined(group, member);
  if (can_skip_assignment) {
    answer.skip_assignment = group.is_leader(member);
  } else {
    // Before v9, the only way to make the member skip the assignment is to name the old leader id.
    answer.leader = leader_before;
    answer.members.clear();
  }
  group.last_append = group.last_state_append = table_.uncommitted.append(
      {std::move(record)}, now.wall,
      [this, &group, token, answer = std::move(answer)](Now at, Effects& out) mutable {
        group.record_committed = true;
        // If a rebalance has begun meanwhile, that rebalance responds to the join.
        Member* waiting = group.find(answer.member_id);
        if (group.state != GroupState::kStable || group.generation != answer.generation ||
            waiting == nullptr || waiting->join() != token) {
          return;
        }
        group.take_join(*waiting);
        table_.keep_alive(*waiting, at);
        table_.reply(&group, token, std::move(answer), out);
      },
      effects);
  return true;
}

}  // namespace barnabas::group
