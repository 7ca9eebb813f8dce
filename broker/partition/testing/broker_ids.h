// The broker that the fixtures of this folder test.

#pragma once

#include "common/ids.h"

namespace barnabas::partition {

inline constexpr BrokerId kSelf{1};

}  // namespace barnabas::partition
