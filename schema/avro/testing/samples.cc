#include "schema/avro/testing/samples.h"

#include <absl/strings/str_format.h>
#include <glog/logging.h>

#include "common/bytes.h"
#include "schema/avro/avro.h"
#include "schema/avro/avro_schema.h"

namespace barnabas::schema::avro {

SchemaPtr must_parse(std::string_view text, const std::vector<Reference>& references) {
  const absl::StatusOr<SchemaPtr> schema = parse_avro(text, references, Strictness::kNew);
  CHECK(schema.ok()) << schema.status() << " in " << text.substr(0, 2000);
  return *schema;
}

const Node& root_of(const Schema& schema) { return *as_avro(schema).parsed().root; }

std::string record_text(std::string_view name, std::string_view fields, std::string_view rest) {
  return absl::StrFormat(R"({"type":"record","name":"%s","fields":[%s]%s})", name, fields, rest);
}

std::string field_text(std::string_view name, std::string_view type, std::string_view rest) {
  return absl::StrFormat(R"({"name":"%s","type":%s%s})", name, type, rest);
}

std::string array_text(std::string_view items) {
  return absl::StrFormat(R"({"type":"array","items":%s})", items);
}

std::string varlong(int64_t value) {
  ByteWriter writer;
  writer.write_varlong(value);
  return writer.take();
}

}  // namespace barnabas::schema::avro
