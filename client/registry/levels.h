// The names of the compatibility levels.

#pragma once

#include <string>
#include <vector>

namespace barnabas::client {

inline std::vector<std::string> compatibility_levels() {
  return {"BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE",
          "FULL",     "FULL_TRANSITIVE",     "NONE"};
}

}  // namespace barnabas::client
