// Protobuf's wire format, and the text of its numbers.

#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "schema/protobuf/types.h"

namespace barnabas::schema::protobuf {

enum class WireType : uint8_t { kVarint, kFixed64, kLength, kGroup, kGroupEnd, kFixed32 };
enum class WireError { kNone, kBadTag, kCutOff, kUnmatchedGroup, kTooDeep };

// One field on the wire.
struct Item {
  int number = 0;
  WireType wire_type = WireType::kLength;
  uint64_t bits = 0;            // of a number
  std::string_view bytes = {};  // of a string, a message, a group or a packed list
};

WireType wire_type_of(FieldType type);
// A repeated number may be packed or not, whatever its declaration says.
inline bool is_packed_list(const Field& field, const Item& item) {
  return item.wire_type == WireType::kLength && field.is_repeated && field.is_number();
}

// These two remove what they read from `in`. `depth` counts the enclosing messages.
bool read_number(std::string_view& in, WireType wire_type, uint64_t& bits);
WireError read_item(std::string_view& in, Item& item, int depth);

struct FieldValues {
  const Field* field = nullptr;
  std::vector<Item> items;
};

// The fields that are set in a message, by number. As in every Protobuf library, `parts` are merged
// and the last member of a oneof wins. Skips unknown fields, numbers that a closed enum lacks, and
// anything malformed.
std::vector<FieldValues> read_fields(const Types& types, const Message& message,
                                     std::span<const Item> parts);
// Visits each element of a repeated field, or the value of another, until `visit` returns false.
// Only a message has several parts.
void for_each_value(const FieldValues& values,
                    absl::FunctionRef<bool(std::span<const Item> parts)> visit);

void put_varint(std::string& out, uint64_t value);
void put_number(std::string& out, FieldType type, uint64_t bits);
void put_number_field(std::string& out, const Field& field, uint64_t bits);
// For a string, a message, a group or a packed list.
void put_bytes_field(std::string& out, const Field& field, std::string_view bytes);

// A decimal number, "true", "false", "inf", "-inf" or "nan".
std::string number_text(FieldType type, uint64_t bits);
// The reverse. An integer may have an exponent, or a fraction of zero. Empty if it does not fit.
std::optional<uint64_t> parse_number(FieldType type, const std::string& text);
// Null unless the field is an enum with a name for `bits`.
const std::string* enum_value_name(const Field& field, uint64_t bits);

}  // namespace barnabas::schema::protobuf
