#include "broker/partition/producers/new_producers.h"

namespace barnabas::partition {

void NewProducers::add(std::string_view user, Instant now) {
  constexpr int kPeriodsPerWindow = 5;
  expire(now);
  if (periods_.empty() || now >= periods_.back().end) {
    periods_.push_back({now + window_ / kPeriodsPerWindow, {}});
  }
  ++periods_.back().by_user[std::string(user)];
}

size_t NewProducers::count(std::string_view user, Instant now) const {
  size_t sum = 0;
  for (const Period& period : periods_) {
    const auto found = period.by_user.find(user);
    if (found != period.by_user.end() && now < period.end + window_) sum += found->second;
  }
  return sum;
}

void NewProducers::expire(Instant now) {
  std::erase_if(periods_, [&](const Period& period) { return now >= period.end + window_; });
}

}  // namespace barnabas::partition
