// The values of options as trees, and their text.
//
// A JsonValue holds them: kString has any bytes, kNumber has a number or a bare word such as an
// enum value, and a key is a field's name or "[an.extension]".

#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "schema/json_value.h"
#include "schema/protobuf/types.h"

namespace barnabas::schema::protobuf {

using Options = pb::RepeatedPtrField<pb::UninterpretedOption>;

// Of the messages and lists in one option.
inline constexpr int kMaxOptionDepth = 24;

// Empty if a value in braces is not in Protobuf's text format, or is too deep.
std::optional<JsonValue> option_value(const pb::UninterpretedOption& option);
std::string print_option_value(const JsonValue& value);
// Such as "(confluent.field_meta).doc".
std::string option_name(const pb::UninterpretedOption& option);

inline constexpr std::string_view kFeaturesOption = "features";
// Whether it sets one or several of an edition's features.
inline bool is_feature(const pb::UninterpretedOption& option) {
  return option.name_size() > 0 && !option.name(0).is_extension() &&
         option.name(0).name_part() == kFeaturesOption;
}

std::optional<bool> find_bool_option(const Options& options, std::string_view name);
std::optional<bool> bool_option(const auto& options, std::string_view name) {
  return find_bool_option(options.uninterpreted_option(), name);
}

// A string literal that is valid UTF-8.
std::string quote(std::string_view bytes);
// Indents every line, also an empty one, and ends the last with a newline.
std::string indent(std::string_view lines);

}  // namespace barnabas::schema::protobuf
