// Keeps the condition schemas_not_enforced up to date. Lives on the registry's loop.

#pragma once

#include <cstdint>
#include <memory>

#include "broker/registry/log/follower.h"
#include "broker/registry/validation/enforcement.h"
#include "common/timer.h"

namespace barnabas::registry {

class EnforcementWatch {
 public:
  // Between two steps of a survey, for the requests that wait.
  static constexpr Duration kPause = std::chrono::milliseconds(10);

  EnforcementWatch(const LogParts& parts, const Follower& follower, const SharedStore& store,
                   const TopicRules& rules)
      : conditions_(parts.conditions),
        follower_(follower),
        store_(store),
        rules_(rules),
        timer_(parts.loop) {}

  void start() { tick(); }
  void stop() { timer_.cancel(); }

 private:
  void tick();

  const std::shared_ptr<Conditions> conditions_;
  const Follower& follower_;
  const SharedStore& store_;
  const TopicRules& rules_;
  EnforcementSurvey survey_;
  Position position_;  // these two as of the last survey
  uint64_t rule_changes_ = 0;
  // Until new schemas start a survey: one for each step of the last, so a large registry that keeps
  // changing spends a fixed share of the loop on it.
  size_t rest_ticks_ = 0;
  Timer timer_;
};

}  // namespace barnabas::registry
