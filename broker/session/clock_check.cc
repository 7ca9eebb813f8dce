#include "broker/session/clock_check.h"

#include <glog/logging.h>

#include <string>
#include <utility>

namespace barnabas::broker {

void ClockCheck::add_to(proto::Heartbeat& heartbeat) const {
  heartbeat.set_clock_ms(own_.wall().time_since_epoch().count());
}

void ClockCheck::answered(const proto::HeartbeatAnswer& response) {
  if (!response.has_majority_clock_ms()) return;
  clock_.confirm(WallTime(std::chrono::milliseconds(response.majority_clock_ms())));
  update_conditions();
}

void ClockCheck::update_conditions() {
  const auto skew = clock_.skew();
  const std::string wrong = skew.has_value() ? "its clock is " + describe_skew(*skew) : "";
  if (std::exchange(was_wrong_, skew.has_value()) != skew.has_value()) {
    LOG(WARNING) << (skew.has_value() ? "this broker expires nothing by time: " + wrong
                                      : "this broker's clock is no longer known to be wrong");
  }
  if (skew.has_value() || clock_.expiry_time().has_value()) {
    unconfirmed_since_.reset();
  } else if (!unconfirmed_since_.has_value()) {
    unconfirmed_since_ = own_.now();
  }
  if (conditions_ == nullptr) return;
  conditions_->set(Condition::kClockWrong, "", wrong);
  const bool is_unconfirmed = own_.now() - unconfirmed_since_.value_or(own_.now()) >= kPatience;
  conditions_->set(Condition::kClockUnconfirmed, "",
                   is_unconfirmed ? "this broker expires nothing by time" : "");
}

}  // namespace barnabas::broker
