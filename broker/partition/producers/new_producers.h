// Counts the producer ids that each user has recently added to one partition, so that one user's
// churn cannot take the room of all other users' new producers.
//
// Only a leader counts, because the log does not name users. Plain data: no lock, no clock.

#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"

namespace barnabas::partition {

class NewProducers {
 public:
  // An id counts for at least `window`, and for at most a fifth longer.
  explicit NewProducers(Duration window) : window_(window) {}

  void add(std::string_view user, Instant now);
  size_t count(std::string_view user, Instant now) const;
  // Frees the counts that have expired.
  void expire(Instant now);

 private:
  struct Period {
    Instant end;
    std::map<std::string, size_t, std::less<>> by_user;
  };

  Duration window_;
  std::vector<Period> periods_;  // oldest first
};

}  // namespace barnabas::partition
