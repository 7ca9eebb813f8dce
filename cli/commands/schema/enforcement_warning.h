// Warns of schemas that strict validation cannot fully check, when a command turns it on. The
// controllers decide a topic's settings, and they have no schemas.

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/framework/command.h"

namespace barnabas::cli {

// `configs` are pairs of a key and a value.
bool sets_schema_validation(const auto& configs) {
  for (const auto& [key, value] : configs) {
    if (std::string_view(key).starts_with("confluent.") || key == "schema.validation.level")
      return true;
  }
  return false;
}

// `version` is such as "orders-value:3".
void warn_of_unenforceable_part(const Output& output, const std::string& version,
                                const std::string& cause);
// Call it after the change. It also warns if the schemas could not be read.
void warn_of_unenforceable_schemas(const Context& context, const std::vector<std::string>& topics);

}  // namespace barnabas::cli
