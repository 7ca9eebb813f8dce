#include "client/registry/schema_version.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include "schema/formats/formats.h"

namespace barnabas::client {
namespace {

// Null counts as absent. Remembers the first field with a wrong type.
class FieldReader {
 public:
  const Json* find(const Json& object, const char* key, Json::value_t type) {
    const auto found = object.find(key);
    if (found == object.end() || found->is_null()) return nullptr;
    if (found->type() == type) return &*found;
    reject(key);
    return nullptr;
  }
  std::string text(const Json& object, const char* key) {
    const Json* value = find(object, key, Json::value_t::string);
    return value == nullptr ? "" : value->get<std::string>();
  }
  int32_t number(const Json& object, const char* key) {
    const auto found = object.find(key);
    if (found == object.end() || found->is_null()) return 0;
    if (found->is_number_integer() && *found >= -1 && *found <= INT32_MAX) return *found;
    reject(key);
    return 0;
  }
  void reject(const char* key) {
    status.Update(
        absl::InvalidArgumentError(absl::StrCat("the field \"", key, "\" is missing or invalid")));
  }

  absl::Status status;
};

}  // namespace

std::string SchemaVersion::name() const { return absl::StrCat(subject, ":", version); }

absl::StatusOr<SchemaVersion> read_schema_version(const Json& json) {
  using enum Json::value_t;
  FieldReader fields;
  SchemaVersion out{.subject = fields.text(json, "subject"),
                    .version = fields.number(json, "version"),
                    .id = fields.number(json, "id"),
                    .guid = fields.text(json, "guid"),
                    .text = fields.text(json, "schema")};
  if (out.text.empty()) fields.reject("schema");
  if (const std::string name = fields.text(json, "schemaType"); !name.empty()) {
    const auto type = schema::type_named(name);
    if (!type.has_value()) fields.reject("schemaType");
    out.type = type.value_or(out.type);
  }
  if (const Json* references = fields.find(json, "references", array)) {
    for (const Json& one : *references) {
      out.references.push_back(
          {fields.text(one, "name"), fields.text(one, "subject"), fields.number(one, "version")});
      if (out.references.back().subject.empty()) fields.reject("references");
    }
  }
  if (const Json* value = fields.find(json, "metadata", object)) out.metadata = *value;
  if (const Json* value = fields.find(json, "ruleSet", object)) out.rule_set = *value;
  if (const Json* value = fields.find(json, "deleted", boolean)) out.deleted = *value;
  if (!fields.status.ok()) return fields.status;
  return out;
}

Json schema_version_json(const SchemaVersion& version) {
  Json json = Json::object();
  if (!version.subject.empty()) json["subject"] = version.subject;
  if (version.version > 0) json["version"] = version.version;
  if (version.id > 0) json["id"] = version.id;
  if (!version.guid.empty()) json["guid"] = version.guid;
  json["schemaType"] = schema::type_name(version.type);
  Json& references = json["references"] = Json::array();
  for (const auto& [name, subject, number] : version.references) {
    references.push_back({{"name", name}, {"subject", subject}, {"version", number}});
  }
  if (!version.metadata.is_null()) json["metadata"] = version.metadata;
  if (!version.rule_set.is_null()) json["ruleSet"] = version.rule_set;
  if (version.deleted) json["deleted"] = true;
  json["schema"] = version.text;
  return json;
}

std::string context_prefix(const std::string& subject) {
  const size_t end = subject.starts_with(":.") ? subject.find(':', 1) : std::string::npos;
  return end == std::string::npos ? "" : subject.substr(0, end + 1);
}

std::string referenced_subject(const std::string& referrer, const std::string& subject) {
  const std::string name = subject.starts_with(":.") ? subject : context_prefix(referrer) + subject;
  return name.starts_with(":.:") ? name.substr(3) : name;
}

absl::StatusOr<VersionName> parse_version_name(const std::string& text) {
  const size_t start = context_prefix(text).size();
  const size_t colon = text.rfind(':');
  VersionName name{text, std::nullopt};
  if (colon != std::string::npos && colon >= start) {
    const std::string last = text.substr(colon + 1);
    if (last == "latest") {
      name.version = kLatestVersion;
    } else if (!last.empty() && last.find_first_not_of("0123456789") == std::string::npos) {
      if (!absl::SimpleAtoi(last, &name.version.emplace()) || name.version == 0) {
        return absl::InvalidArgumentError(absl::StrCat(last, " is not a version number"));
      }
    }
    if (name.version.has_value() || last == "all") name.subject.resize(colon);
  }
  if (name.subject.size() == start) return absl::InvalidArgumentError("the subject is empty");
  return name;
}

}  // namespace barnabas::client
