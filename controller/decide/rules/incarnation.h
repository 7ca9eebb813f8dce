// One run of a broker process. Facts about one incarnation do not apply to the next (S9, S12).

#pragma once

#include <compare>

#include "common/ids.h"

namespace barnabas::controller {

struct Incarnation {
  BrokerId broker;
  BrokerEpoch epoch;
  friend auto operator<=>(const Incarnation&, const Incarnation&) = default;
};

}  // namespace barnabas::controller
