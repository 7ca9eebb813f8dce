// Resolves the names of a syntax tree against its own types and those of its imports.

#pragma once

#include <absl/container/flat_hash_set.h>
#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <memory>
#include <string>
#include <string_view>

#include "schema/protobuf/source.h"
#include "schema/protobuf/types.h"
#include "schema/schema.h"

namespace barnabas::schema::protobuf {

// The symbols of a file and of all that it imports.
struct Names {
  // Searches from `scope` outwards, for a type or for an extension. Null if there is none.
  const Symbol* resolve(std::string_view name, std::string_view scope, bool is_type) const;

  absl::flat_hash_map<std::string_view, const Symbol*> symbols;
  absl::flat_hash_set<const Types*> visible;  // through direct and public imports
};

struct Linked {
  std::unique_ptr<Types> types;
  Names names;
};

// Returns null for an unknown path.
using FindImport = absl::FunctionRef<const Types*(const std::string& path)>;

// Also rewrites `source.file`: every field gets its `type`, and type names become fully qualified.
absl::StatusOr<Linked> link(Source& source, FindImport find_import, Strictness strictness);

}  // namespace barnabas::schema::protobuf
