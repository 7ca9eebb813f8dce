#include "controller/decide/topics/group_configs.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "metadata/default_layers.h"
#include "metadata/settings/dead_letter_settings.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::controller {

Failure check_group_resource(const std::string& group) {
  if (group.empty()) {
    return {ErrorCode::kInvalidRequest,
            "A group must be named: defaults for groups are set for all brokers."};
  }
  if (group.size() > metadata::kMaxConfiguredGroupNameBytes) {
    return {ErrorCode::kInvalidRequest,
            absl::StrCat("The id of a group with settings has at most ",
                         metadata::kMaxConfiguredGroupNameBytes, " bytes.")};
  }
  return {};
}

Failure GroupConfigChecker::admit(const std::string& group, const metadata::ConfigMap& values) {
  using metadata::ResourceType;
  const metadata::ConfigResources& configs = image_.all_configs();
  if (!defaults_.has_value()) {
    // Bounds may be in the brokers' files. The lowest id decides; each broker clamps to its own.
    const BrokerId broker = image_.brokers().empty() ? kNoBroker : image_.brokers().begin()->first;
    defaults_ = metadata::broker_defaults(
        configs, broker,
        metadata::configs_of(configs, ResourceType::kBrokerFile, std::to_string(broker.value())));
    configured_groups_ = metadata::resources_of(configs, ResourceType::kGroup).size();
  }
  const metadata::ConfigMap& before = metadata::configs_of(configs, ResourceType::kGroup, group);
  absl::Status status = metadata::check_group_settings(before, values, *defaults_);
  if (status.ok()) status = metadata::check_dead_letters_of_group(image_, group, values);
  if (!status.ok()) return {ErrorCode::kInvalidConfig, std::string(status.message())};
  if (before.empty() && !values.empty() && ++configured_groups_ > metadata::kMaxConfiguredGroups) {
    return {ErrorCode::kPolicyViolation,
            absl::StrCat("At most ", metadata::kMaxConfiguredGroups, " groups can have settings.")};
  }
  return {};
}

}  // namespace barnabas::controller
