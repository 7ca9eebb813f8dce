// The compatibility levels that a flag accepts.

#pragma once

#include <string>
#include <vector>

namespace barnabas::cli {

inline std::vector<std::string> compatibility_levels() {
  return {"BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE",
          "FULL",     "FULL_TRANSITIVE",     "NONE"};
}

}  // namespace barnabas::cli
