#include "broker/registry/state/settings.h"

#include <absl/strings/match.h>

#include "broker/registry/state/names.h"
#include "common/status.h"

namespace barnabas::registry {
namespace {

constexpr Level kLevels[] = {
    {"BACKWARD", true, false, false}, {"BACKWARD_TRANSITIVE", true, false, true},
    {"FORWARD", false, true, false},  {"FORWARD_TRANSITIVE", false, true, true},
    {"FULL", true, true, false},      {"FULL_TRANSITIVE", true, true, true},
    {"NONE", false, false, false},
};

constexpr const char* kModeNames[] = {"READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT",
                                      "FORWARD"};

constexpr std::pair<const char*, JsonValue::Kind> kConfigFields[] = {
    {"alias", JsonValue::Kind::kString},
    {"normalize", JsonValue::Kind::kBool},
    {"validateNewSchemas", JsonValue::Kind::kBool},
    {"compatibilityGroup", JsonValue::Kind::kString},
    {"defaultMetadata", JsonValue::Kind::kObject},
    {"overrideMetadata", JsonValue::Kind::kObject},
    {"defaultRuleSet", JsonValue::Kind::kObject},
    {"overrideRuleSet", JsonValue::Kind::kObject},
    // Kept for a later move to another registry; they have no effect here.
    {"validateFields", JsonValue::Kind::kBool},
    {"validateRules", JsonValue::Kind::kBool},
    {"compatibilityPolicy", JsonValue::Kind::kString},
};

}  // namespace

const Level* level_named(const std::string& name) {
  for (const Level& level : kLevels) {
    if (absl::EqualsIgnoreCase(name, level.name)) return &level;
  }
  return nullptr;
}

std::optional<Mode> mode_named(const std::string& name) {
  for (size_t i = 0; i < std::size(kModeNames); ++i) {
    if (absl::EqualsIgnoreCase(name, kModeNames[i])) return static_cast<Mode>(i);
  }
  return std::nullopt;
}

const char* mode_name(Mode mode) { return kModeNames[static_cast<size_t>(mode)]; }

absl::StatusOr<Config> Config::read(const JsonValue& object) {
  Config config;
  Fields fields(object);
  for (const char* field : {kLevelField, kRequestLevelField}) {
    const std::optional<std::string> name = fields.string(field);
    if (!name) continue;
    config.level_ = level_named(*name);
    if (config.level_ == nullptr) {
      return absl::OutOfRangeError(
          absl::StrCat("Invalid compatibility level ", quote(*name),
                       ": use NONE, or BACKWARD, FORWARD or FULL with or without _TRANSITIVE"));
    }
  }
  for (const auto& [field, kind] : kConfigFields) {
    if (const JsonValue* value = fields.find(field, kind)) {
      config.values_[field] =
          kind == JsonValue::Kind::kObject ? canonical_json(*value) : value->text;
    }
  }
  RETURN_IF_ERROR(fields.status());
  return config;
}

JsonObject& Config::add_to(JsonObject& out, const char* level_field) const {
  if (level_ != nullptr) out.string(level_field, level_->name);
  for (const auto& [field, kind] : kConfigFields) {
    const auto found = values_.find(field);
    if (found == values_.end()) continue;
    if (kind == JsonValue::Kind::kString) {
      out.string(field, found->second);
    } else {
      out.raw(field, found->second.empty() ? "{}" : found->second);
    }
  }
  return out;
}

size_t Config::bytes() const {
  size_t bytes = 0;
  for (const auto& [field, value] : values_) bytes += value.size();
  return bytes;
}

void Config::update(const Config& other) {
  if (other.level_ != nullptr) level_ = other.level_;
  for (const auto& [field, value] : other.values_) values_[field] = value;
}

const Level& Config::level() const { return level_ == nullptr ? kLevels[0] : *level_; }

std::string Config::get(const char* field) const {
  const auto found = values_.find(field);
  return found == values_.end() ? "" : found->second;
}

}  // namespace barnabas::registry
