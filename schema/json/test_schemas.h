// For this folder's tests. They write ' for ", which keeps schemas short.

#pragma once

#include <glog/logging.h>

#include <algorithm>
#include <string>

#include "schema/json/json_schema.h"

namespace barnabas::schema::json {

inline std::string with_quotes(std::string text) {
  std::ranges::replace(text, '\'', '"');
  return text;
}

inline absl::StatusOr<SchemaPtr> try_schema(const std::string& text,
                                            const std::vector<Reference>& references = {},
                                            Strictness strictness = Strictness::kNew) {
  return parse_json_schema(with_quotes(text), references, strictness);
}

inline SchemaPtr schema_of(const std::string& text, const std::vector<Reference>& references = {},
                           Strictness strictness = Strictness::kNew) {
  const absl::StatusOr<SchemaPtr> schema = try_schema(text, references, strictness);
  CHECK(schema.ok()) << schema.status() << " in " << text.substr(0, 500);
  return *schema;
}

inline SchemaPtr stored_schema(const std::string& text) {
  return schema_of(text, {}, Strictness::kStored);
}

// `keywords` in an object that names `draft`, such as "draft-04".
inline std::string in_draft(const std::string& draft, const std::string& keywords) {
  return "{'$schema':'https://json-schema.org/" + draft + "/schema'," + keywords + "}";
}
inline std::string in_2020(const std::string& keywords) {
  return in_draft("draft/2020-12", keywords);
}

// Joins entry(0) to entry(count - 1) with commas.
template <typename Entry>
std::string list_of(int count, const Entry& entry) {
  std::string text;
  for (int i = 0; i < count; ++i) text += (i ? "," : "") + entry(std::to_string(i), i);
  return text;
}

// Definitions d0 to d`count`. Each is `link` with @ for a reference to the next one.
inline std::string chain_of(int count, const std::string& link, const std::string& last) {
  const std::string links = list_of(count, [&](const std::string& n, int i) {
    std::string text = "'d" + n + "':";
    for (const char c : link) {
      text += c == '@' ? "{'$ref':'#/$defs/d" + std::to_string(i + 1) + "'}" : std::string(1, c);
    }
    return text;
  });
  return "{'$ref':'#/$defs/d0','$defs':{" + links + ",'d" + std::to_string(count) + "':" + last +
         "}}";
}

}  // namespace barnabas::schema::json
