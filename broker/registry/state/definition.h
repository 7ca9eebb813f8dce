// The content that an id stands for: a schema's type, text, references, metadata and rule set.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/registry/state/contract.h"
#include "broker/registry/state/json_fields.h"

namespace barnabas::registry {

inline constexpr char kDefaultSchemaType[] = "AVRO";

struct SchemaReference {
  std::string name;
  std::string subject;  // as it was sent: relative to the referrer's context
  int32_t version = 0;

  bool operator==(const SchemaReference&) const = default;
};

struct Definition {
  std::string type = kDefaultSchemaType;  // a foreign registry may have had plug-ins for others
  std::shared_ptr<const std::string> text = {};
  std::vector<SchemaReference> references = {};
  Contract contract = {};
  std::string guid = {};

  // Ignores the GUID, which another registry may have computed in another way.
  bool has_content_of(const Definition& other) const;
  // The bytes that it holds besides the text.
  size_t extra_bytes() const;
};

// The MD5 of the content, printed as a UUID.
std::string compute_guid(const Definition& definition);

// Reads the field "references" of a record or a request.
absl::StatusOr<std::vector<SchemaReference>> read_references(Fields& fields);
// Adds the fields that records and responses share.
JsonObject& add_definition(JsonObject& out, const Definition& definition);

}  // namespace barnabas::registry
