// Avro schemas, with the stored text and the compatibility verdicts of Apache Avro for Java 1.12.
//
// In JSON, a union's value is plain unless another branch could have the same form. Then it is
// wrapped as in Avro's JSON encoding: {"com.example.Refund": {...}}. Bytes are strings of U+0000 to
// U+00FF. logical.h has the forms of decimals, dates and times.

#pragma once

#include <absl/status/statusor.h>

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "schema/schema.h"

namespace barnabas::schema {

// Confluent's serializers write a schema that is only `bytes` without Avro's length.
enum class RootBytes { kWithLength, kRaw };

// `text` may use every named type of `references` and of their references. kStored does not check
// defaults or the spelling of names, and takes the first of two referenced types with one name.
absl::StatusOr<SchemaPtr> parse_avro(std::string_view text,
                                     const std::vector<Reference>& references,
                                     Strictness strictness,
                                     RootBytes root_bytes = RootBytes::kWithLength);

// These two take a schema from parse_avro().

// As Schema::from_json(), in either dialect.
absl::StatusOr<std::string> encode_avro(const Schema& schema, std::string_view json,
                                        JsonDialect dialect);
// Every reason for which kNew would refuse it. The text of a reason stays the same in another
// version of the schema, as long as that has the same name or default.
absl::StatusOr<std::set<std::string>> avro_violations(const Schema& schema);

}  // namespace barnabas::schema
