#include "metadata/settings/schema_settings.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include "metadata/default_layers.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::metadata {
namespace {

constexpr const char* kSchemaContextKey = TopicSettings::kValidationContext.c_name();
constexpr const char* kSchemaLevelKey = TopicSettings::kValidationLevel.c_name();
constexpr size_t kMaxSchemaContextBytes = 255;

std::string own_value(const ConfigMap& own, const std::string& key) {
  const auto found = own.find(key);
  return found == own.end() ? "" : found->second;
}

std::optional<SubjectStrategy> subject_strategy(const ConfigMap& own, const std::string& part) {
  if (own_value(own, "confluent." + part + ".schema.validation") != "true") return std::nullopt;
  const std::string name = own_value(own, "confluent." + part + ".subject.name.strategy");
  if (name.ends_with("TopicRecordNameStrategy")) return SubjectStrategy::kTopicRecordName;
  return name.ends_with("RecordNameStrategy") ? SubjectStrategy::kRecordName
                                              : SubjectStrategy::kTopicName;
}

}  // namespace

SchemasOwner schemas_owner(const Image& image) {
  const std::string owner = own_value(
      configs_of(image.all_configs(), ResourceType::kTopic, kSchemasTopic), kSchemasOwnerKey);
  if (owner == "builtin") return SchemasOwner::kBuiltIn;
  return owner == "other" ? SchemasOwner::kOther : SchemasOwner::kAuto;
}

SchemaRules schema_rules(const ConfigMap& own) {
  SchemaRules rules{.key = subject_strategy(own, "key"), .value = subject_strategy(own, "value")};
  if (!rules.is_enabled()) return rules;
  rules.is_strict = own_value(own, kSchemaLevelKey) == "strict";
  const std::string context = own_value(own, kSchemaContextKey);
  if (context != "default") rules.context = context.starts_with('.') ? context : "." + context;
  return rules;
}

absl::Status check_schema_settings(const Image& image, std::string_view topic,
                                   const ConfigMap& before, const ConfigMap& after) {
  // Every topic is described with the default.
  if (const std::string owner = own_value(after, kSchemasOwnerKey);
      !owner.empty() && owner != "auto" && topic != kSchemasTopic) {
    return absl::InvalidArgumentError(
        absl::StrCat(kSchemasOwnerKey, " is only for the topic ", kSchemasTopic, "."));
  }
  if (own_value(before, kSchemasOwnerKey) == "builtin" &&
      own_value(after, kSchemasOwnerKey) != "other") {
    const ConfigMap defaults = cluster_defaults(image.all_configs());
    if (topic_settings(after, defaults).deletes && !topic_settings(before, defaults).deletes) {
      return absl::InvalidArgumentError(absl::StrCat(
          kSchemasTopic, " needs cleanup.policy=compact: retention would delete schemas."));
    }
  }
  if (const std::string context = own_value(after, kSchemaContextKey);
      absl::StrContains(context, ':') || context.size() > kMaxSchemaContextBytes) {
    return absl::InvalidArgumentError(absl::StrCat(kSchemaContextKey, " takes a name of up to ",
                                                   kMaxSchemaContextBytes,
                                                   " bytes without a colon, such as .staging"));
  }
  if (!schema_rules(after).is_enabled()) {
    if (own_value(after, kSchemaLevelKey) != "strict" ||
        own_value(before, kSchemaLevelKey) == "strict") {
      return absl::OkStatus();
    }
    return absl::InvalidArgumentError(
        absl::StrCat(kSchemaLevelKey,
                     "=strict checks nothing without confluent.value.schema.validation=true or "
                     "confluent.key.schema.validation=true."));
  }
  if (topic == kSchemasTopic || own_value(after, kDeadLetterEnableKey) == "true") {
    return absl::InvalidArgumentError(
        absl::StrCat("Neither ", kSchemasTopic,
                     " nor a dead letter topic can validate schemas: the brokers must be able to "
                     "write any record to them."));
  }
  return absl::OkStatus();
}

}  // namespace barnabas::metadata
