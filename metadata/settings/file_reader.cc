#include "metadata/settings/file_reader.h"

#include <absl/strings/str_cat.h>

#include <string>

#include "common/config/foreign_keys.h"
#include "common/config/unsupported_keys.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::metadata {

ConfigMap read_topic_defaults(ConfigReader& reader, ConfigMap& lines) {
  ConfigMap out;
  for (const ConfigKey& key : broker_keys()) {
    if (!key.has_effect || !reader.has(key.name)) continue;
    const std::string value = normalized_value(key, reader.text(key.name, ""));
    if (const absl::Status status = check_broker_config(key.name, value); !status.ok()) {
      reader.fail(key.name, std::string(status.message()));
    }
    out.emplace(key.name, value);
    lines.emplace(key.name, reader.properties().where(key.name));
  }
  for (const OtherUnit& unit : kOtherUnits) {
    const auto value = reader.in_unit(unit.key, unit.factor);
    if (!value.has_value()) continue;
    const std::string into(unit.into);
    if (const auto winner = out.find(into); winner != out.end()) {
      if (winner->second == *value) continue;
      reader.warn(unit.key, absl::StrCat("has no effect: it is overridden by ", lines[into]));
    } else if (const absl::Status status = check_broker_config(into, *value); !status.ok()) {
      reader.warn(unit.key, absl::StrCat("has no effect: ", status.message()));
    } else {
      out.emplace(into, *value);
      lines.emplace(into, reader.properties().where(unit.key));
    }
  }
  return out;
}

bool warn_if_without_effect(ConfigReader& reader, std::string_view key, NodeRole role) {
  std::string_view why = unsupported_reason(key);
  if (role == NodeRole::kBroker && find_controller_key(key) != nullptr) {
    why = "has no effect in a broker's file: set it in every controller's file";
  } else if (role == NodeRole::kController && find_static_broker_key(key) != nullptr) {
    why = "has no effect in a controller's file: set it in the brokers' files";
  }
  if (!why.empty()) reader.warn(key, why);
  return !why.empty();
}

}  // namespace barnabas::metadata
