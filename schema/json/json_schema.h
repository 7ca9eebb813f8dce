// JSON Schema: drafts 4, 6, 7, 2019-09 and 2020-12. Without $schema, a schema follows draft 7.

#pragma once

#include <absl/status/statusor.h>

#include <string_view>
#include <vector>

#include "schema/schema.h"

namespace barnabas::schema {

// A $ref finds a reference by its name or its $id. The drafts' meta-schemas are built in.
//
// "format", the "content..." keywords and the keywords of other drafts are annotations. A pattern
// that cannot be run is accepted, and with kStored so is an invalid keyword. Both are
// unenforceable parts.
//
// record_name() is the "title". to_json() does not validate, and from_json() validates as far as it
// can.
absl::StatusOr<SchemaPtr> parse_json_schema(std::string_view text,
                                            const std::vector<Reference>& references,
                                            Strictness strictness);

}  // namespace barnabas::schema
