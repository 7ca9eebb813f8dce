#include "schema/avro/avro_schema.h"

#include <absl/strings/str_format.h>

#include "common/bytes.h"
#include "common/status.h"
#include "schema/avro/compatibility.h"
#include "schema/avro/decoder.h"
#include "schema/avro/encoder.h"
#include "schema/avro/printer.h"

namespace barnabas::schema::avro {
namespace {

std::string with_length(std::string_view bytes) {
  char length[kMaxVarlongSize];
  return std::string(length, put_uvarint(length, zigzag(std::ssize(bytes)))).append(bytes);
}

}  // namespace

std::string AvroSchema::normalized_text() const { return sort_properties(text()); }

absl::StatusOr<std::vector<Break>> AvroSchema::breaks_reading(const Schema& writer) const {
  if (writer.type() != SchemaType::kAvro) {
    return absl::InvalidArgumentError("the writer's schema is not an Avro schema");
  }
  return find_breaks(*parsed_.root, *as_avro(writer).parsed_.root);
}

absl::StatusOr<std::string> AvroSchema::record_name(std::string_view payload) const {
  ASSIGN_OR_RETURN(const Node* node, payload_type(*parsed_.root, payload));
  if (node->named) return node->named->full_name;
  return absl::InvalidArgumentError(
      absl::StrFormat("a value of the Avro type %s has no record name", node->name()));
}

absl::Status AvroSchema::validate(std::string_view payload) const {
  if (is_raw_) return check_payload(*parsed_.root, with_length(payload));
  return check_payload(*parsed_.root, payload);
}

absl::StatusOr<std::string> AvroSchema::to_json(std::string_view payload) const {
  if (is_raw_) return payload_to_json(*parsed_.root, with_length(payload));
  return payload_to_json(*parsed_.root, payload);
}

absl::StatusOr<std::string> AvroSchema::encode(std::string_view json, JsonDialect dialect) const {
  if (json.size() > kMaxRecordJsonBytes) {
    return absl::ResourceExhaustedError(
        absl::StrFormat("the JSON is longer than %d bytes", kMaxRecordJsonBytes));
  }
  ASSIGN_OR_RETURN(const JsonValue value, parse_json(json, RepeatedKeys::kRefuse));
  Encoder encoder(json.size(), text().size() + imported_bytes_);
  ASSIGN_OR_RETURN(std::string payload, encoder.encode(*parsed_.root, value, dialect));
  if (is_raw_) {
    payload.erase(payload.begin(),
                  1 + std::ranges::find_if(payload, [](char byte) { return (byte & 0x80) == 0; }));
  }
  // Many values of zero bytes are within the budget of their JSON, but not of their payload. A
  // decimal that was given as bytes may exceed its precision.
  RETURN_IF_ERROR(validate(payload));
  return payload;
}

}  // namespace barnabas::schema::avro
