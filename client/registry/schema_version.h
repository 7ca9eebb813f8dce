// A schema as a registry stores it, its JSON with Confluent's field names, and its name.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/text/json.h"
#include "schema/schema.h"

namespace barnabas::client {

inline constexpr int32_t kLatestVersion = -1;

struct SchemaReference {
  std::string name;
  std::string subject;  // relative to the context of the referrer
  int32_t version = 0;

  bool operator==(const SchemaReference&) const = default;
};

// The subject, the version, the id and the GUID are empty or 0 if they are not known.
struct SchemaVersion {
  std::string subject = {};
  int32_t version = 0;
  int32_t id = 0;
  std::string guid = {};
  schema::SchemaType type = schema::SchemaType::kAvro;
  std::string text = {};
  std::vector<SchemaReference> references = {};
  Json metadata = nullptr;
  Json rule_set = nullptr;
  bool deleted = false;

  std::string name() const;  // "orders-value:3"
};

absl::StatusOr<SchemaVersion> read_schema_version(const Json& json);
// Leaves out what is not known.
Json schema_version_json(const SchemaVersion& version);

// ":.staging:" of ":.staging:orders-value"; empty in the default context.
std::string context_prefix(const std::string& subject);
// The full name of `subject` as `referrer` writes it.
std::string referenced_subject(const std::string& referrer, const std::string& subject);

struct VersionName {
  std::string subject;
  std::optional<int32_t> version;  // may be kLatestVersion
};

// SUBJECT, or SUBJECT:VERSION with a number or "latest". SUBJECT:all has no version, for a subject
// whose own name ends like one.
absl::StatusOr<VersionName> parse_version_name(const std::string& text);

}  // namespace barnabas::client
