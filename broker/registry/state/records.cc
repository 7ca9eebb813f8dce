#include "broker/registry/state/records.h"

#include <absl/strings/ascii.h>

#include <algorithm>

#include "broker/registry/state/names.h"
#include "common/status.h"

namespace barnabas::registry {
namespace {

// In the order of KeyType.
constexpr std::string_view kKeyTypes[] = {"SCHEMA",        "CONFIG",  "MODE", "DELETE_SUBJECT",
                                          "CLEAR_SUBJECT", "CONTEXT", "NOOP"};
constexpr char kTenant[] = "default";

JsonObject start_key(KeyType type) {
  return JsonObject().string("keytype", kKeyTypes[static_cast<size_t>(type)]);
}

std::string subject_key(KeyType type, const std::string& subject) {
  return start_key(type)
      .raw("subject", subject.empty() ? "null" : json_string(subject))
      .number("magic", 0)
      .text();
}

JsonObject start_value(const std::string& subject) {
  return JsonObject().raw("subject", subject.empty() ? "" : json_string(subject));
}

std::string contract_field(Fields& fields, const char* key) {
  const JsonValue* value = fields.find(key, JsonValue::Kind::kObject);
  return value == nullptr ? "" : canonical_json(*value);
}

absl::StatusOr<Value> read_schema_value(Fields& fields) {
  fields.require("id");
  fields.require("schema");
  Definition definition{
      .type = fields.string("schemaType").value_or(kDefaultSchemaType),
      .text = std::make_shared<const std::string>(fields.string("schema").value_or("")),
      .contract = {contract_field(fields, "metadata"), contract_field(fields, "ruleSet")},
      .guid = absl::AsciiStrToLower(fields.string("guid").value_or(""))};
  ASSIGN_OR_RETURN(definition.references, read_references(fields));
  if (definition.guid.empty()) definition.guid = compute_guid(definition);
  return SchemaValue{fields.integer("id").value_or(0), std::move(definition),
                     fields.is_true("deleted")};
}

absl::StatusOr<Value> read_value(KeyType type, const JsonValue& json, Fields& fields) {
  switch (type) {
    case KeyType::kSchema:
      return read_schema_value(fields);
    case KeyType::kConfig: {
      ASSIGN_OR_RETURN(Config config, Config::read(json));
      return Value(std::move(config));
    }
    case KeyType::kMode: {
      const std::string name = fields.string("mode").value_or("");
      if (const std::optional<Mode> mode = mode_named(name)) return Value(*mode);
      return absl::InvalidArgumentError(absl::StrCat("unknown mode ", quote(name)));
    }
    case KeyType::kDeleteSubject:
      fields.require("version");
      return Value(fields.integer("version").value_or(0));
    case KeyType::kHighestId:
      return Value(fields.integer("highestId").value_or(0));
    default:
      return Value();
  }
}

}  // namespace

absl::StatusOr<Key> decode_key(std::string_view bytes) {
  ASSIGN_OR_RETURN(const JsonValue json, schema::parse_json(bytes));
  Fields fields(json);
  fields.require("keytype");
  const std::string name = fields.string("keytype").value_or("");
  RETURN_IF_ERROR(fields.status());
  Key key{static_cast<KeyType>(std::ranges::find(kKeyTypes, name) - kKeyTypes)};
  if (key.type == KeyType::kOther) return key;
  if (key.type == KeyType::kContext) {
    fields.require("context");
    key.subject = name_of_context(fields.string("context").value_or(kDefaultContext));
  } else {
    const std::optional<std::string> subject = fields.string("subject");
    key.subject = qualify(kDefaultContext, subject.value_or(""));
    if (key.type == KeyType::kHighestId && !(subject && is_context(key.subject))) return Key();
  }
  if (key.type == KeyType::kSchema) {
    fields.require("subject");
    fields.require("version");
    key.version = fields.integer("version").value_or(0);
  }
  RETURN_IF_ERROR(fields.status());
  return key;
}

bool has_lost_a_race(std::string_view key, int64_t offset) {
  if (key.find("\"seq\"") == std::string_view::npos) return false;
  const absl::StatusOr<JsonValue> json = schema::parse_json(key);
  const JsonValue* expected = json.ok() ? json->find("seq") : nullptr;
  return expected != nullptr && expected->integer().value_or(offset) < offset;
}

absl::StatusOr<Value> decode_value(KeyType type, std::string_view bytes) {
  if (type == KeyType::kOther) return Value();
  ASSIGN_OR_RETURN(const JsonValue json, schema::parse_json(bytes));
  Fields fields(json);
  ASSIGN_OR_RETURN(Value value, read_value(type, json, fields));
  RETURN_IF_ERROR(fields.status());
  return value;
}

Record schema_record(const std::string& subject, int32_t version, const SchemaValue& value) {
  JsonObject key = start_key(KeyType::kSchema);
  key.string("subject", subject).number("version", version).number("magic", 1);
  JsonObject out = start_value(subject);
  out.number("version", version).number("id", value.id);
  return {key.text(),
          add_definition(out, value.definition).boolean("deleted", value.deleted).text()};
}

Record config_record(const std::string& subject, const Config& config) {
  JsonObject out = start_value(subject);
  return {subject_key(KeyType::kConfig, subject), config.add_to(out).text()};
}

Record mode_record(const std::string& subject, Mode mode) {
  return {subject_key(KeyType::kMode, subject),
          start_value(subject).string("mode", mode_name(mode)).text()};
}

Record delete_subject_record(const std::string& subject, int32_t last_version) {
  return {subject_key(KeyType::kDeleteSubject, subject),
          start_value(subject).number("version", last_version).text()};
}

Record context_record(std::string_view context) {
  JsonObject key = start_key(KeyType::kContext);
  key.string("tenant", kTenant).string("context", context).number("magic", 0);
  return {key.text(), JsonObject().string("tenant", kTenant).string("context", context).text()};
}

Record highest_id_record(std::string_view context, int32_t id) {
  // Even the default context is spelled out: Confluent's registry writes tombstones under the NOOP
  // key that has no subject.
  return {subject_key(KeyType::kHighestId, absl::StrCat(":", std::string(context), ":")),
          JsonObject().number("highestId", id).text()};
}

}  // namespace barnabas::registry
