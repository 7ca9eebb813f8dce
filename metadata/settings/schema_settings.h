// The topic settings of the schema registry: who writes to its topic, and what a topic checks.

#pragma once

#include <absl/status/status.h>

#include <optional>
#include <string>
#include <string_view>

#include "metadata/image.h"

namespace barnabas::metadata {

inline constexpr char kSchemasTopic[] = "_schemas";
inline constexpr char kSchemasOwnerKey[] = "schema.registry.owner";

enum class SchemasOwner {
  kAuto,     // the built-in registry takes the topic over unless another registry runs
  kBuiltIn,  // clients cannot produce to the topic
  kOther,
};
SchemasOwner schemas_owner(const Image& image);

enum class SubjectStrategy { kTopicName, kRecordName, kTopicRecordName };

struct SchemaRules {
  std::optional<SubjectStrategy> key = {};  // nullopt: not checked
  std::optional<SubjectStrategy> value = {};
  bool is_strict = false;     // records are decoded
  std::string context = ".";  // ".NAME"

  bool is_enabled() const { return key.has_value() || value.has_value(); }
};
// From the settings that a topic has itself. These keys have no cluster-wide default.
SchemaRules schema_rules(const ConfigMap& own);

// Checks a change of those settings. `before` is empty for a new topic.
absl::Status check_schema_settings(const Image& image, std::string_view topic,
                                   const ConfigMap& before, const ConfigMap& after);

}  // namespace barnabas::metadata
