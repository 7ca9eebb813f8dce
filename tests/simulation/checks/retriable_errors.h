// I53: "A sound request is refused with an error at most that clients know a remedy for": they look
// for the leader or the coordinator again, join again, or wait. Any other ends an application.

#pragma once

#include <cstdint>
#include <string>

#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class RetriableErrors {
 public:
  enum class Request { kProduce, kGroup };  // kGroup: all that members ask the coordinator for

  explicit RetriableErrors(Findings& findings) : findings_(findings) {}

  // `where`: the partition, or the group. `words`: what was heard.
  void refused(Request request, int16_t error, const std::string& where, const std::string& words);

 private:
  Findings& findings_;
};

}  // namespace barnabas::simulation
