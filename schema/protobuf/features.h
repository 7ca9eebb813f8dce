// The features of edition 2023. The syntaxes proto2 and proto3 are each a fixed set of them.

#pragma once

#include <absl/status/status.h>

#include <optional>

#include "schema/protobuf/option_value.h"
#include "schema/protobuf/source.h"

namespace barnabas::schema::protobuf {

enum class Presence : uint8_t { kExplicit, kImplicit, kRequired };

// Empty: not set.
struct Features {
  std::optional<Presence> presence = {};
  std::optional<bool> has_closed_enums = {};
  std::optional<bool> is_packed = {};
  std::optional<Utf8> utf8 = {};
  std::optional<bool> is_delimited = {};
  std::optional<bool> has_unique_json_names = {};

  // Takes from `outer` what is not set.
  Features within(const Features& outer) const;
};

// Those that an element's own options set. It ignores invalid ones, and all outside an edition.
Features own_features(const Source& source, const Options& options);
// All are set.
Features file_features(const Source& source);

// These apply to new schemas.

// Every feature of the file has a known name and value, and is on an element that takes it.
absl::Status check_features(const Source& source);
// The rules of an edition for a field.
absl::Status check_edition_field(const Source& source, const FieldProto& proto, const Field& field);
absl::Status check_json_names(const Source& source, const pb::DescriptorProto& message);

}  // namespace barnabas::schema::protobuf
