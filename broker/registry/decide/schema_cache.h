// Parsed schemas. An entry is keyed by the identity of its text and of its parsed references, so it
// cannot go stale when the store changes. Not thread-safe: give each worker its own.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "schema/schema.h"

namespace barnabas::registry {

// Of text. The parsed form is some ten times larger.
inline constexpr size_t kSchemaCacheBytes = 4 << 20;
// The size that even the shortest schema or reference counts for.
inline constexpr size_t kSchemaOverheadBytes = 256;

class SchemaCache {
 public:
  explicit SchemaCache(size_t max_bytes = kSchemaCacheBytes) : max_bytes_(max_bytes) {}

  // Parses with Strictness::kStored, unless it has the result.
  absl::StatusOr<schema::SchemaPtr> parse(schema::SchemaType type,
                                          const std::shared_ptr<const std::string>& text,
                                          const std::vector<schema::Reference>& references);
  size_t bytes() const { return bytes_; }

 private:
  using Inputs = std::tuple<std::shared_ptr<const std::string>, schema::SchemaType,
                            std::vector<std::pair<std::string, schema::SchemaPtr>>>;

  const size_t max_bytes_;
  size_t bytes_ = 0;
  std::map<Inputs, schema::SchemaPtr> entries_;
};

}  // namespace barnabas::registry
