// Protobuf schemas, in proto2 or proto3 syntax, or of edition 2023.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <string_view>
#include <vector>

#include "schema/schema.h"

namespace barnabas::schema {

// `text` is a .proto file or a base64 FileDescriptorProto. An import resolves to a reference of
// that name, direct or not, or else to a built-in file.
//
// kNew applies protoc's rules, except those on custom options and on JSON names outside an edition.
// kStored needs little more than valid syntax: even imports and types may be missing. A field of a
// missing type is an unenforceable part.
absl::StatusOr<SchemaPtr> parse_protobuf(std::string_view text,
                                         const std::vector<Reference>& references,
                                         Strictness strictness);

// The base64 FileDescriptorProto of a schema from parse_protobuf(), for `format=serialized`. It
// omits options that have no definition or an invalid value.
std::string serialized_descriptor(const Schema& schema);

}  // namespace barnabas::schema
