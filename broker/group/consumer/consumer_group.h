// One group of the consumer protocol: its members, their assignments and who owns each partition.
// Plain data: no clock and no log. It tracks its changes, and ConsumerProtocol appends them.
//
// Invariant: a partition is in `assigned` or `revoking` of at most one member, its owner.

#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/assignment/partition_set.h"
#include "broker/group/assignment/subscriptions.h"
#include "broker/group/consumer/regex.h"
#include "broker/group/state/group.h"
#include "broker/group/state/modern_group.h"
#include "broker/group/state/modern_member.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::group {

// Numbered as in the log.
enum class ConsumerState : int8_t {
  kStable = 0,
  kUnrevoked = 1,   // the member must give up `revoking` before it moves to a newer epoch
  kUnreleased = 2,  // another member still owns a part of this member's target
};

// The extra state of a member that uses JoinGroup and SyncGroup.
struct ClassicDetails {
  int32_t session_timeout_ms = 0;
  std::vector<Protocol> protocols;  // never empty
  friend bool operator==(const ClassicDetails&, const ClassicDetails&) = default;
};

// Only ConsumerGroup changes the fields, except the rack, client id and host, assignor and
// rebalance timeout. Call ConsumerGroup::touch(kMetadata) after changing one of those.
struct Consumer : ModernMember {
  // The member's three records in the log.
  enum Record : uint8_t { kMetadata = 1, kTarget = 2, kCurrent = 4 };

  Consumer() { previous_epoch = -1; }

  std::unique_ptr<ClassicDetails> classic;
  std::optional<std::string> assignor;
  int32_t rebalance_timeout_ms = -1;
  ConsumerState state = ConsumerState::kStable;
  bool reconciled = false;  // stable in the group's assignment epoch
  uint8_t changed = 0;      // a set of Records
  PartitionSet revoking;
};

class ConsumerGroup final : public ModernGroup {
 public:
  // The records that differ from the log.
  struct Changes {
    bool group = false;
    bool assignment = false;
    std::vector<std::string> removed;  // member ids
    std::vector<Consumer*> members;    // see Consumer::changed
    std::vector<std::string> regexes;  // written, or deleted if the group no longer has them

    bool empty() const {
      return !group && !assignment && removed.empty() && members.empty() && regexes.empty();
    }
  };

  explicit ConsumerGroup(Group& group) : base(group) {}
  // Null unless `group` uses the consumer protocol.
  static ConsumerGroup* of(const Group* group) {
    if (group == nullptr || group->type() != GroupType::kConsumer) return nullptr;
    return static_cast<ConsumerGroup*>(group->modern.get());
  }
  GroupType type() const override { return GroupType::kConsumer; }
  size_t bytes() const override;

  Group& base;  // the id, the offsets and the externally visible state

  // ---- Stored ----
  // Both start at 1, because a member's epoch 0 means that it is joining.
  int32_t epoch = 1;
  int32_t assignment_epoch = 1;
  int64_t assignment_ms = 0;  // wall time of the target assignment, or of the last member's leave
  int64_t metadata_hash = 0;  // of the topics that the target assignment covers
  std::map<std::string, ResolvedRegex> regexes;  // the patterns that members subscribe to

  // ---- Not stored ----
  Changes changes;
  metadata::ConsumerGroupSettings settings;
  uint64_t catalog_version = 0;  // of `settings`
  bool topics_checked = false;   // against metadata_hash, since the catalog last changed
  Instant next_assignment{};
  bool rebalancing = false;
  bool too_large = false;  // the target assignment would not fit into the log

  // ---- Members ----
  const Members<Consumer>& members() const { return members_; }
  size_t size() const override { return members_.size(); }
  size_t classic_members() const { return classic_members_; }
  // True if every classic member supports this protocol.
  bool classic_members_support(const std::string& protocol) const;
  Consumer* find(std::string_view member_id) const { return members_.find(member_id); }
  Consumer* find_static(std::string_view id) const { return members_.find_static(id); }
  // Neither id may be in use.
  Consumer& add(std::string member_id, std::optional<std::string> instance_id);
  void remove(Consumer& member);
  // A static member continues under an unused id.
  void rename(Consumer& member, std::string member_id);
  void set_classic(Consumer& member, std::optional<ClassicDetails> details);
  void touch(Consumer& member, uint8_t records);
  void clear_changes();

  // ---- Subscriptions ----
  // True if the member's subscription has changed. The new regex must be in `regexes`.
  bool subscribe(Consumer& member, Subscription subscription);
  bool subscribes(const Consumer& member, const std::string& topic) const;
  // The names and the regex's matches, sorted.
  std::vector<std::string> topics_of(const Subscription& subscription) const;
  Topics topics() const override;
  // The assignor that most members ask for, else the default.
  std::string assignor() const;

  // ---- Assignments ----
  void set_target(Consumer& member, PartitionSet target);
  // Marks the targets as computed for the current group epoch.
  void complete_assignment(int64_t wall_ms);
  // Moves the member as far toward its target as is safe. `owned`: the partitions that it reports,
  // or null. `force`: its target may have changed within the epoch. True if `assigned` changed.
  bool reconcile(Consumer& member, const PartitionSet* owned, bool force);
  // Sets the member's epoch to `claimed`, which must pass may_have_epoch().
  void confirm_epoch(Consumer& member, int32_t claimed);
  // True if no other member owns a partition of the member's target.
  bool target_is_free(const Consumer& member) const;
  // A static member has stopped. It keeps `assigned` until its instance rejoins through resume().
  void suspend(Consumer& member);
  void resume(Consumer& member);
  GroupState state() const;
  // Visits every partition, so only for tests.
  void check_invariants() const;

  // For loading and migration. Does nothing if the partition has an owner.
  void restore_partition(Consumer& member, const PartitionId& id, int32_t since, bool revoking);
  // Call once, after the member's last restore_partition().
  void restore_progress(Consumer& member, int32_t member_epoch, int32_t previous_epoch,
                        ConsumerState member_state);
  // The member epoch at which its owner got the partition.
  int32_t owned_since(const PartitionId& id) const { return owners_.at(id).since; }

  // ---- Offsets ----
  kafka::ErrorCode check_commit(const CommitOffsetsCommand& command,
                                const Catalog& catalog) const override;
  kafka::ErrorCode check_fetch(const FetchOffsetsCommand& command) const override;
  std::vector<LogRecord> tombstones() const override;

 private:
  struct Owner {
    const Consumer* member = nullptr;
    int32_t since = 0;
  };

  void release(const Consumer& member, const PartitionSet& partitions);
  bool revoke_surplus(Consumer& member, const PartitionSet* owned);
  bool take_free_partitions(Consumer& member);
  void set_progress(Consumer& member, int32_t member_epoch, ConsumerState member_state);
  void update_reconciled(Consumer& member);
  void release_subscription(const Subscription* subscription);

  Members<Consumer> members_;
  Subscriptions subscriptions_;
  absl::flat_hash_map<PartitionId, Owner> owners_;
  size_t classic_members_ = 0;
  size_t reconciled_members_ = 0;
};

}  // namespace barnabas::group
