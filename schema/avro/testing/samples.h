// Short ways to write schemas and payloads in tests.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <string>
#include <string_view>
#include <vector>

#include "schema/avro/node.h"
#include "schema/schema.h"

namespace barnabas::schema::avro {

// Aborts if a new schema with this text would be refused.
SchemaPtr must_parse(std::string_view text, const std::vector<Reference>& references = {});
const Node& root_of(const Schema& schema);

// `rest` is more keys of the object, each with a comma before it.
std::string record_text(std::string_view name, std::string_view fields, std::string_view rest = "");
std::string field_text(std::string_view name, std::string_view type, std::string_view rest = "");
std::string array_text(std::string_view items);

std::string varlong(int64_t value);

// The value, or else the error with its code.
inline std::string outcome(const absl::StatusOr<std::string>& result) {
  return result.ok() ? *result : result.status().ToString();
}

}  // namespace barnabas::schema::avro
