// A group without members that commits an offset on each passing topic (passing_topics.h), and
// fetches the offset of each new one.

#pragma once

#include <functional>
#include <string>

#include "tests/simulation/clients/client.h"

namespace barnabas::simulation {

class PassingOffsets {
 public:
  explicit PassingOffsets(Client& client) : client_(client) {}

  // Retries until the coordinator responds. kNoOffset: the group has none.
  void fetch(const std::string& topic, int32_t partition, std::function<void(Offset)> done);
  // Sends one request. `ended` is false if it may still take effect later.
  void commit(const std::string& topic, int32_t partition, Offset offset,
              std::function<void(bool ended)> done);

 private:
  void with_coordinator(std::function<void(BrokerId)> use);

  Client& client_;
};

}  // namespace barnabas::simulation
