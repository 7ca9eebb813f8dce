// Typed access to settings, for the daemons' parse_config. It collects all errors, each with its
// line, the allowed values and a fix.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/config/properties.h"
#include "common/setting.h"

namespace barnabas {

class ConfigReader {
 public:
  explicit ConfigReader(const Properties& properties)
      : properties_(properties), findings_(properties.warnings()) {}

  const std::vector<ConfigFinding>& findings() const { return findings_; }
  const Properties& properties() const { return properties_; }
  bool has(std::string_view key) const { return properties_.find(key) != nullptr; }
  // Without blanks around it; `otherwise` if the key is absent.
  std::string text(std::string_view key, std::string_view otherwise) const;
  int64_t number(std::string_view key, int64_t otherwise, int64_t min, int64_t max);
  bool boolean(std::string_view key, bool otherwise);
  // These take the name and the default from the row.
  std::string text(const ConfigKey& key) const { return text(key.name, key.default_value); }
  std::vector<std::string> list(const ConfigKey& key) const;
  // Checks the line `name` against the row's type and range, and stores it in the row's field. The
  // field keeps its value if the line is absent or invalid. `name` may have a listener's prefix.
  void read(const DeclaredSetting& setting, std::string_view name);
  // Reads each row of `settings` that has a field.
  template <class Settings>
  void read_all(Settings& settings) {
    for (const DeclaredSetting& setting : declared_settings(settings))
      read(setting, setting.key.name);
  }
  // A number that is given in another unit: times `factor`, where it is positive; nullopt if
  // absent.
  std::optional<std::string> in_unit(std::string_view key, int64_t factor);
  // Separated by commas, without blanks and empty ones.
  std::vector<std::string> list(std::string_view key) const;

  // A remark that does not prevent the start.
  void remark(std::string_view key, std::string why);
  // "FILE:LINE: KEY: why", for a line that is accepted and does not do what it says.
  void warn(std::string_view key, std::string_view why);
  std::vector<std::string> warnings() const;
  // "FILE:LINE: KEY=VALUE: why"
  void fail(std::string_view key, std::string_view why);
  // Likewise, for settings that may be secrets: their values are not shown.
  void fail_hidden(std::string_view key, std::string_view why);
  // Refuses an unknown key, and suggests the nearest of `known`. Other programs have KAFKA_
  // variables too, so in the environment only a probable typo is refused. For other variables it
  // returns a remark.
  std::optional<std::string> unknown(std::string_view key, const std::vector<std::string>& known);
  // Quotes both lines.
  void contradict(std::string_view one, std::string_view other, std::string_view why);
  void fail_whole(std::string_view why);

 private:
  void check(const ConfigKey& key, std::string_view name);
  std::string place(std::string_view key) const;
  void add(std::string_view key, std::string text, bool is_error = true);

  const Properties& properties_;
  std::vector<ConfigFinding> findings_;
};

}  // namespace barnabas
