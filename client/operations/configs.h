// Changes the settings of topics, groups and brokers, and writes settings as JSON.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/operations/arguments.h"
#include "client/operations/settings.h"
#include "client/text/json.h"

namespace barnabas::client {

class WireCluster;

struct ConfigOptions {
  std::vector<ConfigTarget> targets;
  std::vector<std::string> keys;
  KeyValues changes;
  std::vector<std::string> unset;
  bool validate_only = false;
  bool loggers = false;  // the keys are the loggers of one broker
};

struct TargetNames {
  std::vector<std::string> topics;
  std::vector<std::string> groups;
  std::vector<std::string> nodes;
  bool cluster = false;
};

// Sets `options.targets`, and requires between `min` and `max` of them.
Result<void> parse_targets(const TargetNames& names, size_t min, size_t max,
                           ConfigOptions& options);
// Expands the short name "advertised".
std::string full_key(std::string name);
// Requires at least one change, and expands short names.
Result<void> check_config_changes(ConfigOptions& options);

struct SettingChange {
  std::string of;  // name_of() the target
  std::string key;
  std::string before, before_source;
  std::string after, after_source;
  bool before_assumed = false, after_assumed = false;  // as in Setting
};

struct ChangedSettings {
  std::vector<SettingChange> changes;
  std::string note;  // why a value may be wrong
};

// Log levels and key stores are changed through `brokers`, which may be null for other settings.
Result<ChangedSettings> change_settings(AdminClient& client, WireCluster* brokers,
                                        const ConfigTarget& target, const ConfigOptions& options);
// The settings after the changes. With `validate_only`, they are predicted from `before`.
Result<std::vector<Setting>> settings_after(AdminClient& client, const ConfigTarget& target,
                                            const ConfigOptions& options,
                                            const std::vector<Setting>& before);

Json target_json(const ConfigTarget& target);
// `all` adds the documentation of each key.
Json settings_json(const ConfigTarget& target, const std::vector<Setting>& settings, bool all);
Json changes_json(const ConfigOptions& options, const std::vector<SettingChange>& changes);

}  // namespace barnabas::client
