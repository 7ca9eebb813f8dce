// One group of the classic protocol: its members, their protocols and their parked requests.
// Membership decides the consequences of a change (timers, responses, records).
//
// The counts that every join needs (members that support a protocol, members that have joined) are
// kept up to date, so a join does not iterate over the members.
//
// Plain data: no clock, no log.

#pragma once

#include <absl/container/btree_map.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/coordinator/deadlines.h"
#include "broker/group/state/commands.h"
#include "broker/group/state/group_offsets.h"
#include "broker/group/state/group_records.h"
#include "broker/group/state/members.h"
#include "broker/group/state/modern_group.h"
#include "broker/group/state/options.h"
#include "broker/group/state/subscription.h"

namespace barnabas::group {

class Group;
struct Member;

// The payload of a timer.
struct Due {
  enum class Kind : uint8_t { kSession, kPendingJoin, kJoinPhase, kSyncPhase, kRetention };
  Kind kind = Kind::kSession;
  Group* group = nullptr;
  Member* member = nullptr;
  const std::string* pending = nullptr;
};
using Timers = coordinator::Deadlines<Due>;

struct Member : MemberIdentity {
  int32_t session_timeout_ms = 0;
  int32_t rebalance_timeout_ms = 0;
  std::string assignment;
  // The member has not had a JoinGroup response yet, so it cannot send heartbeats.
  bool is_new = false;
  std::optional<Token> sync;  // a parked SyncGroup
  Timers::Handle session = 0;

  const std::vector<Protocol>& protocols() const { return protocols_; }
  bool waits_for_join() const { return join_.has_value(); }
  const std::optional<Token>& join() const { return join_; }
  bool must_sync() const { return must_sync_; }

 private:
  friend class Group;
  std::vector<Protocol> protocols_;
  std::optional<Token> join_;  // a parked JoinGroup
  bool must_sync_ = false;     // has joined this generation, but has not sent SyncGroup yet
};

class Group {
 public:
  explicit Group(std::string id) : id_(std::move(id)) {}
  Group(const Group&) = delete;
  Group& operator=(const Group&) = delete;

  const std::string& id() const { return id_; }
  bool is_in_generation(int32_t claimed) const;

  // ---- State that Membership changes ----
  GroupState state = GroupState::kEmpty;
  int32_t generation = 0;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  int64_t state_timestamp_ms = -1;  // wall time of the stored state change; -1: unknown
  // The first rebalance of an empty group waits for more members to join.
  bool initial_rebalance = false;
  bool member_added = false;  // since the initial delay was last extended
  Duration initial_delay{};
  Duration initial_remaining{};
  std::optional<Timers::Handle> join_phase;
  std::optional<Timers::Handle> sync_phase;
  std::unique_ptr<RebalanceReason> last_rebalance;
  // The group was loaded from a downgrade's record, whose assignment may be incomplete.
  bool loaded_without_leader = false;

  // ---- State in the log (S26) ----
  GroupOffsets offsets;
  // The newest append that changed the group, apart from its offsets. Responses that depend on the
  // group's state wait for it. 0: none.
  AppendId last_state_append = 0;
  AppendId last_append = 0;
  // The assignment of this generation is appended; the group is stable when that is committed.
  std::optional<AppendId> storing;
  bool record_appended = false;   // a record of the group is in the log, committed or not
  bool record_committed = false;  // and it is committed
  // The group is deleted, but its tombstone is not committed. Decisions treat the group as absent.
  bool deleted = false;

  // Set while the group is not classic. It then has no classic members, and `state` is one of its
  // own protocol's.
  std::unique_ptr<ModernGroup> modern;
  GroupType type() const { return modern == nullptr ? GroupType::kClassic : modern->type(); }
  size_t member_count() const { return modern == nullptr ? size() : modern->size(); }
  // An estimate of the memory of its members and offsets (group_sizes.h).
  size_t bytes() const;

  // ---- Members ----
  const Members<Member>& members() const { return members_; }
  size_t size() const { return members_.size(); }
  Member* find(std::string_view member_id) const { return members_.find(member_id); }
  Member* find_static(std::string_view id) const { return members_.find_static(id); }

  Member& add(std::unique_ptr<Member> member, std::vector<Protocol> protocols);
  // The caller must first take the member's parked requests and respond to them.
  std::unique_ptr<Member> remove(const std::string& member_id);
  // Changes the member's id.
  void rename(Member& member, std::string new_id);
  void set_protocols(Member& member, std::vector<Protocol> protocols);

  // Returns the previously parked request, if any. The caller must respond to it.
  std::optional<Token> park_join(Member& member, Token token);
  std::optional<Token> take_join(Member& member);
  size_t waiting_for_join() const { return waiting_for_join_; }
  void set_must_sync(Member& member, bool must);
  bool all_have_synced() const { return must_sync_ == 0; }

  // Member ids that were handed out with MEMBER_ID_REQUIRED and have not been used to join yet.
  std::map<std::string, Timers::Handle> pending;

  bool all_have_joined() const { return waiting_for_join_ == size() && pending.empty(); }

  // ---- Decisions about members ----
  const std::string& leader() const { return leader_; }  // "": none
  bool is_leader(const Member& member) const { return leader_ == member.id; }
  void set_leader(std::string member_id) { leader_ = std::move(member_id); }
  // Keeps the leader if it has joined this rebalance, else elects a member that has. False: none.
  bool elect_joined_leader();
  // True if a member with this protocol type and these protocols is compatible with the group.
  bool supports(const std::string& type, const std::vector<Protocol>& protocols) const;
  // Each member votes for the first of its protocols that all members support. The leader's
  // preference breaks a tie.
  std::string select_protocol() const;
  // "" if the member does not support the group's protocol.
  const std::string& metadata_of(const Member& member) const;
  Duration rebalance_timeout() const;  // the longest of the members'

  // The topics that the members subscribe to under the group's protocol. nullopt: not a consumer
  // group, or a subscription cannot be parsed.
  std::optional<Topics> topics() const;
  // As in Kafka, a consumer group whose topics are unknown is assumed to subscribe to every topic.
  static bool may_subscribe(const Group& group, const std::optional<Topics>& topics,
                            const std::string& topic);

  // When the offset expires if the group does not change, in ms since 1970 (KIP-211). INT64_MAX: a
  // mirror keeps it.
  int64_t expiry_of(const std::string& topic, int32_t partition, const StoredOffset& offset,
                    const Options& options) const;
  // The earliest expiry of any offset; -1: no offset expires unless the group changes.
  int64_t first_expiry(const Options& options) const;

  // ---- The log ----
  StoredGroup to_store(const std::map<std::string, std::string>* assignments) const;
  void load(StoredGroup stored);  // the members have no timers yet
  void forget_membership();

  bool is_consumer_group() const { return protocol_type == kConsumerProtocolType; }

 private:
  void count(const std::vector<Protocol>& protocols, int by);

  const std::string id_;
  Members<Member> members_;
  absl::btree_map<std::string, int32_t> support_;  // protocol -> how many members support it
  std::string leader_;
  size_t waiting_for_join_ = 0;
  size_t must_sync_ = 0;
};

}  // namespace barnabas::group
