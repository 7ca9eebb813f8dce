// The schema types by their names in a registry's API, and their parsers.

#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "schema/schema.h"

namespace barnabas::schema {

inline constexpr SchemaType kSchemaTypes[] = {SchemaType::kAvro, SchemaType::kJson,
                                              SchemaType::kProtobuf};

// "AVRO", "JSON" or "PROTOBUF".
const char* type_name(SchemaType type);
std::optional<SchemaType> type_named(std::string_view name);

absl::StatusOr<SchemaPtr> parse_schema(SchemaType type, std::string_view text,
                                       const std::vector<Reference>& references,
                                       Strictness strictness);

// As Schema::from_json(). The dialect matters only for Avro.
absl::StatusOr<std::string> encode_record(const Schema& schema, std::string_view json,
                                          std::string_view message, JsonDialect dialect);

// The reasons for which kNew would refuse `schema`, in words that compare equal between versions.
// UNIMPLEMENTED for the types whose parser stops at the first reason.
absl::StatusOr<std::set<std::string>> violations_of(const Schema& schema);

// For `format=serialized`: Protobuf's base64 descriptor, and the text of the other types.
std::string serialized_text(const Schema& schema);

}  // namespace barnabas::schema
