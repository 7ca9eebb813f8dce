// A finding about a cluster, for `status` and `doctor`.

#pragma once

#include <string>

namespace barnabas::client {

struct Advice {
  std::string met;  // "nobody listens at 10.0.0.5:9092"
  std::string cause;
  std::string fix;
};

}  // namespace barnabas::client
