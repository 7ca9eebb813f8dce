// Limits on the registry's size and on the work of one request. They apply to requests only: replay
// accepts a log that exceeds them. schema/limits.h has the limits of one schema.

#pragma once

#include <cstddef>

namespace barnabas::registry {

struct Limits {
  // ---- The registry. Soft-deleted versions count, and so do deleted contexts. ----
  size_t subjects = 100'000;
  size_t versions = 200'000;
  size_t contexts = 10'000;
  size_t settings = 200'000;  // configs and modes
  size_t total_bytes = 256 << 20;

  // ---- One subject ----
  size_t subject_bytes = 1024;  // of its qualified name
  size_t versions_per_subject = 5'000;
  size_t contract_bytes = 64 << 10;  // a version's metadata and rules, or a config

  // ---- One request ----
  size_t body_bytes = 4 << 20;
  size_t body_values = 50'000;  // a JSON value of two bytes takes about a hundred in memory
  size_t response_bytes = 32 << 20;
  size_t batch_records = 10'000;
  size_t batch_bytes = 4 << 20;  // of keys and values
  size_t reference_depth = 64;
  size_t comparisons = 2'000;
  // Of schemas and metadata, whether or not the cache has them.
  size_t parsed_bytes = 16 << 20;
  // Each parse and comparison counts its schemas with all of their references.
  size_t visited_bytes = 256 << 20;
  // The part of `parsed_bytes` for finding a schema that another registry printed differently.
  size_t reprinted_bytes = 2 << 20;
};

}  // namespace barnabas::registry
