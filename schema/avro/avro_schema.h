// The Schema that parse_avro() returns.

#pragma once

#include <string>
#include <utility>
#include <vector>

#include "schema/avro/parser.h"
#include "schema/schema.h"

namespace barnabas::schema::avro {

class AvroSchema final : public Schema {
 public:
  AvroSchema(Parsed parsed, std::vector<SchemaPtr> references, size_t imported_bytes, bool is_raw)
      : parsed_(std::move(parsed)),
        references_(std::move(references)),
        imported_bytes_(imported_bytes),
        is_raw_(is_raw) {}

  const Parsed& parsed() const { return parsed_; }
  const std::vector<SchemaPtr>& references() const { return references_; }

  SchemaType type() const override { return SchemaType::kAvro; }
  const std::string& text() const override { return parsed_.text; }
  std::string normalized_text() const override;
  absl::StatusOr<std::vector<Break>> breaks_reading(const Schema& writer) const override;
  // Of a union, the name of the payload's branch.
  absl::StatusOr<std::string> record_name(std::string_view payload) const override;
  absl::Status validate(std::string_view payload) const override;
  absl::StatusOr<std::string> to_json(std::string_view payload) const override;
  absl::StatusOr<std::string> from_json(std::string_view json, std::string_view) const override {
    return encode(json, JsonDialect::kReadable);
  }
  absl::StatusOr<std::string> encode(std::string_view json, JsonDialect dialect) const;

 private:
  const Parsed parsed_;
  const std::vector<SchemaPtr> references_;  // they own the imported types
  const size_t imported_bytes_;
  const bool is_raw_;  // a payload is bytes without their length
};

// `schema` has the type kAvro.
inline const AvroSchema& as_avro(const Schema& schema) {
  return static_cast<const AvroSchema&>(schema);
}

}  // namespace barnabas::schema::avro
