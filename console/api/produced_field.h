// The key or the value of a record that a user produces, and its way through the topic's schema.

#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "console/access/registry_link.h"

namespace barnabas::console {

struct ProducedField {
  client::RecordPart part;
  std::optional<std::string> bytes = {};  // JSON, if `schema` has a subject
  client::VersionName schema = {};
  std::string message = {};   // of a Protobuf schema
  bool is_unchecked = false;  // the user sends the bytes whether they fit or not
};

using ProducedHeaders = std::vector<std::pair<std::string, std::string>>;

// Encodes a field that names a schema. Refuses the bytes if the topic has a schema that they do
// not fit, or if that is not known. Adds remarks for the user to `notes`.
client::Result<void> apply_schema(const std::function<RegistryLink&()>& registry,
                                  const std::string& topic, const ProducedHeaders& headers,
                                  ProducedField& field, std::vector<std::string>& notes);

}  // namespace barnabas::console
