#include "broker/registry/service/enforcement_watch.h"

namespace barnabas::registry {

void EnforcementWatch::tick() {
  const Store& store = store_.here();
  if (survey_.is_done()) {
    const uint64_t rule_changes = rules_.changes();
    if (rest_ticks_ > 0) --rest_ticks_;
    if (rule_changes != rule_changes_ || (rest_ticks_ == 0 && follower_.position() != position_)) {
      rule_changes_ = rule_changes;
      position_ = follower_.position();
      rest_ticks_ = 0;
      survey_.start(store, StrictSubjects(store, rules_.all()));
    }
  }
  if (!survey_.is_done()) ++rest_ticks_;
  survey_.step(store);
  if (survey_.is_done()) conditions_->set(Condition::kSchemasNotEnforced, "", survey_.finding());
  timer_.after(survey_.is_done() ? Follower::kPollInterval : kPause, [this] { tick(); });
}

}  // namespace barnabas::registry
