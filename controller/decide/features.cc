#include "controller/decide/features.h"

#include "metadata/baseline.h"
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
              metadata::describe_unsupported(name, level, range.min(), range.max())};
    }
  }
  return {};
}

Failure check_features(const metadata::Image& image, const metadata::BrokerImage& broker) {
  proto::Register registration;
  for (const auto& [name, levels] : broker.features) {
    proto::FeatureRange& range = (*registration.mutable_features())[name];
    range.set_min(levels.first);
    range.set_max(levels.second);
  }
  return check_features(image, registration);
}

bool is_level_query(const proto::Register& command) {
  const auto range = command.features().find(kMetadataVersion);
  return range != command.features().end() && range->second.min() > range->second.max();
}

proto::Decision decide_bootstrap(const metadata::Image& image,
                                 const std::map<std::string, std::string>& broker_defaults,
                                 int32_t initial) {
  proto::Decision decision;
  if (image.feature_level(kMetadataVersion) != 0) return decision;
  proto::FeatureLevel* level = decision.add_records()->mutable_feature_level();
  level->set_name(kMetadataVersion);
  level->set_level(initial);
  constexpr auto kType = proto::RESOURCE_BROKER_FILE;
  add_config(decision, kType, metadata::kCreatedWithFiles, kMetadataVersion)
      .set_value(std::to_string(initial));
  for (const auto& [key, value] : broker_defaults) {
    add_config(decision, kType, metadata::kControllerFile, key).set_value(value);
  }
  return decision;
}

}  // namespace barnabas::controller
