// A schema's metadata and rule set. The registry stores and merges them; clients execute the rules.
//
// Each is held as canonical JSON, so that equal ones have equal text: sorted keys and sets, and no
// fields that are null, empty or false. An empty one is the empty string.

#pragma once

#include <map>
#include <string>

#include "schema/json_value.h"

namespace barnabas::registry {

struct Contract {
  std::string metadata = {};
  std::string rule_set = {};

  bool operator==(const Contract&) const = default;
};

using Properties = std::map<std::string, std::string>;

std::string canonical_json(schema::JsonValue value);
// Both are metadata, or both rule sets. A property, tag or rule of `top` replaces the one of `base`
// with the same name.
std::string overlay(const std::string& base, const std::string& top);
Properties properties_of(const std::string& metadata);

}  // namespace barnabas::registry
