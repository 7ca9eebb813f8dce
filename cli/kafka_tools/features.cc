// kafka-features: the levels that the cluster has agreed upon.

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <map>

#include "cli/kafka_tools/framework/setting.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/update_features.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kFeaturesPurpose[] =
    "Show or change feature levels: describe, upgrade, downgrade, disable.";

// Kafka's tool names the levels of metadata.version by Kafka's releases; brokers here tell this
// one.
std::string level_text(std::string_view feature, int16_t level) {
  if (feature != "metadata.version") return absl::StrCat(level);
  return level == 25 ? "4.0-IV3" : absl::StrCat("UNKNOWN ", level);
}

Result<void> describe(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto cluster, find_cluster(arguments));
  kafka::ApiVersionsRequest request;
  request.client_software_name = "barnabas";
  request.client_software_version = "1";
  TRY_ASSIGN(const int32_t node, arguments.narrow_or<int32_t>("node-id", 0));
  TRY_ASSIGN(const auto answer,
             as_result(arguments.has("node-id")
                           ? cluster->pool().ask_broker<kafka::ApiVersionsResponse>(node, request)
                           : cluster->pool().ask<kafka::ApiVersionsResponse>(request)));
  const kafka::ApiVersionsResponse& body = answer.body;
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
  return {};
}

Result<std::map<std::string, int16_t>> wanted_levels(const Arguments& arguments, bool disable) {
  std::map<std::string, int16_t> levels;
  for (const char* flag : {"metadata", "release-version"}) {
    const std::optional<std::string> release = arguments.value(flag);
    if (!release.has_value()) continue;
    if (*release != "4.0" && *release != "4.0-IV3") {
      return input_error(
          absl::StrCat("Unsupported metadata.version ", *release,
                       ". Barnabas supports 4.0-IV3; "
                       "to finalize an upgrade of Barnabas, run: barnabas upgrade finalize"));
    }
    levels["metadata.version"] = 25;
  }
  for (const std::string& feature : arguments.values("feature")) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(feature, '=');
    int level = 0;
    if (!disable && (!absl::SimpleAtoi(parts.second, &level) || level < 0 || level > INT16_MAX)) {
      return input_error(absl::StrCat("--feature takes NAME=LEVEL, not ", feature));
    }
    levels[std::string(absl::StripAsciiWhitespace(parts.first))] = static_cast<int16_t>(level);
  }
  if (levels.empty()) return input_error("Give --feature or --release-version");
  return levels;
}

Result<void> update_features(const Arguments& arguments, const std::string& verb, Streams streams) {
  TRY_ASSIGN(const auto levels, wanted_levels(arguments, verb == "disable"));
  TRY_ASSIGN(const auto cluster, find_cluster(arguments));
  kafka::UpdateFeaturesRequest request;
  request.validate_only = arguments.has("dry-run");
  for (const auto& [name, level] : levels) {
    auto& update = request.feature_updates.emplace_back();
    update.feature = name;
    update.max_version_level = level;
    if (verb != "upgrade") update.upgrade_type = arguments.has("unsafe") ? 3 : 2;
  }
  TRY_ASSIGN(const auto answer,
             as_result(cluster->pool().ask<kafka::UpdateFeaturesResponse>(request)));
  if (error_of(answer.body) != ErrorCode::kNone) {
    return tool_error(absl::StrCat("Could not ", verb, ": ",
                                   std::string(answer.body.error_message.value_or(""))));
  }
  for (const auto& [name, level] : levels) {
    streams.out << name << (request.validate_only ? " can be " : " was ") << verb << 'd'
                << (verb == "disable" ? "" : absl::StrCat(" to ", level)) << ".\n";
  }
  return {};
}

}  // namespace

int features(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"feature", Takes::kValues, "NAME=LEVEL, or NAME for disable; repeatable"},
      {"release-version", Takes::kValue, "The Kafka release whose levels to use"},
      {"metadata", Takes::kValue, "The level of metadata.version, as a Kafka release"},
      {"node-id", Takes::kValue, "The broker to describe (default: any)"},
      {"dry-run", Takes::kNothing, "Validate only"},
      {"unsafe", Takes::kNothing, "Allow a downgrade that loses metadata"},
  });
  Invocation call(kFeaturesPurpose, flags, streams);
  if (const auto code = call.read(words, /*commands=*/1)) return *code;
  const std::string verb = call.command();
  if (verb != "describe" && verb != "upgrade" && verb != "downgrade" && verb != "disable") {
    return call.misuse("Give describe, upgrade, downgrade or disable");
  }
  if (!call.has("bootstrap-server")) return call.missing("bootstrap-server");
  const Result<void> outcome =
      verb == "describe" ? describe(call, streams) : update_features(call, verb, streams);
  return exit_code(outcome, streams.err);
}

}  // namespace barnabas::cli::kafka_tools
