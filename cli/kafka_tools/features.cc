// kafka-features: the levels that the cluster has agreed upon.

#include <absl/strings/str_cat.h>

#include <map>

#include "cli/kafka_tools/setting.h"
#include "kafka/messages/api_versions.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kFeaturesPurpose[] = "Show feature levels: describe.";

// Kafka's tool names the levels of metadata.version by Kafka's releases; brokers here tell this
// one.
std::string level_text(std::string_view feature, int16_t level) {
  if (feature != "metadata.version") return absl::StrCat(level);
  return level == 25 ? "4.0-IV3" : absl::StrCat("UNKNOWN ", level);
}

absl::Status describe(const Arguments& arguments, Streams streams) {
  const auto cluster = find_cluster(arguments);
  if (!cluster.ok()) return cluster.status();
  kafka::ApiVersionsRequest request;
  request.client_software_name = "barnabas";
  request.client_software_version = "1";
  const auto answer = (*cluster)->pool().ask<kafka::ApiVersionsResponse>(request);
  if (!answer.ok()) return answer.status();
  const kafka::ApiVersionsResponse& body = answer->body;
  std::map<std::string_view, int16_t> finalized;
  for (const auto& one : body.finalized_features) finalized[one.name] = one.max_version_level;
  std::map<std::string_view, std::pair<int16_t, int16_t>> supported;
  for (const auto& one : body.supported_features) {
    supported[one.name] = {one.min_version, one.max_version};
  }
  for (const auto& [name, range] : supported) {
    streams.out << "Feature: " << pad(name, 40)
                << "  SupportedMinVersion: " << pad(level_text(name, range.first), 15)
                << "  SupportedMaxVersion: " << pad(level_text(name, range.second), 15)
                << "  FinalizedVersionLevel: " << pad(level_text(name, finalized[name]), 15)
                << "  Epoch: "
                << (body.finalized_features_epoch < 0 ? "-"
                                                      : absl::StrCat(body.finalized_features_epoch))
                << '\n';
  }
  return absl::OkStatus();
}

}  // namespace

int features(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({});
  const auto arguments = Arguments::parse(flags, words);
  if (const auto code = settle(arguments, flags, kFeaturesPurpose, streams, 1)) return *code;
  if (arguments->rest().empty() || arguments->rest()[0] != "describe") {
    return misuse(streams, "Only describe is served: there is one level of metadata.version so far",
                  kFeaturesPurpose, flags);
  }
  if (!arguments->has("bootstrap-server")) {
    return misuse(streams, "Missing required argument \"[bootstrap-server]\"", kFeaturesPurpose,
                  flags);
  }
  const absl::Status status = describe(*arguments, streams);
  if (status.ok()) return 0;
  streams.err << status.message() << '\n';
  return 1;
}

}  // namespace barnabas::cli::kafka_tools
