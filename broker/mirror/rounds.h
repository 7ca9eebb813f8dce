// Paces work that a mirror repeats: one round at a time, and sooner during a promotion.
#pragma once

#include <algorithm>

#include "common/clock.h"

namespace barnabas::mirror {

class Rounds {
 public:
  static constexpr Duration kEvery = std::chrono::seconds(5);
  // The source spends at most about a tenth of the time on them.
  static constexpr int kPausePerRound = 10;
  static constexpr Duration kLongestPause = std::chrono::minutes(1);

  // True: begin a round now, and call end() when it is over.
  bool begin(bool is_urgent, Instant now) {
    if (is_running_ || (now < due_ && !is_urgent)) return false;
    began_ = now;
    is_running_ = true;
    return true;
  }
  void end(bool succeeded, Instant now) {
    is_running_ = false;
    due_ =
        succeeded ? now + std::clamp((now - began_) * kPausePerRound, kEvery, kLongestPause) : now;
  }

 private:
  bool is_running_ = false;
  Instant began_{};
  Instant due_{};
};

}  // namespace barnabas::mirror
