// kafka-broker-api-versions: what each broker speaks.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/kafka_tools/api_versions_text.h"
#include "cli/kafka_tools/framework/setting.h"
#include "common/escape.h"
#include "kafka/api_table.h"

namespace barnabas::cli::kafka_tools {
namespace {

std::string range(int16_t min, int16_t max) {
  return min == max ? absl::StrCat(min) : absl::StrCat(min, " to ", max);
}

std::vector<std::string> lines_of(const std::map<int16_t, client::Versions>& apis) {
  std::vector<std::string> out;
  for (const kafka::ApiInfo& api : kafka::all_apis()) {
    const auto key = static_cast<int16_t>(api.key);
    const auto found = apis.find(key);
    if (found == apis.end()) {
      if (!api.on_broker || api.inter_broker_only) continue;
      out.push_back(absl::StrCat(std::string(api.name), "(", key, "): UNSUPPORTED"));
      continue;
    }
    const client::Versions& spoken = found->second;
    const std::string use = spoken.min > api.max_version ? "unusable: node too new"
                            : spoken.max < api.min_version
                                ? "unusable: node too old"
                                : absl::StrCat("usable: ", std::min(spoken.max, api.max_version));
    out.push_back(absl::StrCat(std::string(api.name), "(", key,
                               "): ", range(spoken.min, spoken.max), " [", use, "]"));
  }
  for (const auto& [key, versions] : apis) {
    if (kafka::find_api(key) != nullptr) continue;
    out.push_back(absl::StrCat("UNKNOWN(", key, "): ", range(versions.min, versions.max)));
  }
  return out;
}

}  // namespace

Result<void> print_api_versions(WireCluster& cluster, std::ostream& out) {
  Result<void> outcome;
  for (const client::Node& node : cluster.pool().nodes()) {
    out << node.endpoint << " (id: " << node.id
        << " rack: " << escape_text(node.rack.value_or("null")) << " isFenced: false) -> ";
    const auto connection = as_result(cluster.pool().broker(node.id));
    if (!connection) {
      out << "ERROR: " << message_of(connection.error()) << '\n';
      keep_first_problem(outcome, connection.error());
      continue;
    }
    out << '(';
    const char* separator = "\n\t";
    for (const std::string& line : lines_of((*connection)->apis())) {
      out << separator << line;
      separator = ",\n\t";
    }
    out << "\n)\n";
  }
  return outcome;
}

int broker_api_versions(const std::vector<std::string>& words, Streams streams) {
  Invocation call("Show the API versions that each broker supports.", with_common({}), streams);
  if (const auto code = call.read(words)) return *code;
  if (!call.has("bootstrap-server")) return call.missing("bootstrap-server");
  const auto cluster = find_cluster(call);
  return exit_code(cluster ? print_api_versions(**cluster, streams.out) : cluster.error(),
                   streams.err);
}

}  // namespace barnabas::cli::kafka_tools
