#include "schema/json/keywords.h"

#include <absl/strings/str_join.h>

#include <utility>
#include <vector>

namespace barnabas::schema::json {
namespace {

using enum Draft;

constexpr std::pair<std::string_view, Draft> kDraftUris[] = {
    {"://json-schema.org/schema", k7},
    {"://json-schema.org/draft-04/schema", k4},
    {"://json-schema.org/draft-06/schema", k6},
    {"://json-schema.org/draft-07/schema", k7},
    {"://json-schema.org/draft/2019-09/schema", k2019},
    {"://json-schema.org/draft/2020-12/schema", k2020},
};

constexpr std::pair<const char*, Types> kTypeNames[] = {
    {"null", kNull},
    {"boolean", kBoolean},
    {"object", kObject},
    {"array", kArray},
    {"string", kString},
    {"number", kNumber},
    {"integer", kInteger | kWholeNumber},
};

constexpr Spelling kSpellings[] = {
    {"type", kType, Shape::kOther},
    {"properties", kProperties, Shape::kSchemaMap},
    {"required", kRequired, Shape::kOther},
    {"$ref", kRef, Shape::kOther},
    {"$recursiveRef", kDynamicRef, Shape::kOther, k2019, k2019},
    {"$dynamicRef", kDynamicRef, Shape::kOther, k2020},
    {"definitions", kDefinitions, Shape::kSchemaMap},
    {"$defs", kDefinitions, Shape::kSchemaMap},
    {"allOf", kAllOf, Shape::kSchemaList},
    {"anyOf", kAnyOf, Shape::kSchemaList},
    {"oneOf", kOneOf, Shape::kSchemaList},
    {"not", kNot, Shape::kSchema},
    {"if", kIf, Shape::kSchema, k7},
    {"then", kThen, Shape::kSchema, k7},
    {"else", kElse, Shape::kSchema, k7},
    {"dependencies", kDependentSchemas, Shape::kSchemaMap, k4, k7},
    {"dependencies", kDependentRequired, Shape::kOther, k4, k7},
    {"dependentSchemas", kDependentSchemas, Shape::kSchemaMap, k2019},
    {"dependentRequired", kDependentRequired, Shape::kOther, k2019},
    {"const", kConst, Shape::kOther, k6},
    {"enum", kEnum, Shape::kOther},
    {"multipleOf", kMultipleOf, Shape::kNumeric},
    {"maximum", kMaximum, Shape::kNumeric},
    {"exclusiveMaximum", kExclusiveMaximum, Shape::kOther, k4, k4},
    {"exclusiveMaximum", kExclusiveMaximum, Shape::kNumeric, k6},
    {"minimum", kMinimum, Shape::kNumeric},
    {"exclusiveMinimum", kExclusiveMinimum, Shape::kOther, k4, k4},
    {"exclusiveMinimum", kExclusiveMinimum, Shape::kNumeric, k6},
    {"maxLength", kMaxLength, Shape::kCount},
    {"minLength", kMinLength, Shape::kCount},
    {"pattern", kPattern, Shape::kOther},
    {"maxItems", kMaxItems, Shape::kCount},
    {"minItems", kMinItems, Shape::kCount},
    {"uniqueItems", kUniqueItems, Shape::kOther},
    {"items", kPrefixItems, Shape::kSchemaList, k4, k2019},
    {"prefixItems", kPrefixItems, Shape::kSchemaList, k2020},
    {"items", kItems, Shape::kSchema},
    {"additionalItems", kItems, Shape::kSchema, k4, k2019},
    {"contains", kContains, Shape::kSchema, k6},
    {"maxContains", kMaxContains, Shape::kCount, k2019},
    {"minContains", kMinContains, Shape::kCount, k2019},
    {"unevaluatedItems", kUnevaluatedItems, Shape::kSchema, k2019},
    {"maxProperties", kMaxProperties, Shape::kCount},
    {"minProperties", kMinProperties, Shape::kCount},
    {"patternProperties", kPatternProperties, Shape::kSchemaMap},
    {"additionalProperties", kAdditionalProperties, Shape::kSchema},
    {"propertyNames", kPropertyNames, Shape::kSchema, k6},
    {"unevaluatedProperties", kUnevaluatedProperties, Shape::kSchema, k2019},
};

}  // namespace

std::optional<Draft> draft_named(std::string_view uri) {
  if (!uri.starts_with("http")) return std::nullopt;
  uri.remove_prefix(uri.starts_with("https") ? 5 : 4);
  if (uri.ends_with('#')) uri.remove_suffix(1);
  for (const auto& [known, draft] : kDraftUris) {
    if (uri == known) return draft;
  }
  return std::nullopt;
}

Types type_of(const JsonValue& value) {
  switch (value.kind) {
    case JsonValue::Kind::kNull:
      return kNull;
    case JsonValue::Kind::kBool:
      return kBoolean;
    case JsonValue::Kind::kString:
      return kString;
    case JsonValue::Kind::kArray:
      return kArray;
    case JsonValue::Kind::kObject:
      return kObject;
    case JsonValue::Kind::kNumber:
      break;
  }
  if (value.text.find_first_of(".eE") == std::string::npos) return kInteger;
  return Decimal(value.text).is_whole() ? kWholeNumber : kFraction;
}

Types type_named(std::string_view name, Draft draft) {
  if (name == "integer" && draft == k4) return kInteger;
  for (const auto& [known, types] : kTypeNames) {
    if (name == known) return types;
  }
  return 0;
}

std::string describe_types(Types types) {
  std::vector<std::string> names;
  for (const auto& [name, named] : kTypeNames) {
    const bool is_integer = (types & kNumber & ~kWholeNumber) == kInteger;
    if ((types & named) == 0 || (named == kNumber && is_integer)) continue;
    names.emplace_back(name);
    types &= ~named;
  }
  return names.empty() ? "no value" : absl::StrJoin(names, " or ");
}

const Spelling* find_spelling(const JsonMember& member, Draft draft) {
  for (const Spelling& spelling : kSpellings) {
    if (member.key[0] != spelling.name[0] || member.key != spelling.name) continue;
    if (draft < spelling.first || draft > spelling.last) continue;
    // Before 2020-12, "items" is a list or a schema.
    if (spelling.keyword != kPrefixItems || draft == k2020) return &spelling;
    if (member.value.is(JsonValue::Kind::kArray)) return &spelling;
  }
  return nullptr;
}

const char* keyword_name(Keyword keyword, Draft draft) {
  for (const Spelling& spelling : kSpellings) {
    if (spelling.keyword == keyword && draft >= spelling.first && draft <= spelling.last) {
      return spelling.name;
    }
  }
  return "";
}

}  // namespace barnabas::schema::json
