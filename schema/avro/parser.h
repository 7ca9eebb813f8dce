// Builds the graph of types from a schema's JSON.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "schema/avro/node.h"
#include "schema/schema.h"

namespace barnabas::schema::avro {

// Of a full name, a field name or a symbol. Comparing two names counts as one step.
inline constexpr size_t kMaxNameBytes = 1024;

// The named types of the referenced schemas, by full name.
using ImportedTypes = absl::flat_hash_map<std::string_view, const Node*>;

struct Parsed {
  const Node* root = nullptr;
  std::vector<std::unique_ptr<Node>> nodes;  // may point to imported types
  std::string text;                          // the stored form
};

// Parsing the result's text gives the same types and the same text. `imported_bytes` is the size of
// the referenced schemas.
absl::StatusOr<Parsed> parse_types(std::string_view text, const ImportedTypes& imported,
                                   size_t imported_bytes, Strictness strictness);
// Every reason for which kNew would refuse a stored text.
absl::StatusOr<std::set<std::string>> list_violations(std::string_view text,
                                                      const ImportedTypes& imported,
                                                      size_t imported_bytes);

}  // namespace barnabas::schema::avro
