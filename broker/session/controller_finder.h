// Finds the active controller, and holds the link to it.
//
// A search dials all known controllers at once: the configured ones, and the voters that the active
// controller last reported. A standby replies NotActive and names the active one, which is dialled
// too. So a failover costs one round trip, not a sequence of timeouts. The owner reads the links'
// messages, and says which link has failed and which has won. On the session's loop only.

#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/session/controller_link.h"
#include "broker/session/session_options.h"
#include "common/backoff.h"
#include "common/random.h"
#include "common/task_scope.h"
#include "common/timer.h"

namespace barnabas::broker {

class ControllerFinder {
 public:
  ControllerFinder(const SessionOptions& options, Transport& transport, Executor& loop,
                   Random& random, ControllerLink::Owner& owner)
      : options_(options), transport_(transport), loop_(loop), random_(random), owner_(owner) {}

  void start();
  // Closes all links for good.
  void stop();

  // ---- While searching ----
  // Closes `link` and dials it again later. `hint`: where it says the active controller is.
  void failed(const ControllerLink& link, const std::string& hint = "");
  // Makes `link` the active one, and closes the others.
  void found(const ControllerLink& link);
  // The operator already knows why this search takes long.
  void skip_warning() { is_warning_due_ = false; }

  // ---- While attached ----
  // Takes the voters that the active controller reports. True if voters() has changed.
  bool set_voters(const google::protobuf::RepeatedPtrField<std::string>& endpoints);
  // Closes the active link. Call search() next.
  void drop_active() { retire(std::move(active_)); }
  void search();

  // Dropped without an active link.
  void send(const proto::BrokerMessage& message) {
    if (active_ != nullptr) active_->send(message);
  }
  const ControllerLink* active() const { return active_.get(); }  // null: not attached
  bool is_searching() const { return !stopped_ && active_ == nullptr; }
  Instant searching_since() const { return searching_since_; }
  // Whether a link other than the active one is open or due.
  bool has_attempts() const;
  const std::vector<Endpoint>& voters() const { return learned_; }
  // The known controllers, except the active one.
  std::vector<Endpoint> others() const;

 private:
  struct Candidate {
    std::unique_ptr<ControllerLink> link;
    Backoff backoff;
    Timer timer;          // the next attempt, or the timeout of the current one
    bool failed = false;  // at least once
  };

  // Adds the candidate if it is new.
  Candidate& candidate_at(const Endpoint& endpoint);
  void dial_learned_controllers();
  void dial(const Endpoint& to);
  void retry_later(const Endpoint& to);
  void warn_if_search_is_slow();
  void give_up_searching();
  void retire(std::unique_ptr<ControllerLink> link);

  const SessionOptions& options_;
  Transport& transport_;
  Executor& loop_;
  Random& random_;
  ControllerLink::Owner& owner_;
  TaskScope tasks_{loop_};
  bool stopped_ = false;
  std::map<Endpoint, Candidate> candidates_;
  std::vector<Endpoint> learned_ = options_.learned_controllers;
  std::vector<Endpoint> unasked_;  // learned controllers that have not been tried yet
  Timer unasked_timer_{loop_};
  Instant searching_since_{};
  bool is_warning_due_ = true;
  std::unique_ptr<ControllerLink> active_;
  std::vector<std::unique_ptr<ControllerLink>> retired_;
};

}  // namespace barnabas::broker
