// The inputs and the result of a decision.
//
// A decision changes nothing. The caller runs one write at a time: it appends the records as one
// atomic batch, and responds after they are committed and replayed.

#pragma once

#include <absl/status/status.h>

#include <functional>
#include <string>

#include "broker/registry/decide/limits.h"
#include "broker/registry/decide/schema_cache.h"
#include "broker/registry/state/store.h"

namespace barnabas::registry {

struct Environment {
  const Store& store;
  SchemaCache& cache;  // saves time, and never changes a result
  Limits limits = {};
  // Whether the client may read a subject. Listings omit the others, and references to them fail.
  std::function<bool(const std::string& subject)> is_visible = [](const auto&) { return true; };
  // Whether a topic decodes its records against a subject. It may take time for each such topic.
  std::function<bool(const std::string& subject)> is_strictly_validated = [](const auto&) {
    return false;
  };
  // Asked before each parse and comparison, so that the caller can enforce a deadline.
  std::function<bool()> is_cancelled = [] { return false; };
};

template <class Result>
struct Decision {
  Result result;
  Records records = {};
};

}  // namespace barnabas::registry
