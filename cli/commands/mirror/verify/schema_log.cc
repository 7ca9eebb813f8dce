#include "cli/commands/mirror/verify/schema_log.h"

#include <absl/strings/ascii.h>

#include "client/registry/schema_version.h"
#include "client/text/json.h"
#include "schema/formats/formats.h"

namespace barnabas::cli::verify {
namespace {

// Not the ordered kind, which copies nested values recursively as an object grows.
using RecordJson = nlohmann::json;

RecordJson parse_record(std::string_view bytes) {
  return RecordJson::parse(bytes, nullptr, /*allow_exceptions=*/false);
}

std::string text_field(const RecordJson& json, const char* key) {
  const auto found = json.find(key);
  return found != json.end() && found->is_string() ? found->get<std::string>() : "";
}

std::optional<int64_t> number_field(const RecordJson& json, const char* key) {
  const auto found = json.find(key);
  if (found == json.end() || !found->is_number_integer()) return std::nullopt;
  return found->get<int64_t>();
}

}  // namespace

void SchemaLog::add(int64_t offset, std::string_view key_bytes,
                    std::optional<std::string_view> value_bytes) {
  const RecordJson key = parse_record(key_bytes);
  if (text_field(key, "keytype") != "SCHEMA") return;
  const std::pair name(text_field(key, "subject"),
                       static_cast<int32_t>(number_field(key, "version").value_or(0)));
  // Redpanda ignores the loser of two simultaneous registrations, which has another offset.
  if (value_bytes.has_value() && number_field(key, "seq").value_or(offset) != offset) return;
  if (!value_bytes.has_value()) {
    versions_.erase(name);
    return;
  }
  const RecordJson value = parse_record(*value_bytes);
  const std::optional<int64_t> id = number_field(value, "id");
  if (!id.has_value()) return;
  std::string text = text_field(value, "schema"), type = text_field(value, "schemaType");
  if (type.empty()) type = "AVRO";
  const std::hash<std::string> hash;
  Version& version = versions_[name] = {offset, static_cast<int32_t>(*id), 0, std::nullopt};
  if (const auto known = schema::type_named(type)) {
    const auto parsed = schema::parse_schema(*known, text, {}, schema::Strictness::kStored);
    if (parsed.ok()) version.normalized_hash = hash(type + (*parsed)->normalized_text());
  }
  std::erase_if(text, [](char c) { return absl::ascii_isspace(static_cast<unsigned char>(c)); });
  version.text_hash = hash(type + text);
}

std::map<SchemaId, StoredSchema> SchemaLog::by_id() const {
  std::map<SchemaId, StoredSchema> schemas;
  std::map<SchemaId, int64_t> written_at;
  for (const auto& [name, version] : versions_) {
    const SchemaId id{client::context_prefix(name.first), version.id};
    StoredSchema& schema = schemas[id];
    schema.subjects.insert(name.first);
    if (version.offset < written_at[id]) continue;
    written_at[id] = version.offset;
    schema.text_hash = version.text_hash;
    schema.normalized_hash = version.normalized_hash;
  }
  return schemas;
}

}  // namespace barnabas::cli::verify
