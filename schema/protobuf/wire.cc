#include "schema/protobuf/wire.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <bit>
#include <charconv>
#include <cmath>
#include <cstring>
#include <map>

#include "common/varint.h"
#include "schema/exact_values.h"
#include "schema/limits.h"

namespace barnabas::schema::protobuf {
namespace {

static_assert(std::endian::native == std::endian::little);

bool read_varint(std::string_view& in, uint64_t& value) {
  if (!in.empty() && static_cast<unsigned char>(in[0]) < 0x80) {
    value = static_cast<unsigned char>(in[0]);
    in.remove_prefix(1);
    return true;
  }
  const char* end = get_uvarint64(in.data(), in.data() + in.size(), value);
  if (end != nullptr) in.remove_prefix(end - in.data());
  return end != nullptr;
}

// Also returns the end of a group.
WireError read_any_item(std::string_view& in, Item& item, int depth) {
  const size_t before = in.size();
  uint64_t tag = 0;
  if (!read_varint(in, tag)) return WireError::kCutOff;
  if (tag < 8 || tag > UINT32_MAX || (tag & 7) > 5 || before - in.size() > kMaxVarintSize) {
    return WireError::kBadTag;
  }
  item = {.number = static_cast<int>(tag >> 3), .wire_type = static_cast<WireType>(tag & 7)};
  switch (item.wire_type) {
    case WireType::kGroupEnd:
      return WireError::kNone;
    case WireType::kLength: {
      uint64_t size = 0;
      if (!read_varint(in, size) || size > in.size()) return WireError::kCutOff;
      item.bytes = in.substr(0, size);
      in.remove_prefix(size);
      return WireError::kNone;
    }
    case WireType::kGroup: {
      if (depth >= kMaxDepth) return WireError::kTooDeep;
      const std::string_view start = in;
      Item inner;
      while (inner.wire_type != WireType::kGroupEnd) {
        item.bytes = start.substr(0, start.size() - in.size());
        const WireError error = read_any_item(in, inner, depth + 1);
        if (error != WireError::kNone) return error;
      }
      return inner.number == item.number ? WireError::kNone : WireError::kUnmatchedGroup;
    }
    default:
      return read_number(in, item.wire_type, item.bits) ? WireError::kNone : WireError::kCutOff;
  }
}

void put_tag(std::string& out, int number, WireType wire_type) {
  put_varint(out, static_cast<uint64_t>(number) << 3 | static_cast<uint64_t>(wire_type));
}

bool is_zero(const Field& field, const Item& item) {
  if (field.is_text()) return item.bytes.empty();
  const bool is_narrow = field.type == FieldProto::TYPE_INT32 ||
                         field.type == FieldProto::TYPE_UINT32 ||
                         field.type == FieldProto::TYPE_SINT32 || field.enumeration != nullptr;
  return (is_narrow ? static_cast<uint32_t>(item.bits) : item.bits) == 0;
}

// A map's entry is unknown as a whole if its value is.
bool is_unknown_value(const Field& field, const Item& item) {
  if (!field.is_map()) return field.is_outside_enum(item.bits);
  const Field& mapped = field.message->fields[1];
  Item part;
  for (std::string_view in = item.bytes;
       mapped.enumeration != nullptr && read_item(in, part, 0) == WireError::kNone;) {
    if (part.number == mapped.number && mapped.is_outside_enum(part.bits)) return true;
  }
  return false;
}

template <typename Float>
std::string float_text(Float value) {
  if (std::isnan(value)) return "nan";
  if (value == 0 && std::signbit(value)) return "-0.0";
  char text[32];
  // A large whole number needs an exponent, or parsers take it for an integer that overflows.
  const auto end = std::abs(value) < 1e15
                       ? std::to_chars(text, std::end(text), value)
                       : std::to_chars(text, std::end(text), value, std::chars_format::scientific);
  return std::string(text, end.ptr);
}

template <typename Integer>
std::optional<uint64_t> integer_bits(const std::string& text, bool is_zigzag = false) {
  const std::optional<Integer> value = exact_integer<Integer>(text);
  if (!value) return std::nullopt;
  return is_zigzag ? zigzag(static_cast<int64_t>(*value)) : static_cast<uint64_t>(*value);
}

}  // namespace

WireType wire_type_of(FieldType type) {
  switch (type) {
    case FieldProto::TYPE_DOUBLE:
    case FieldProto::TYPE_FIXED64:
    case FieldProto::TYPE_SFIXED64:
      return WireType::kFixed64;
    case FieldProto::TYPE_FLOAT:
    case FieldProto::TYPE_FIXED32:
    case FieldProto::TYPE_SFIXED32:
      return WireType::kFixed32;
    case FieldProto::TYPE_STRING:
    case FieldProto::TYPE_BYTES:
    case FieldProto::TYPE_MESSAGE:
      return WireType::kLength;
    case FieldProto::TYPE_GROUP:
      return WireType::kGroup;
    default:
      return WireType::kVarint;
  }
}

bool read_number(std::string_view& in, WireType wire_type, uint64_t& bits) {
  if (wire_type == WireType::kVarint) return read_varint(in, bits);
  const size_t size = wire_type == WireType::kFixed32 ? 4 : 8;
  if (in.size() < size) return false;
  bits = 0;
  std::memcpy(&bits, in.data(), size);
  in.remove_prefix(size);
  return true;
}

WireError read_item(std::string_view& in, Item& item, int depth) {
  const WireError error = read_any_item(in, item, depth);
  const bool is_stray_end = error == WireError::kNone && item.wire_type == WireType::kGroupEnd;
  return is_stray_end ? WireError::kUnmatchedGroup : error;
}

std::vector<FieldValues> read_fields(const Types& types, const Message& message,
                                     std::span<const Item> parts) {
  std::map<int, FieldValues> fields;
  absl::flat_hash_map<int, int> oneof_choices;
  for (const Item& part : parts) {
    Item item;
    for (std::string_view in = part.bytes; read_item(in, item, 0) == WireError::kNone;) {
      const Field* field = types.find_field(message, item.number);
      if (field == nullptr) continue;
      const bool is_packed = is_packed_list(*field, item);
      if (is_packed ? item.bytes.empty() : item.wire_type != wire_type_of(field->type)) continue;
      if (!is_packed && is_unknown_value(*field, item)) continue;
      if (field->oneof >= 0) {
        const int previous = std::exchange(oneof_choices[field->oneof], item.number);
        if (previous != item.number) fields.erase(previous);
      }
      FieldValues& values = fields[item.number];
      values.field = field;
      if (!field->is_repeated && field->message == nullptr) values.items.clear();
      values.items.push_back(item);
      if (!field->has_presence && is_zero(*field, item)) fields.erase(item.number);
    }
  }
  std::vector<FieldValues> sorted;
  for (auto& [number, values] : fields) sorted.push_back(std::move(values));
  return sorted;
}

void for_each_value(const FieldValues& values,
                    absl::FunctionRef<bool(std::span<const Item> parts)> visit) {
  if (!values.field->is_repeated) {
    visit(values.items);
    return;
  }
  for (const Item& item : values.items) {
    if (!is_packed_list(*values.field, item)) {
      if (!visit({&item, 1})) return;
      continue;
    }
    Item element{.wire_type = wire_type_of(values.field->type)};
    for (std::string_view in = item.bytes; read_number(in, element.wire_type, element.bits);) {
      if (!values.field->is_outside_enum(element.bits) && !visit({&element, 1})) return;
    }
  }
}

void put_varint(std::string& out, uint64_t value) {
  char bytes[kMaxVarlongSize];
  out.append(bytes, put_uvarint(bytes, value));
}

void put_number(std::string& out, FieldType type, uint64_t bits) {
  const WireType wire_type = wire_type_of(type);
  if (wire_type == WireType::kVarint) return put_varint(out, bits);
  out.append(reinterpret_cast<const char*>(&bits), wire_type == WireType::kFixed32 ? 4 : 8);
}

void put_number_field(std::string& out, const Field& field, uint64_t bits) {
  put_tag(out, field.number, wire_type_of(field.type));
  put_number(out, field.type, bits);
}

void put_bytes_field(std::string& out, const Field& field, std::string_view bytes) {
  const bool is_group = field.type == FieldProto::TYPE_GROUP;
  put_tag(out, field.number, is_group ? WireType::kGroup : WireType::kLength);
  if (!is_group) put_varint(out, bytes.size());
  out += bytes;
  if (is_group) put_tag(out, field.number, WireType::kGroupEnd);
}

std::string number_text(FieldType type, uint64_t bits) {
  const auto narrow = static_cast<uint32_t>(bits);
  switch (type) {
    case FieldProto::TYPE_DOUBLE:
      return float_text(std::bit_cast<double>(bits));
    case FieldProto::TYPE_FLOAT:
      return float_text(std::bit_cast<float>(narrow));
    case FieldProto::TYPE_BOOL:
      return bits != 0 ? "true" : "false";
    case FieldProto::TYPE_INT64:
    case FieldProto::TYPE_SFIXED64:
      return absl::StrCat(static_cast<int64_t>(bits));
    case FieldProto::TYPE_UINT64:
    case FieldProto::TYPE_FIXED64:
      return absl::StrCat(bits);
    case FieldProto::TYPE_UINT32:
    case FieldProto::TYPE_FIXED32:
      return absl::StrCat(narrow);
    case FieldProto::TYPE_SINT32:
      return absl::StrCat(unzigzag(narrow));
    case FieldProto::TYPE_SINT64:
      return absl::StrCat(unzigzag(bits));
    default:
      return absl::StrCat(static_cast<int32_t>(narrow));
  }
}

std::optional<uint64_t> parse_number(FieldType type, const std::string& text) {
  switch (type) {
    case FieldProto::TYPE_DOUBLE: {
      double value = 0;
      if (!absl::SimpleAtod(text, &value)) return std::nullopt;
      return std::bit_cast<uint64_t>(value);
    }
    case FieldProto::TYPE_FLOAT: {
      float value = 0;
      if (!absl::SimpleAtof(text, &value)) return std::nullopt;
      return std::bit_cast<uint32_t>(value);
    }
    case FieldProto::TYPE_BOOL:
      if (text != "true" && text != "false") return std::nullopt;
      return text == "true" ? 1 : 0;
    case FieldProto::TYPE_INT64:
    case FieldProto::TYPE_SFIXED64:
    case FieldProto::TYPE_SINT64:
      return integer_bits<int64_t>(text, type == FieldProto::TYPE_SINT64);
    case FieldProto::TYPE_UINT64:
    case FieldProto::TYPE_FIXED64:
      return integer_bits<uint64_t>(text);
    case FieldProto::TYPE_UINT32:
    case FieldProto::TYPE_FIXED32:
      return integer_bits<uint32_t>(text);
    default:
      return integer_bits<int32_t>(text, type == FieldProto::TYPE_SINT32);
  }
}

const std::string* enum_value_name(const Field& field, uint64_t bits) {
  if (field.enumeration == nullptr) return nullptr;
  const auto found = field.enumeration->names.find(static_cast<int32_t>(bits));
  return found == field.enumeration->names.end() ? nullptr : &found->second;
}

}  // namespace barnabas::schema::protobuf
