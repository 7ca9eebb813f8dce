// The config and the mode of a subject or a context.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/registry/state/contract.h"
#include "broker/registry/state/json_fields.h"

namespace barnabas::registry {

// A compatibility level.
struct Level {
  const char* name;
  bool backward;    // the new schema must read the earlier one's records
  bool forward;     // the earlier schema must read the new one's
  bool transitive;  // with every live version, not only the latest
};

// kForward comes only from a foreign registry, which sent its writes elsewhere. It is read-only.
enum class Mode { kReadWrite, kReadOnly, kReadOnlyOverride, kImport, kForward };

// Both ignore case.
const Level* level_named(const std::string& name);
std::optional<Mode> mode_named(const std::string& name);
const char* mode_name(Mode mode);

// Records and responses use the first name, and requests the second.
inline constexpr char kLevelField[] = "compatibilityLevel";
inline constexpr char kRequestLevelField[] = "compatibility";

// Each setting may be absent, and is then inherited.
class Config {
 public:
  // Ignores unknown fields. An unknown level gives OUT_OF_RANGE.
  static absl::StatusOr<Config> read(const JsonValue& object);
  JsonObject& add_to(JsonObject& out, const char* level_field = kLevelField) const;
  size_t bytes() const;

  // Takes every setting that `other` has.
  void update(const Config& other);
  void set_level(const Level& level) { level_ = &level; }

  const Level& level() const;  // BACKWARD if absent
  bool normalizes() const { return get("normalize") == "true"; }
  bool validates_new_schemas() const { return get("validateNewSchemas") != "false"; }
  // The subject that requests for this one are meant for.
  std::string alias() const { return get("alias"); }
  // Versions are compared only if they agree in this metadata property.
  std::string group() const { return get("compatibilityGroup"); }
  Contract defaults() const { return {get("defaultMetadata"), get("defaultRuleSet")}; }
  Contract overrides() const { return {get("overrideMetadata"), get("overrideRuleSet")}; }

 private:
  std::string get(const char* field) const;

  const Level* level_ = nullptr;
  std::map<std::string, std::string> values_;  // a string's content, or other values' JSON
};

}  // namespace barnabas::registry
