#include "controller/decide/features.h"

#include <absl/strings/str_cat.h>

#include "metadata/default_layers.h"

namespace barnabas::controller {

Failure check_features(const metadata::Image& image, const proto::Register& command) {
  for (const auto& [name, level] : image.features()) {
    proto::FeatureRange range;
    range.set_max(1);
    if (const auto found = command.features().find(name); found != command.features().end()) {
      range = found->second;
    }
    if (level < range.min() || level > range.max()) {
      return {ErrorCode::kUnsupportedVersion,
              absl::StrCat("The cluster uses ", name, " ", level, "; this broker understands ",
                           range.min(), " to ", range.max(), ".")};
    }
  }
  return {};
}

proto::Decision decide_bootstrap(const metadata::Image& image,
                                 const std::map<std::string, std::string>& broker_defaults,
                                 int32_t initial) {
  proto::Decision decision;
  if (image.feature_level(kMetadataVersion) != 0) return decision;
  proto::FeatureLevel* level = decision.add_records()->mutable_feature_level();
  level->set_name(kMetadataVersion);
  level->set_level(initial);
  // The first level has no published files, only cluster-wide defaults.
  const bool has_files = initial >= static_cast<int32_t>(metadata::Level::kBrokerReports);
  const auto type = has_files ? proto::RESOURCE_BROKER_FILE : proto::RESOURCE_BROKER;
  if (has_files) {
    add_config(decision, type, metadata::kCreatedWithFiles, kMetadataVersion)
        .set_value(std::to_string(initial));
  }
  for (const auto& [key, value] : broker_defaults) {
    add_config(decision, type, has_files ? metadata::kControllerFile : "", key).set_value(value);
  }
  return decision;
}

}  // namespace barnabas::controller
