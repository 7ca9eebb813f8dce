// Tools of Kafka's that have nothing to do here, or nothing to do it with: each says so in a line.

#include <algorithm>

#include "cli/kafka_tools/tools.h"
#include "common/random.h"
#include "common/sasl/mechanism.h"
#include "common/uuid.h"

namespace barnabas::cli::kafka_tools {
namespace {

int delegation_tokens(const std::vector<std::string>& /*words*/, Streams streams) {
  streams.err << "kafka-delegation-tokens: " << sasl::kNoDelegationTokens << '\n';
  return 1;
}

// Scripts format before each first start, with an id that they make before; both may go on.
int storage(const std::vector<std::string>& words, Streams streams) {
  if (std::find(words.begin(), words.end(), "random-uuid") != words.end()) {
    streams.out << Uuid::make(*system_random()).text() << '\n';
  } else {
    streams.err << "kafka-storage: nothing needs to be formatted; brokers and controllers begin in "
                   "an empty log.dirs by themselves\n";
  }
  return 0;
}

}  // namespace

const std::vector<Tool>& tools_not_served() {
  static const std::vector<Tool> tools = {
      {"kafka-delegation-tokens", delegation_tokens},
      {"kafka-storage", storage},
  };
  return tools;
}

}  // namespace barnabas::cli::kafka_tools
