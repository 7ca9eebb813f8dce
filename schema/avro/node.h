// The graph of a schema's types. It holds only what comparing and converting need. Docs and custom
// properties stay in the schema's text.

#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/json_value.h"

namespace barnabas::schema::avro {

using JsonKind = JsonValue::Kind;

enum class Type : uint8_t {
  kNull,
  kBoolean,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kBytes,
  kString,
  kArray,
  kMap,
  kUnion,
  kRecord,
  kEnum,
  kFixed,
};

std::string_view type_name(Type type);

enum class Logical : uint8_t {
  kNone,
  kDecimal,
  kBigDecimal,
  kUuid,
  kDuration,
  kDate,
  kTime,
  kTimestamp,
  kLocalTimestamp
};

// A logical type that changes neither decoding nor validation. Only the encoder checks it.
enum class Annotation : uint8_t { kNone, kUuidString, kInvalidDecimal };

struct FieldAlias {
  uint32_t field;
  std::string name;
};

// The parts that only records, enums and fixed types have.
struct Named {
  std::string full_name;
  std::vector<std::string> aliases;       // full names
  std::vector<std::string> members;       // field names or enum symbols
  std::vector<std::string> defaults;      // JSON for each field; empty if it has none
  std::vector<FieldAlias> field_aliases;  // in field order
};

struct Node {
  Type type = Type::kNull;
  Logical logical = Logical::kNone;
  Annotation annotation = Annotation::kNone;
  bool has_default_symbol = false;
  // Of a union: the shape_bit()s that at least one branch has, and that several have.
  uint8_t shapes = 0;
  uint8_t shared_shapes = 0;
  uint32_t scale = 0;                 // the digits after the point, of a decimal or a second
  uint32_t precision = 0;             // of a decimal
  uint32_t size = 0;                  // of a fixed type
  std::vector<const Node*> children;  // field types, branches, or the one type of items or values
  std::vector<uint32_t> by_name;      // member positions; empty if a scan is as quick
  std::unique_ptr<Named> named;

  // The full name, or else the type's name. It identifies a branch of a union.
  std::string_view name() const { return named ? named->full_name : type_name(type); }
  // The kind of JSON value that stands for this type. Not for unions.
  JsonKind shape() const;
  bool is_decimal() const {
    return logical == Logical::kDecimal || logical == Logical::kBigDecimal;
  }
  bool is_time() const { return logical >= Logical::kDate; }

  // The members of a type are its fields, symbols or branches.
  size_t member_count() const { return named ? named->members.size() : children.size(); }
  std::string_view member(size_t i) const {
    return named ? std::string_view(named->members[i]) : children[i]->name();
  }
  // Prepares find(). Returns a name that two members have, if there is one.
  std::optional<std::string_view> index_members();
  std::optional<uint32_t> find(std::string_view member_name) const;
};

constexpr uint8_t shape_bit(JsonKind kind) { return 1U << static_cast<unsigned>(kind); }

// The shared node of a primitive type without properties, or nullptr for any other name.
const Node* find_primitive(std::string_view name);

std::string_view short_name(std::string_view full_name);
std::string_view namespace_of(std::string_view full_name);

// Whether two definitions of a name agree on encoding, logical types and defaults. The named types
// inside them are compared only by name.
bool is_same_definition(const Node& first, const Node& second);

// For messages: "long", "record com.example.Order" or "[null, string]".
std::string describe(const Node& node);

}  // namespace barnabas::schema::avro
