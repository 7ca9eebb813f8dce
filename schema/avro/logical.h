// The readable JSON forms of logical types:
//
//   decimal            12.50 (decimals.h)           uuid on fixed      "123e4567-e89b-..."
//   date               "2024-02-29"                 time-*             "13:45:00.250"
//   timestamp-*        "2024-02-29T13:45:00.250Z"   local-timestamp-*  the same without the Z
//   duration           "P14M3DT4.005S"
//
// The append functions return false, and append nothing, if a value has no such form. It is then
// printed as its underlying type.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "schema/avro/node.h"

namespace barnabas::schema::avro {

// Ignores a logical type that is unknown or does not suit the node, as the specification asks.
void set_logical_type(Node& node, const JsonValue& definition);

bool append_time(std::string& out, const Node& node, int64_t value);
// Accepts any UTC offset for a timestamp, and fewer digits after the point.
absl::StatusOr<int64_t> parse_time(const Node& node, const std::string& text);
// Whether it is a time of day, or in the years 1 to 9999. Many readers fail on other values.
bool is_valid_time(const Node& node, int64_t value);

bool is_uuid_text(const std::string& text);

// For the logical types on bytes and on a fixed type.
bool append_logical_bytes(std::string& out, const Node& node, std::string_view bytes);
// NOT_FOUND if `text` does not have the readable form at all.
absl::StatusOr<std::string> parse_logical_bytes(const Node& node, const std::string& text);

}  // namespace barnabas::schema::avro
