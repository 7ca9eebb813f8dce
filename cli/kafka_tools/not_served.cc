// Tools of Kafka's that have nothing to do here, or nothing to do it with: each says so in a line.

#include "cli/kafka_tools/framework/tools.h"
#include "security/sasl/mechanism.h"

namespace barnabas::cli::kafka_tools {
namespace {

int delegation_tokens(const std::vector<std::string>& /*words*/, Streams streams) {
  streams.err << "kafka-delegation-tokens: " << sasl::kNoDelegationTokens << '\n';
  return 1;
}

}  // namespace

const std::vector<Tool>& tools_not_served() {
  static const std::vector<Tool> tools = {
      {"kafka-delegation-tokens", delegation_tokens},
  };
  return tools;
}

}  // namespace barnabas::cli::kafka_tools
