// All that a registry holds, and the file of `barnabas schema export`.

#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/registry/requests.h"

namespace barnabas::client {

inline constexpr size_t kMaxArchiveBytes = size_t{256} << 20;
// Every context inherits the settings of this one.
inline constexpr char kGlobalScope[] = ":.__GLOBAL:";

struct RegistryArchive {
  std::map<std::string, ScopeSettings> settings;  // of the scopes that have their own
  std::vector<SchemaVersion> versions;            // with the soft-deleted ones
};

// Takes many requests, so it is no snapshot. The API cannot list a subject that has settings but no
// versions; those of `more_scopes` are read too.
Result<RegistryArchive> read_registry(RegistryClient& registry,
                                      const std::vector<std::string>& more_scopes = {});

// JSON, with one line for each scope and version.
std::string archive_text(const RegistryArchive& archive);
absl::StatusOr<RegistryArchive> parse_archive(const std::string& text);

}  // namespace barnabas::client
