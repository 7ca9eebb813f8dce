#include "schema/formats/formats.h"

#include "schema/avro/avro.h"
#include "schema/json/json_schema.h"
#include "schema/protobuf/protobuf.h"

namespace barnabas::schema {

const char* type_name(SchemaType type) {
  if (type == SchemaType::kAvro) return "AVRO";
  return type == SchemaType::kJson ? "JSON" : "PROTOBUF";
}

std::optional<SchemaType> type_named(std::string_view name) {
  for (const SchemaType type : kSchemaTypes) {
    if (name == type_name(type)) return type;
  }
  return std::nullopt;
}

absl::StatusOr<SchemaPtr> parse_schema(SchemaType type, std::string_view text,
                                       const std::vector<Reference>& references,
                                       Strictness strictness) {
  if (type == SchemaType::kAvro) return parse_avro(text, references, strictness, RootBytes::kRaw);
  if (type == SchemaType::kJson) return parse_json_schema(text, references, strictness);
  return parse_protobuf(text, references, strictness);
}

absl::StatusOr<std::string> encode_record(const Schema& schema, std::string_view json,
                                          std::string_view message, JsonDialect dialect) {
  if (schema.type() == SchemaType::kAvro) return encode_avro(schema, json, dialect);
  return schema.from_json(json, message);
}

absl::StatusOr<std::set<std::string>> violations_of(const Schema& schema) {
  if (schema.type() == SchemaType::kAvro) return avro_violations(schema);
  return absl::UnimplementedError("only Avro lists its violations");
}

std::string serialized_text(const Schema& schema) {
  return schema.type() == SchemaType::kProtobuf ? serialized_descriptor(schema) : schema.text();
}

}  // namespace barnabas::schema
