// Reads the records of a registry's topic, _schemas, to learn the schema of each id.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cli/commands/mirror/verify/facts.h"

namespace barnabas::cli::verify {

class SchemaLog {
 public:
  // In the order of the log. It ignores other records than those of schemas, and malformed ones.
  void add(int64_t offset, std::string_view key, std::optional<std::string_view> value);
  std::map<SchemaId, StoredSchema> by_id() const;

 private:
  struct Version {
    int64_t offset = 0;
    int32_t id = 0;
    size_t text_hash = 0;
    std::optional<size_t> normalized_hash;
  };

  std::map<std::pair<std::string, int32_t>, Version> versions_;  // by subject and version
};

}  // namespace barnabas::cli::verify
