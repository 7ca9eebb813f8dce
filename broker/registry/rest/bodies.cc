#include "broker/registry/rest/bodies.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "broker/registry/state/names.h"
#include "common/status.h"

namespace barnabas::registry {
namespace {

using Kind = JsonValue::Kind;

absl::Status as_error(Error error, const char* opening, const absl::Status& status) {
  return status.ok() ? status : refuse(error, opening, ": ", status.message());
}

// Counts the separators outside strings, before the tree takes any memory.
size_t count_values(std::string_view json) {
  size_t count = 1;
  bool in_string = false;
  for (size_t i = 0; i < json.size(); ++i) {
    if (json[i] == '\\') {
      ++i;
    } else if (json[i] == '"') {
      in_string = !in_string;
    } else if (!in_string && (json[i] == ',' || json[i] == '[' || json[i] == '{')) {
      ++count;
    }
  }
  return count;
}

bool is_string_or_null(const JsonValue& value) {
  return value.is(Kind::kString) || value.is(Kind::kNull);
}

bool is_string_list(const JsonValue& value) {
  return (value.is(Kind::kArray) || value.is(Kind::kNull)) &&
         std::ranges::all_of(value.items, is_string_or_null);
}

bool has_only(const JsonValue* object, bool (*is_valid)(const JsonValue&)) {
  return object == nullptr ||
         std::ranges::all_of(object->members, is_valid, &schema::JsonMember::value);
}

// Every consumer of a schema decodes its metadata and rules, and fails on malformed ones.
absl::Status check_metadata(const JsonValue& metadata) {
  Fields fields(metadata);
  const JsonValue* sensitive = fields.find("sensitive", Kind::kArray);
  if (!has_only(fields.find("properties", Kind::kObject), is_string_or_null) ||
      !has_only(fields.find("tags", Kind::kObject), is_string_list) ||
      (sensitive != nullptr && !is_string_list(*sensitive))) {
    return absl::InvalidArgumentError("properties, tags and sensitive names must be strings");
  }
  return fields.status();
}

absl::Status check_choice(Fields& rule, const char* key, const std::vector<std::string>& choices) {
  const std::optional<std::string> value = rule.string(key);
  if (!value || std::ranges::count(choices, *value) > 0) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("a rule's ", key, " must be one of ", absl::StrJoin(choices, ", ")));
}

absl::Status check_rules(const JsonValue& rules) {
  std::set<std::string> names;
  for (const JsonValue& item : rules.items) {
    Fields rule(item);
    RETURN_IF_ERROR(check_choice(rule, "kind", {"TRANSFORM", "CONDITION"}));
    RETURN_IF_ERROR(check_choice(rule, "mode",
                                 {"UPGRADE", "DOWNGRADE", "UPDOWN", "WRITE", "READ", "WRITEREAD"}));
    rule.require("name");
    const std::string name = rule.string("name").value_or("");
    RETURN_IF_ERROR(rule.status());
    if (!names.insert(name).second) {
      return absl::InvalidArgumentError(absl::StrCat("two rules are named ", quote(name)));
    }
  }
  return absl::OkStatus();
}

absl::Status check_rule_set(const JsonValue& rule_set) {
  Fields fields(rule_set);
  for (const char* key : {"migrationRules", "domainRules", "encodingRules"}) {
    if (const JsonValue* rules = fields.find(key, Kind::kArray))
      RETURN_IF_ERROR(check_rules(*rules));
  }
  return fields.status();
}

// Sets the two only if the body has them.
absl::Status read_contract(Fields& fields, const char* metadata_key, const char* rule_set_key,
                           std::optional<std::string>& metadata,
                           std::optional<std::string>& rule_set) {
  if (const JsonValue* value = fields.find(metadata_key, Kind::kObject)) {
    RETURN_IF_ERROR(as_error(Error::kInvalidSchema, "Invalid metadata", check_metadata(*value)));
    metadata = canonical_json(*value);
  }
  if (const JsonValue* value = fields.find(rule_set_key, Kind::kObject)) {
    RETURN_IF_ERROR(as_error(Error::kInvalidRuleSet, "Invalid rule set", check_rule_set(*value)));
    rule_set = canonical_json(*value);
  }
  return absl::OkStatus();
}

bool is_guid(std::string text) {
  std::ranges::replace_if(text, [](unsigned char c) { return absl::ascii_isxdigit(c); }, '0');
  return text == "00000000-0000-0000-0000-000000000000";
}

absl::Status read_submission(Fields& fields, Submission& submission) {
  submission.text = fields.string("schema").value_or("");
  if (std::string type = fields.string("schemaType").value_or(""); !type.empty()) {
    submission.type = std::move(type);
  }
  auto references = read_references(fields);
  if (!references.ok()) return invalid_schema(references.status().message());
  submission.references = *std::move(references);
  // Java sends -1 and 0 for "none".
  if (const auto id = fields.integer("id"); id >= 0) submission.id = id;
  if (const auto version = fields.integer("version"); version > 0) submission.version = version;
  submission.guid = absl::AsciiStrToLower(fields.string("guid").value_or(""));
  if (!submission.guid.empty() && !is_guid(submission.guid)) {
    return invalid_schema("the GUID ", quote(submission.guid), " is not a UUID");
  }
  return read_contract(fields, "metadata", "ruleSet", submission.metadata, submission.rule_set);
}

absl::Status read_config(const JsonValue& json, Fields& fields, Config& config) {
  std::optional<std::string> unused;
  RETURN_IF_ERROR(read_contract(fields, "defaultMetadata", "defaultRuleSet", unused, unused));
  RETURN_IF_ERROR(read_contract(fields, "overrideMetadata", "overrideRuleSet", unused, unused));
  absl::StatusOr<Config> read = Config::read(json);
  if (!read.ok()) {
    return refuse(absl::IsOutOfRange(read.status()) ? Error::kInvalidLevel : Error::kBadRequest,
                  read.status().message());
  }
  config = *std::move(read);
  return absl::OkStatus();
}

absl::Status read_mode(Fields& fields, Mode& mode) {
  const std::string name = fields.string("mode").value_or("");
  mode = mode_named(name).value_or(Mode::kForward);
  if (mode != Mode::kForward) return absl::OkStatus();
  return refuse(Error::kInvalidMode, "Invalid mode ", quote(name),
                ": use READWRITE, READONLY, READONLY_OVERRIDE or IMPORT");
}

}  // namespace

absl::Status read_body(Body kind, std::string_view text, const Limits& limits,
                       Arguments& arguments) {
  constexpr char kOpening[] = "Invalid request body";
  if (kind == Body::kIgnored) return absl::OkStatus();
  if (text.size() > limits.body_bytes || count_values(text) > limits.body_values) {
    return refuse(Error::kBodyTooLarge, "The request body exceeds the limit of ", limits.body_bytes,
                  " bytes or ", limits.body_values, " JSON values");
  }
  const absl::StatusOr<JsonValue> json = schema::parse_json(text);
  RETURN_IF_ERROR(as_error(Error::kBadRequest, kOpening, json.status()));
  Fields fields(*json);
  absl::Status status = kind == Body::kSchema   ? read_submission(fields, arguments.submission)
                        : kind == Body::kConfig ? read_config(*json, fields, arguments.config)
                                                : read_mode(fields, arguments.mode);
  RETURN_IF_ERROR(as_error(Error::kBadRequest, kOpening, fields.status()));
  return status;
}

}  // namespace barnabas::registry
