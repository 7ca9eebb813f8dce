// Runs the requests of the REST API on the registry's loop.
//
//   parse -> sync -> execute --not found--> sync with the controller's proof -> execute
//                       |--no records--> respond
//                       '--records--> [queued] -> own the topic -> repair -> append -> respond
//                                         ^-- execute again <-- another change came first --'
//
// Users take turns in parsing and executing. A shared_ptr must own it.

#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "broker/registry/log/follower.h"
#include "broker/registry/service/call.h"
#include "broker/registry/service/enforcement_watch.h"
#include "broker/registry/service/ownership.h"
#include "common/limits/fair_runner.h"
#include "common/metrics/histogram.h"

namespace barnabas::registry {

class Calls : public std::enable_shared_from_this<Calls> {
 public:
  static constexpr Duration kMaxExecutionTime = std::chrono::seconds(5);
  // After so long without the leader, Age::kKnown is answered from what this broker has.
  static constexpr Duration kLeaderWait = std::chrono::seconds(2);
  static constexpr Duration kAcquireInterval = std::chrono::milliseconds(50);

  Calls(const LogParts& parts, Guards guards, SharedStore& store, const TopicRules& rules,
        Count& stale_responses, std::unique_ptr<Random> random);

  // `writes`: this broker has a listener, and does not only validate records.
  void start(bool writes);
  void stop();
  void begin(CallPtr call, http::Request request);
  // Syncs with the controller's proof if `syncs`, and then runs `then` in the user's turn.
  void prepare(const std::string& user, bool syncs, Instant deadline, Follower::Done then);

 private:
  // Both skip `step` once this object is gone.
  Follower::Done resume(const CallPtr& call, void (Calls::*step)(const CallPtr&, absl::Status));
  Follower::Done in_turn(const CallPtr& call, void (Calls::*step)(const CallPtr&, absl::Status));

  void parse(const CallPtr& call, const http::Request& request);
  void waited_for_leader(const CallPtr& call, absl::Status synced);
  void answer(const CallPtr& call, absl::Status synced);
  void answer_confirmed(const CallPtr& call, absl::Status synced);
  void decide(Call& call);
  void conclude(const CallPtr& call);

  // For the first of `writes_`.
  void write(const CallPtr& call, absl::Status synced);
  void acquired(const CallPtr& call, absl::Status status);
  void repaired(const CallPtr& call, absl::Status status);
  void appended(const CallPtr& call, absl::Status status);
  void end_write(http::Response response);
  Limits limits() const;

  Executor& loop_;
  const Guards guards_;
  SharedStore& store_;
  const TopicRules& rules_;
  Count& stale_responses_;
  const std::shared_ptr<Follower> follower_;
  const std::shared_ptr<Ownership> ownership_;
  const std::shared_ptr<FairRunner> runner_;
  EnforcementWatch enforcement_;
  SchemaCache cache_;
  std::deque<CallPtr> writes_;
  std::optional<uint64_t> repaired_load_;  // Position::load
};

}  // namespace barnabas::registry
