// Tells the state machine when this node starts and stops leading.

#pragma once

#include <optional>
#include <utility>

#include "raft/node/core_driver.h"
#include "raft/node/node.h"

namespace barnabas::raft {

class Leadership {
 public:
  Leadership(StateMachine& machine, CoreDriver& driver) : machine_(machine), driver_(driver) {}

  // True from StateMachine::leading() until end().
  bool is_leading() const { return leading_; }
  int64_t terms_led() const { return terms_led_; }

  // Calls StateMachine::leading() after the queued events, if the core is still the leader then.
  void begin_soon();
  void end() { leading_ = false; }
  // Calls StateMachine::following(), unless term and leader are those of the last call.
  void follow(const RoleChange& change);
  // Calls StateMachine::following() with no leader.
  void core_stopped(Term term);

 private:
  StateMachine& machine_;
  CoreDriver& driver_;
  bool leading_ = false;
  std::optional<std::pair<Term, std::optional<ControllerId>>> told_following_;
  int64_t terms_led_ = 0;
};

}  // namespace barnabas::raft
