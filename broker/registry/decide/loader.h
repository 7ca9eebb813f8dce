// Parses and compares schemas for one request, within its limits. Resolves references from the
// store, which may hold missing ones and cycles if a foreign registry wrote it.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>
#include <vector>

#include "broker/registry/decide/environment.h"
#include "broker/registry/decide/errors.h"
#include "schema/schema.h"

namespace barnabas::registry {

struct Parsed {
  schema::SchemaPtr schema = {};
  size_t bytes = 0;  // with all of its references; an upper bound
  size_t depth = 0;  // of its longest chain of references
};

class Loader {
 public:
  explicit Loader(const Environment& env) : env_(env) {}

  absl::StatusOr<Parsed> load(const Version& version) { return load(version, 0); }
  // For a schema that a client sent for `subject`. It bypasses the cache.
  absl::StatusOr<Parsed> parse(const std::string& subject, const Definition& definition,
                               schema::Strictness strictness);
  absl::StatusOr<std::vector<schema::Break>> compare(const Parsed& reader, const Parsed& writer);
  absl::StatusOr<Properties> properties(const Definition& definition);

  // Counts other work of this size against the same limit as parsing.
  absl::Status count_parsed(size_t bytes);
  size_t parsed_bytes() const { return parsed_bytes_; }

 private:
  struct Inputs {
    schema::SchemaType type;
    std::vector<schema::Reference> references = {};
    Parsed parsed = {};  // without the schema yet
  };

  absl::StatusOr<Parsed> load(const Version& version, size_t depth);
  absl::StatusOr<Parsed> load_once(const Version& version, size_t depth);
  absl::StatusOr<Inputs> resolve(const std::string& subject, const Definition& definition,
                                 size_t depth);
  absl::Status count_visited(size_t bytes);

  const Environment& env_;
  std::map<const Version*, Parsed> loaded_;  // without a schema while its references load
  size_t parsed_bytes_ = 0;
  size_t visited_bytes_ = 0;
  size_t comparisons_ = 0;
};

// "version 2 of 'orders-value'"
std::string describe(const std::string& subject, int32_t number);
inline std::string describe(const Version& version) {
  return describe(version.subject, version.number);
}

template <class... Parts>
absl::Status invalid_schema(const Parts&... cause) {
  return refuse(Error::kInvalidSchema, "Invalid schema: ", cause...);
}

}  // namespace barnabas::registry
