// The keywords that constrain a value, and how each draft spells them. All others are annotations.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "schema/decimal.h"
#include "schema/json_value.h"

namespace barnabas::schema::json {

enum class Draft : uint8_t { k4, k6, k7, k2019, k2020 };

// The draft that a value of $schema names.
std::optional<Draft> draft_named(std::string_view uri);

// A set of types.
using Types = uint8_t;
inline constexpr Types kNull = 1, kBoolean = 2, kObject = 4, kArray = 8, kString = 16;
// Such as 1, 1.0 and 1.5. Draft 4 counts only the first as an integer.
inline constexpr Types kInteger = 32, kWholeNumber = 64, kFraction = 128;
inline constexpr Types kNumber = kInteger | kWholeNumber | kFraction, kAnyType = 255;

Types type_of(const JsonValue& value);
// 0 if `name` is unknown.
Types type_named(std::string_view name, Draft draft);
// Such as "null or string".
std::string describe_types(Types types);

// With their meaning in draft 2020-12.
enum class Keyword : uint8_t {
  kUnsupported,  // any keyword that cannot be evaluated
  kRef,
  kDynamicRef,
  kAllOf,
  kAnyOf,
  kOneOf,
  kNot,
  kIf,
  kThen,
  kElse,
  kDependentSchemas,
  kDependentRequired,
  kType,
  kConst,
  kEnum,
  kMultipleOf,
  kMaximum,
  kExclusiveMaximum,
  kMinimum,
  kExclusiveMinimum,
  kMaxLength,
  kMinLength,
  kPattern,
  kMaxItems,
  kMinItems,
  kUniqueItems,
  kPrefixItems,
  kItems,
  kContains,
  kMaxContains,
  kMinContains,
  kUnevaluatedItems,
  kMaxProperties,
  kMinProperties,
  kRequired,
  kProperties,
  kPatternProperties,
  kAdditionalProperties,
  kPropertyNames,
  kUnevaluatedProperties,
  kDefinitions,
};
using enum Keyword;

// Whether its schemas apply to the value itself, and not to a part of it.
inline bool applies_in_place(Keyword keyword) {
  return keyword >= kRef && keyword <= kDependentRequired;
}

// The form of a keyword's value.
enum class Shape : uint8_t { kSchema, kSchemaList, kSchemaMap, kNumeric, kCount, kOther };

struct Spelling {
  const char* name;
  Keyword keyword;
  Shape shape;
  Draft first = Draft::k4;
  Draft last = Draft::k2020;
};

// nullptr for an annotation.
const Spelling* find_spelling(const JsonMember& member, Draft draft);
const char* keyword_name(Keyword keyword, Draft draft);

// A limit on a number, or on the size of a string, an array or an object.
struct Bound {
  Keyword keyword;
  Types types;
  const char* kind;  // the start of Break::kind
  int direction;     // 1 for an upper limit, -1 for a lower one
  bool is_exclusive = false;

  bool admits(const Decimal& limit, const Decimal& value) const {
    return value.compare(limit) * direction < (is_exclusive ? 0 : 1);
  }
};

inline constexpr Bound kBounds[] = {
    {kMaximum, kNumber, "MAXIMUM", 1},
    {kExclusiveMaximum, kNumber, "EXCLUSIVE_MAXIMUM", 1, true},
    {kMinimum, kNumber, "MINIMUM", -1},
    {kExclusiveMinimum, kNumber, "EXCLUSIVE_MINIMUM", -1, true},
    {kMaxLength, kString, "MAX_LENGTH", 1},
    {kMinLength, kString, "MIN_LENGTH", -1},
    {kMaxItems, kArray, "MAX_ITEMS", 1},
    {kMinItems, kArray, "MIN_ITEMS", -1},
    {kMaxProperties, kObject, "MAX_PROPERTIES", 1},
    {kMinProperties, kObject, "MIN_PROPERTIES", -1},
};

}  // namespace barnabas::schema::json
