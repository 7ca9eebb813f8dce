// Parses a schema together with the schemas that it refers to.

#pragma once

#include <functional>
#include <string>

#include "client/registry/registry_client.h"
#include "client/registry/schema_version.h"

namespace barnabas::client {

// Of one schema with all of its references. schema::kMaxReferences limits their number.
inline constexpr size_t kMaxReferenceDepth = 64;
inline constexpr size_t kMaxLoadedBytes = 16 << 20;

struct LoadedSchema {
  schema::SchemaPtr parsed;
  size_t bytes = 0;  // of the texts, with an allowance for each
};

using FetchVersion = std::function<Result<SchemaVersion>(const std::string& subject, int32_t)>;

Result<LoadedSchema> load_schema(const SchemaVersion& version, const FetchVersion& fetch,
                                 schema::Strictness strictness = schema::Strictness::kStored);
// Fetches from `registry`, which must outlive the function.
FetchVersion versions_of(RegistryClient& registry);

}  // namespace barnabas::client
