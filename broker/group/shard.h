// The coordinator of all groups of one partition of __consumer_offsets, as a pure state machine: no
// thread, lock, clock, log or message of its own. The shell feeds it commands, completions and the
// time, and carries out the effects.
//
//              replay()*, loaded()                        resign()
//   [loading] ---------------------> [active] ---------------------------> [resigned]
//       ^                               |
//       +------- append_failed() -------+      (drops everything and asks for a reload)
//
// One group, in the classic protocol (dead: gone from the shard):
//
//               first join                    all joined, or time is up
//   [empty] ----------------> [preparing] --------------------------------> [completing]
//      ^                       |    ^  ^                                        |
//      +--- no members left ---+    |  +---- join, leave, expiry, no sync ------+
//                                   +------------------------- [stable] <-------+
//                                     join, leave, expiry        leader's assignment is committed
//
// Guarantees (S26, and Kafka's own):
//   - decisions use the working state (committed plus appended), while responses and offset reads
//     use the committed state: a response waits until every append that it depends on is committed;
//   - a failed append or loss of leadership drops the state and fails all open requests;
//   - each token gets exactly one response; a join or sync gets it within the longest session or
//     rebalance timeout of its group, as long as appends complete;
//   - a generation has one leader, and only its members may heartbeat, sync and commit in it;
//   - replay() of the appended records rebuilds the state from the time of the append.
//
// Before loaded(): COORDINATOR_LOAD_IN_PROGRESS. After resign(): NOT_COORDINATOR. Not thread-safe.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "broker/group/state/commands.h"
#include "broker/group/state/effects.h"
#include "broker/group/state/options.h"
#include "broker/group/state/statistics.h"
#include "common/clock.h"
#include "common/random.h"

namespace barnabas::group {

class Coordination;

class Shard {
 public:
  // `random`: for member ids; must outlive the shard.
  Shard(Options options, Random& random);
  ~Shard();
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;

  // ---- Loading (S26) ----
  // Call for every record of the partition in order, compacted or not; a tombstone has no value.
  // Skips record types that this version does not know. DATA_LOSS: the record is damaged.
  absl::Status replay(std::string_view key, std::optional<std::string_view> value);
  // A replay begins: forgets the pending offsets that a failed replay has left.
  void loading();
  absl::Status replay_transactional(ProducerId producer, std::string_view key,
                                    std::optional<std::string_view> value);
  void replay_marker(ProducerId producer, bool commit);
  // The log has been replayed to its end, and the high watermark has passed that end. Sessions of
  // all members begin now.
  void loaded(Now now, Effects& effects);

  // ---- Commands ----
  void handle(Token token, Command command, Now now, Effects& effects);
  // Deletes the committed offsets of deleted partitions. An empty list means the whole topic.
  // Produces no response.
  void partitions_deleted(const TopicPartitions& deleted, Now now, Effects& effects);
  // Does the same for deletions that the shard has missed, by comparing with the catalog.
  void reconcile_topics(Now now, Effects& effects);

  // ---- The log ----
  // This batch and all earlier ones are committed. Ids from before a reload are ignored.
  void committed(AppendId id, Now now, Effects& effects);
  // The append was rejected, or its outcome is unknown. Open requests get NOT_COORDINATOR for
  // NOT_LEADER_OR_FOLLOWER, else COORDINATOR_NOT_AVAILABLE. The client's retry finds the outcome.
  void append_failed(AppendId id, kafka::ErrorCode error, Effects& effects);
  // The newest append, a transactional commit or a marker, is not in the log.
  void append_refused(AppendId id, kafka::ErrorCode error, Effects& effects);
  // Leadership is lost, or the broker stops.
  void resign(Effects& effects);

  // ---- Time ----
  // The time of the next tick(). It may be early, but never late.
  std::optional<Instant> next_deadline() const;
  void tick(Now now, Effects& effects);

  // Updates Options::max_append_bytes after the offsets topic's batch size limit has changed.
  void limit_appends(size_t bytes);

  // ---- Inspection ----
  bool active() const;
  Statistics statistics() const;
  // Every group that ListGroups shows, with the number of its members.
  void each_group(absl::FunctionRef<void(std::string_view group, GroupState state, size_t members)>
                      visit) const;
  // Visits every committed offset, for the lag metrics.
  void each_offset(absl::FunctionRef<void(std::string_view group, std::string_view topic,
                                          int32_t partition, int64_t offset)>
                       visit) const;
  // Estimates of memory (state/group_sizes.h). A group may be visited several times.
  bool has_group(std::string_view group) const;
  size_t growth_by(const CommitOffsetsCommand& command) const;
  void each_size(absl::FunctionRef<void(std::string_view group, size_t bytes)> visit) const;
  // The state that a replay must reproduce, as text: one line per offset and group, in order. A
  // group that is rebalancing shows only its offsets, because its members are not stored yet.
  // For tests: it also checks the invariants that are too expensive for a broker.
  std::string stored_state() const;

 private:
  std::unique_ptr<Coordination> coordination_;
};

}  // namespace barnabas::group
