#include "raft/node/leadership.h"

#include <glog/logging.h>

namespace barnabas::raft {

void Leadership::begin_soon() {
  driver_.defer([this] {
    if (!driver_.running() || !driver_.core().ready() || leading_) return;
    leading_ = true;
    ++terms_led_;
    told_following_.reset();
    machine_.leading(driver_.core().term());
  });
}

void Leadership::follow(const RoleChange& change) {
  CHECK(!leading_);
  const std::optional<ControllerId> leader =
      change.leader.has_value() ? std::optional(change.leader->id) : std::nullopt;
  const std::pair now(change.term, leader);
  if (told_following_ == now) return;
  told_following_ = now;
  machine_.following(change.term, leader);
}

void Leadership::core_stopped(Term term) {
  CHECK(!leading_);
  machine_.following(term, std::nullopt);
  told_following_.reset();
}

}  // namespace barnabas::raft
