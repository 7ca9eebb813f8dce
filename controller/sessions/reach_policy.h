// Decides when the active controller hands over to a standby that reaches more brokers (S106).
//
//   a standby hears a broker that this controller does not
//     --for kSurveyAfter--> survey: the other brokers call the standbys too
//     --its count is higher, in every report, for patience()--> it is the successor
//
// A tie changes nothing, so each hand-over raises the active controller's count, and unchanging
// links cause no second one. Links that keep changing could. So each recent hand-over, by any
// controller, doubles the patience. A gap between reports starts the wait again, because an
// overloaded controller reads its brokers' messages late too.
//
// Pure: no timer, no link; time and reports are passed in.

#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "common/clock.h"
#include "common/ids.h"

namespace barnabas::controller {

class ReachPolicy {
 public:
  // Longer than the brokers need to find a new active controller.
  static constexpr Duration kSurveyAfter = std::chrono::milliseconds(80);
  // Short enough for a hand-over before the default session timeout.
  static constexpr Duration kPatience = std::chrono::milliseconds(300);
  static constexpr Duration kMaxReportGap = std::chrono::milliseconds(250);
  static constexpr int32_t kMaxRelapses = 6;
  static constexpr Duration kForgetOneAfter = std::chrono::minutes(1);
  static constexpr Duration kRetryAfter = std::chrono::seconds(5);

  // `standby` reaches the brokers `theirs`, and this controller `own`. Returns true if that standby
  // should take over now.
  bool reported(ControllerId standby, const std::set<BrokerId>& theirs,
                const std::set<BrokerId>& own, Instant now);
  // A transfer to `standby` has failed. Another one may be chosen meanwhile.
  void transfer_failed(ControllerId standby, Instant now);
  // Any controller has committed a hand-over, with its own relapses().
  void handed_over(int32_t earlier, Instant now);
  // This controller is no longer the active one.
  void forget_reports() { standbys_.clear(); }

  bool needs_survey(Instant now) const { return !missing_for(kSurveyAfter, now).empty(); }
  // The brokers that have been reaching only standbys.
  std::set<BrokerId> cut_off(Instant now) const { return missing_for(kPatience, now); }
  // The number of recent hand-overs.
  int32_t relapses(Instant now) const;
  Duration patience(Instant now) const { return kPatience * (1 << relapses(now)); }

 private:
  struct Standby {
    Instant reported_at;
    size_t reached = 0;
    std::map<BrokerId, Instant> missing;  // it reaches them, and this controller does not, since
    std::optional<Instant> better_since;
    std::optional<Instant> failed_at;

    bool is_current(Instant now) const { return now - reported_at <= kMaxReportGap; }
    bool is_candidate(Instant now) const {
      return is_current(now) && better_since.has_value() &&
             (!failed_at.has_value() || now - *failed_at >= kRetryAfter);
    }
  };

  std::set<BrokerId> missing_for(Duration at_least, Instant now) const;

  std::map<ControllerId, Standby> standbys_;
  int32_t relapses_ = 0;  // at handed_over_at_
  Instant handed_over_at_;
};

}  // namespace barnabas::controller
