// The readable JSON forms of logical types:
//
//   decimal            12.50                        uuid on fixed      "123e4567-e89b-..."
//   date               "2024-02-29"                 time-*             "13:45:00.250"
//   timestamp-*        "2024-02-29T13:45:00.250Z"   local-timestamp-*  the same without the Z
//
// The append functions return false, and append nothing, if a value has no such form. It is then
// printed as its underlying type.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "schema/avro/node.h"

namespace barnabas::schema::avro {

// Ignores a logical type that is unknown or does not suit the node, as the specification asks.
void set_logical_type(Node& node, const JsonValue& definition);

bool append_time(std::string& out, const Node& node, int64_t value);
// Accepts any UTC offset for a timestamp, and fewer digits after the point.
absl::StatusOr<int64_t> parse_time(const Node& node, const std::string& text);

bool append_decimal(std::string& out, const Node& node, std::string_view bytes);
// Returns big-endian two's complement bytes. Never rounds.
absl::StatusOr<std::string> parse_decimal(const Node& node, std::string_view number);
// Whether a string, which stands for a decimal's bytes, was more likely meant as its digits.
bool looks_like_decimal(std::string_view text);

void append_uuid(std::string& out, std::string_view bytes);
std::optional<std::string> parse_uuid(const std::string& text);

}  // namespace barnabas::schema::avro
