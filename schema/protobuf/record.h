// Checks and converts records. A payload is the message indexes, and then the message.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "schema/protobuf/types.h"

namespace barnabas::schema::protobuf {

// The seconds of the years 1 to 9999, and of 10,000 years.
inline constexpr int64_t kMinTimestamp = -62'135'596'800, kMaxTimestamp = 253'402'300'799;
inline constexpr int64_t kMaxDuration = 315'576'000'000;

// A place in a record. It lives on the stack, and only an error spells it out.
struct Path {
  explicit Path(const Message& root) : name(root.name) {}
  Path(const Path& parent, const Field& field)
      : parent(&parent), name(field.name), depth(parent.depth + 1) {}

  // Such as "shop.Order.items[2].name: cause".
  absl::Status error(const std::string& cause,
                     absl::StatusCode code = absl::StatusCode::kInvalidArgument) const;
  // An error if a message here would be nested too deeply or has no definition.
  absl::Status check_entering(const Message& message) const;

  const Path* parent = nullptr;
  std::string_view name;
  int depth = 0;
  int64_t index = -1;                // of a list's element
  const std::string* key = nullptr;  // of a map's value
  // Instead of `index`: the element follows these bytes, and has this field number.
  std::string_view preceding;
  int repeated_number = 0;
};

// Removes the indexes from `payload`, and returns the message that they select.
absl::StatusOr<const Message*> read_indexes(const Types& types, std::string_view& payload);
// `name` may lack the package. Empty means the first message.
absl::StatusOr<const Message*> write_indexes(const Types& types, std::string_view name,
                                             std::string& out);

// Unknown fields and unknown enum numbers are valid. The content of an Any is not checked.
// UNIMPLEMENTED: all is valid but for a field of an undefined type.
absl::Status validate_message(const Types& types, const Message& message, std::string_view bytes,
                              const Path& path);

// Holds base64 where the canonical mapping has no form. An Any of an unknown type is
// {"@type": URL, "@bytes": BASE64}, and a string that is not UTF-8 is {"@bytes": BASE64}.
inline constexpr char kRawBytesKey[] = "@bytes";

// The canonical JSON mapping.
absl::StatusOr<std::string> record_to_json(const Types& types, std::string_view payload);
absl::StatusOr<std::string> record_from_json(const Types& types, std::string_view json,
                                             std::string_view message_name);

}  // namespace barnabas::schema::protobuf
