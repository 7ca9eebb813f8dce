// The linked types of one .proto file, for reading records and comparing schemas.
//
// libprotobuf's DescriptorPool is not used. It refuses schemas that registries hold, copies every
// import into each pool, and takes quadratic time for some input.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace barnabas::schema::protobuf {

namespace pb = ::google::protobuf;
using FieldProto = pb::FieldDescriptorProto;
using FieldType = FieldProto::Type;

inline constexpr int kMaxFieldNumber = (1 << 29) - 1;

struct Message;
struct Types;

struct Enum {
  std::string name;  // full
  absl::flat_hash_map<std::string, int32_t> numbers;
  absl::flat_hash_map<int32_t, std::string> names;  // the first of several aliases
  bool is_closed = false;  // readers take a number that it lacks for an unknown field
  bool starts_with_zero = false;
};

// The bytes of a string field. Readers of proto2 take any, but its language asks for UTF-8.
enum class Utf8 : uint8_t { kVerified, kExpected, kAnyBytes };

struct Field {
  std::string name;  // "[full.name]" for an extension
  std::string json_name;
  int number = 0;
  FieldType type = FieldProto::TYPE_MESSAGE;  // TYPE_GROUP also for a delimited message
  Utf8 utf8 = Utf8::kVerified;
  const Message* message = nullptr;  // of a message or a group
  const Enum* enumeration = nullptr;
  int oneof = -1;           // in Message::oneofs
  int required_index = -1;  // among the message's required fields
  bool is_repeated = false;
  bool is_packed = false;
  bool has_label = false;  // the text says optional, required or repeated, or an edition implies it
  bool has_presence = false;  // a zero differs from no value

  bool is_required() const { return required_index >= 0; }
  bool is_map() const;
  bool is_text() const { return type == FieldProto::TYPE_STRING || type == FieldProto::TYPE_BYTES; }
  bool is_number() const { return message == nullptr && !is_text(); }
  // Whether a reader takes this value of the field for an unknown field.
  bool is_outside_enum(uint64_t bits) const {
    return enumeration != nullptr && enumeration->is_closed &&
           !enumeration->names.contains(static_cast<int32_t>(bits));
  }
  bool is_null_value() const {
    return enumeration != nullptr && enumeration->name == "google.protobuf.NullValue";
  }
};

// The well-known types have their own JSON forms. kOnlyField is for wrappers, Struct and ListValue.
enum class JsonForm { kObject, kAny, kTimestamp, kDuration, kFieldMask, kOnlyField, kValue };

struct Message {
  std::string name;             // full
  const Types* file = nullptr;  // null for a type that a stored schema uses but does not define
  std::vector<Field> fields;    // sorted by number
  absl::flat_hash_map<std::string_view, const Field*> by_name;  // and by JSON name
  std::vector<std::string> oneofs;
  std::vector<const Message*> nested;
  std::vector<std::pair<int, int>> extension_ranges;  // sorted; the end is excluded
  int required_count = 0;
  bool is_map_entry = false;  // then `fields` are the key and the value
  JsonForm json_form = JsonForm::kObject;

  const Field* find(int number) const {
    const size_t dense = static_cast<size_t>(number) - 1;
    if (dense < fields.size() && fields[dense].number == number) return &fields[dense];
    const auto found = std::ranges::lower_bound(fields, number, {}, &Field::number);
    return found != fields.end() && found->number == number ? &*found : nullptr;
  }
  // Without the package.
  std::string_view local_name() const;
};

// A name that other files can see. Fields, oneofs and methods have none.
struct Symbol {
  enum Kind { kPackage, kMessage, kEnum, kService, kEnumValue, kExtension };

  std::string name;  // full
  Kind kind = kPackage;
  const Types* file = nullptr;
  const Message* message = nullptr;
  const Enum* enumeration = nullptr;
  const Field* extension = nullptr;
};

struct Import {
  std::string path;
  const Types* types = nullptr;
  bool is_public = false;
};

// Elements point at each other and into imported files, which must outlive this one.
struct Types {
  std::string package;
  bool is_edition = false;
  std::vector<Import> imports;
  std::vector<const Types*> files;  // this one, and all that it imports, directly or not
  std::vector<const Message*> top_level;
  std::deque<Message> messages;
  std::deque<Enum> enums;
  std::deque<Field> own_extensions;
  std::deque<Symbol> symbols;
  absl::flat_hash_map<std::string_view, const Message*> messages_by_name;
  // Of all `files`, by the extended message's name and the field number.
  absl::flat_hash_map<std::pair<std::string_view, int>, const Field*> extensions;
  absl::flat_hash_map<std::pair<std::string_view, std::string_view>, const Field*> named_extensions;

  // These three search all `files`, and return null for no match.
  const Message* find_message(std::string_view name) const;
  const Field* find_field(const Message& message, std::string_view name) const;
  const Field* find_field(const Message& message, int number) const {
    const Field* field = message.find(number);
    return field != nullptr || extensions.empty() ? field : find_extension(message, number);
  }

 private:
  const Field* find_extension(const Message& message, int number) const;
};

inline bool Field::is_map() const {
  return is_repeated && type == FieldProto::TYPE_MESSAGE && message->is_map_entry;
}

// The mapped pointer, or null.
template <typename Map, typename Key>
typename Map::mapped_type find_or_null(const Map& map, const Key& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : found->second;
}

// "scope.name", or the name alone in the empty scope.
std::string qualify(std::string_view scope, std::string_view name);
std::string_view last_part(std::string_view name);
// "unit_price" gives "unitPrice".
std::string default_json_name(std::string_view field_name);
// The reverse.
std::string snake_case(std::string_view json_name);
// "unit_price" gives "UnitPriceEntry".
std::string map_entry_name(std::string_view field_name);
// As a schema spells it, such as "sint32" or "map<string, shop.Item>".
std::string type_text(const Field& field);
std::string scalar_name(FieldType type);
JsonForm json_form_of(const Message& message);
// The first field that a record can reach and whose type is not defined. Empty if there is none.
std::string find_undefined_type(const Types& types);

}  // namespace barnabas::schema::protobuf
