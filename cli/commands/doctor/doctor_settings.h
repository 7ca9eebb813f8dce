// Finds the lines of the nodes' properties files that another value overrides, from the synonyms
// in the brokers' DescribeConfigs responses.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "client/connection/connection.h"

namespace barnabas::cli {

class ShadowedLines {
 public:
  // Adds nothing if the broker does not respond: the other checks report that.
  void ask(client::Connection& broker, int32_t node, client::Deadline deadline);
  // One for each line and overriding value, with all brokers that it applies to.
  std::vector<Advice> advice() const;

 private:
  // Line, cause and fix.
  std::map<std::tuple<std::string, std::string, std::string>, std::vector<int32_t>> brokers_;
};

}  // namespace barnabas::cli
