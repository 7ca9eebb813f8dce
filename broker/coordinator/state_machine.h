// The interface between a coordinator and the runtime (runtime.h). One state machine holds the
// state of one partition of an internal topic, for one leader epoch. It has no thread, clock or
// log: the runtime calls it on one loop and carries out the effects. shard_runner_test.cc has a
// small example.
//
//              replay()*, loaded()               resign()
//   [loading] ---------------------> [active] -------------> [resigned]
//       ^                               |
//       +------- append_failed() -------+
//
// The state machine must respond to each token exactly once, and only after every append that the
// response depends on is committed. Uncommitted (uncommitted.h) does that bookkeeping.
//
// Besides the virtual functions, a state machine M declares:
//
//   using Options = ...;
//   static constexpr Names kNames = ...;
//   M(const Options& options, Random& random);  // `random` outlives M
//   static std::string_view key_of(const Command& command);  // selects the partition
//   static Result refused(const Command& command, kafka::ErrorCode error);

#pragma once

#include <absl/status/status.h>

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/coordinator/effects.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/uuid.h"
#include "kafka/errors.h"

namespace barnabas::coordinator {

// EffectsType is Effects<Result> or derives from it. FactsType holds the metrics, and has a member
// function `void add(const FactsType&)`.
template <class CommandType, class EffectsType, class FactsType>
class StateMachine {
 public:
  using Command = CommandType;
  using Effects = EffectsType;
  using Result = typename Effects::Result;
  using Facts = FactsType;

  virtual ~StateMachine() = default;

  // Applies the next record of the log; a tombstone has no value. After an error the runtime
  // replays the log from its start into the same state machine.
  virtual absl::Status replay(std::string_view key, std::optional<std::string_view> value) = 0;
  // The whole log is replayed and committed.
  virtual void loaded(Now now, Effects& effects) = 0;
  // Called in every phase. Answers COORDINATOR_LOAD_IN_PROGRESS while loading, and NOT_COORDINATOR
  // after resign().
  virtual void handle(Token token, Command command, Now now, Effects& effects) = 0;
  // This append and all earlier ones are committed. Must ignore an id from before a reload.
  virtual void committed(AppendId id, Now now, Effects& effects) = 0;
  // The append may or may not be in the log. Drops all state, fails all open tokens and sets
  // `effects.reload`. Must ignore an id from before a reload.
  virtual void append_failed(AppendId id, kafka::ErrorCode error, Effects& effects) = 0;
  // Leadership has ended. Drops all state and fails all open tokens.
  virtual void resign(Effects& effects) = 0;

  // ---- Optional ----

  // The runtime is about to replay the log from its start, as the leader in this epoch.
  virtual void loading(LeaderEpoch) {}
  // As replay(), for a record of a producer's transaction, and for the marker that ends it.
  virtual absl::Status replay_transactional(ProducerId, std::string_view /*key*/,
                                            std::optional<std::string_view> /*value*/) {
    return absl::OkStatus();
  }
  virtual void replay_marker(ProducerId, bool /*commit*/) {}
  // The partition has refused the newest append, which was transactional or a marker. It is not in
  // the log, so a fenced producer cannot force a reload. See Uncommitted::retract().
  virtual void append_refused(AppendId, kafka::ErrorCode, Effects&) {}
  // True if the command must see the appends that are in flight when it arrives. The runtime holds
  // it back until they complete.
  virtual bool waits_for_appends(const Command&) const { return false; }
  // The time of the next tick(). It may be early, but not late.
  virtual std::optional<Instant> next_deadline() const { return std::nullopt; }
  virtual void tick(Now, Effects&) {}
  // Sets the most bytes of records that the topic accepts in one append.
  virtual void limit_appends(size_t) {}
  // A topic was deleted. The runtime defers this call while loading.
  virtual void topic_deleted(const std::string&, Now, Effects&) {}
  // Catches up on missed deletions. Called after a load or, if an append has failed, after the next
  // commit; and when a feature level changes.
  virtual void reconcile_topics(Now, Effects&) {}
  // These topics were deleted, or changed in the trash. Skipped if reconcile_topics() is to follow.
  virtual void topics_changed(const std::set<Uuid>&, bool trash_changed, Now now,
                              Effects& effects) {
    if (trash_changed) reconcile_topics(now, effects);
  }
  // Carries out the members that EffectsType adds, before the runtime appends and answers.
  virtual void perform(const Effects&) {}
  // Adds this shard's metrics. The runtime keeps the values from after resign(), so that counters
  // never decrease.
  virtual void add_facts(Facts&) const {}
};

}  // namespace barnabas::coordinator
