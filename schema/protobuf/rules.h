// The rules of the Protobuf language that its parser does not check.

#pragma once

#include <absl/status/status.h>

#include <string_view>

#include "schema/protobuf/source.h"
#include "schema/protobuf/types.h"

namespace barnabas::schema::protobuf {

// These apply to new schemas. Each checks one element, without those nested in it.
absl::Status check_message(const Source& source, const pb::DescriptorProto& message);
absl::Status check_enum(const Source& source, const pb::EnumDescriptorProto& type, bool is_closed);
absl::Status check_field(const Source& source, const FieldProto& proto, const Field& field,
                         std::string_view scope);
absl::Status check_extension(const Source& source, const FieldProto& proto,
                             const Message& extended);

// Refuses a decoded descriptor that no .proto file could have produced, and so cannot be printed.
absl::Status check_descriptor(const Source& source);

// Whether the field's text starts with optional, required or repeated.
bool has_label(const Source& source, const FieldProto& field);

}  // namespace barnabas::schema::protobuf
