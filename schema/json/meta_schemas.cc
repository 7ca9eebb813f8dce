#include "schema/json/meta_schemas.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <mutex>
#include <string>
#include <vector>

#include "schema/json/json_schema.h"
#include "schema/json/keywords.h"

namespace barnabas::schema::json {
namespace {

// The keywords that have one kind of value. In `value`, ' stands for ", and @ for any schema.
// meta_schema_text() also fills in the words that start with %.
struct KeywordValues {
  std::string_view vocabulary;  // empty: only the whole draft has them
  const char* names;
  const char* value;
  Draft first = Draft::k4;
  Draft last = Draft::k2020;
  const char* definitions = "";  // the names under which other schemas refer to `value`
};

constexpr char kText[] = "{'type':'string'}", kFlag[] = "{'type':'boolean'}";
constexpr char kCountValue[] = "{'type':'integer','minimum':0}";
constexpr char kSchemaList[] = "{'type':'array','minItems':1,'items':@}";
constexpr char kSchemaMap[] = "{'type':'object','additionalProperties':@}";

// clang-format off
constexpr KeywordValues kKeywordValues[] = {
    {"core", "id", kText, Draft::k4, Draft::k4},
    {"core", "$id", kText, Draft::k6, Draft::k7},
    {"core", "$id", "{'type':'string','pattern':'^[^#]*#?$'}", Draft::k2019},
    {"core", "$schema", kText},
    {"core", "$ref", kText, Draft::k6, Draft::k2020, "uriReferenceString uriString"},
    {"core", "$comment", kText, Draft::k7},
    {"core", "$defs", kSchemaMap, Draft::k2019},
    {"core", "$vocabulary", "{'type':'object','additionalProperties':{'type':'boolean'}}", Draft::k2019},
    {"core", "$anchor", "{'type':'string','pattern':'^[A-Za-z][\\\\w.:-]*$'}", Draft::k2019, Draft::k2019},
    {"core", "$recursiveRef", kText, Draft::k2019, Draft::k2019},
    {"core", "$recursiveAnchor", kFlag, Draft::k2019, Draft::k2019},
    {"core", "$anchor $dynamicAnchor", "%anchor", Draft::k2020, Draft::k2020, "anchorString"},
    {"core", "$dynamicRef", kText, Draft::k2020},
    {"", "$recursiveAnchor", "%anchor", Draft::k2020},
    {"", "$recursiveRef", kText, Draft::k2020},
    {"", "definitions", kSchemaMap},
    {"", "dependencies", "{'type':'object','additionalProperties':{'anyOf':[@,%names]}}"},

    {"applicator", "allOf anyOf oneOf", kSchemaList, Draft::k4, Draft::k2020, "schemaArray"},
    {"applicator", "not", "@"},
    {"applicator", "properties patternProperties", kSchemaMap},
    {"applicator", "additionalItems additionalProperties", "{'anyOf':[{'type':'boolean'},@]}", Draft::k4, Draft::k4},
    {"applicator", "additionalItems", "@", Draft::k6, Draft::k2019},
    {"applicator", "additionalProperties contains propertyNames", "@", Draft::k6},
    {"applicator", "if then else", "@", Draft::k7},
    {"applicator", "items", "{'anyOf':[@,{'type':'array','minItems':1,'items':@}]}", Draft::k4, Draft::k2019},
    {"applicator", "items", "@", Draft::k2020},
    {"applicator", "prefixItems", kSchemaList, Draft::k2020},
    {"applicator", "dependentSchemas", kSchemaMap, Draft::k2019},
    {"applicator", "unevaluatedItems unevaluatedProperties", "@", Draft::k2019, Draft::k2019},
    {"unevaluated", "unevaluatedItems unevaluatedProperties", "@", Draft::k2020},

    {"validation", "", "%type", Draft::k4, Draft::k2020, "simpleTypes"},
    {"validation", "type", "{'anyOf':[%type,{'type':'array','minItems':1,'uniqueItems':true,'items':%type}]}"},
    {"validation", "enum", "{'type':'array','minItems':1,'uniqueItems':true}", Draft::k4, Draft::k4},
    {"validation", "enum", "{'type':'array'}", Draft::k6},
    {"validation", "const", "{}", Draft::k6},
    {"validation", "multipleOf", "{'type':'number','minimum':0,'not':{'enum':[0]}}"},
    {"validation", "maximum minimum", "{'type':'number'}"},
    {"validation", "exclusiveMaximum exclusiveMinimum", kFlag, Draft::k4, Draft::k4},
    {"validation", "exclusiveMaximum exclusiveMinimum", "{'type':'number'}", Draft::k6},
    {"validation", "", kCountValue, Draft::k4, Draft::k4, "positiveInteger positiveIntegerDefault0"},
    {"validation", "", kCountValue, Draft::k6, Draft::k2020, "nonNegativeInteger nonNegativeIntegerDefault0"},
    {"validation", "maxLength minLength maxItems minItems maxProperties minProperties", kCountValue},
    {"validation", "maxContains minContains", kCountValue, Draft::k2019},
    {"validation", "pattern", kText},
    {"validation", "uniqueItems", kFlag},
    {"validation", "required", "%names", Draft::k4, Draft::k2020, "stringArray"},
    {"validation", "dependentRequired", "{'type':'object','additionalProperties':%names}", Draft::k2019},

    {"meta-data", "title description", kText},
    {"meta-data", "default", "{}"},
    {"meta-data", "examples", "{'type':'array'}", Draft::k6},
    {"meta-data", "readOnly", kFlag, Draft::k7},
    {"meta-data", "writeOnly deprecated", kFlag, Draft::k2019},
    {"format", "format", kText, Draft::k4, Draft::k2019},
    {"format-annotation", "format", kText, Draft::k2020},
    {"content", "contentMediaType contentEncoding", kText, Draft::k7},
    {"content", "contentSchema", "@", Draft::k2019},
};
// clang-format on

constexpr const char* kMetaSchemaUris[] = {
    "http://json-schema.org/draft-04/schema", "http://json-schema.org/draft-06/schema",
    "http://json-schema.org/draft-07/schema", "https://json-schema.org/draft/2019-09/schema",
    "https://json-schema.org/draft/2020-12/schema"};

bool is_in(const KeywordValues& row, Draft draft, std::string_view vocabulary) {
  return row.first <= draft && draft <= row.last &&
         (vocabulary.empty() || row.vocabulary == vocabulary);
}

void add_members(const char* names, const char* value, std::vector<std::string>& members) {
  for (const absl::string_view name : absl::StrSplit(names, ' ', absl::SkipEmpty())) {
    members.push_back(absl::StrCat("'", name, "':", value));
  }
}

// An empty `vocabulary` stands for all.
std::string meta_schema_text(Draft draft, std::string_view vocabulary, bool is_dynamic) {
  std::vector<std::string> properties, definitions;
  for (const KeywordValues& row : kKeywordValues) {
    if (!is_in(row, draft, vocabulary)) continue;
    add_members(row.names, row.value, properties);
    add_members(row.definitions, row.value, definitions);
  }
  const bool is_4 = draft == Draft::k4, is_2019 = draft == Draft::k2019;
  const std::string text = absl::StrCat(
      "{'$schema':'", kMetaSchemaUris[static_cast<size_t>(draft)], "',",
      !is_dynamic ? ""
      : is_2019   ? "'$recursiveAnchor':true,"
                  : "'$dynamicAnchor':'meta',",
      is_4 ? "'type':'object','dependencies':{'exclusiveMaximum':['maximum'],"
             "'exclusiveMinimum':['minimum']},"
           : "'type':['object','boolean'],",
      "'properties':{", absl::StrJoin(properties, ","), "},'",
      draft < Draft::k2019 ? "definitions" : "$defs", "':{", absl::StrJoin(definitions, ","), "}}");
  std::string json = absl::StrReplaceAll(
      text, {{"@", !is_dynamic ? "{'$ref':'#'}"
                   : is_2019   ? "{'$recursiveRef':'#'}"
                               : "{'$dynamicRef':'#meta'}"},
             {"%names", absl::StrCat("{'type':'array','uniqueItems':true,'items':", kText,
                                     is_4 ? ",'minItems':1}" : "}")},
             {"%type", "{'enum':['null','boolean','object','array','string','number','integer']}"},
             {"%anchor", "{'type':'string','pattern':'^[A-Za-z_][\\\\w.-]*$'}"}});
  std::ranges::replace(json, '\'', '"');
  return json;
}

}  // namespace

const Schema* find_meta_schema(std::string_view uri, bool may_be_extended) {
  constexpr std::string_view kVocabularies = "/meta/";
  const size_t at = uri.find(kVocabularies);
  const std::string_view vocabulary = at == uri.npos ? "" : uri.substr(at + kVocabularies.size());
  const std::optional<Draft> draft =
      draft_named(at == uri.npos ? std::string(uri) : std::string(uri.substr(0, at)) + "/schema");
  if (!draft || (at != uri.npos && (vocabulary.empty() || *draft < Draft::k2019))) return nullptr;
  // The first row of a vocabulary stands for it, and the end for the whole draft.
  const KeywordValues* row = std::ranges::find_if(kKeywordValues, [&](const KeywordValues& one) {
    return !vocabulary.empty() && is_in(one, *draft, vocabulary);
  });
  if (row == std::end(kKeywordValues) && !vocabulary.empty()) return nullptr;

  struct Slot {
    std::once_flag once;
    const SchemaPtr* schema = nullptr;
  };
  constinit static Slot slots[std::size(kMetaSchemaUris)][std::size(kKeywordValues) + 1][2];
  const bool is_dynamic = may_be_extended && *draft >= Draft::k2019;
  Slot& slot = slots[static_cast<size_t>(*draft)][row - kKeywordValues][is_dynamic];
  std::call_once(slot.once, [&] {
    const std::string text = meta_schema_text(*draft, vocabulary, is_dynamic);
    slot.schema = new SchemaPtr(parse_json_schema(text, {}, Strictness::kNew).value());
  });
  return slot.schema->get();
}

}  // namespace barnabas::schema::json
