#include <absl/strings/str_join.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "schema/json/test_schemas.h"
#include "schema/limits.h"

namespace barnabas::schema::json {
namespace {

std::string breaks_of(const SchemaPtr& writer, const SchemaPtr& reader) {
  const auto breaks = reader->breaks_reading(*writer);
  if (!breaks.ok()) return breaks.status().ToString();
  return absl::StrJoin(*breaks, ", ", [](std::string* out, const Break& found) {
    EXPECT_THAT(found.explanation, testing::HasSubstr("he reader"));
    EXPECT_THAT(found.explanation, testing::HasSubstr("he writer"));
    *out += found.kind + " " + found.path;
  });
}

// `wide` reads `narrow`, and the reverse has `breaks`.
struct Narrowing {
  std::string wide, narrow, breaks;
};

void expect_narrowings(const std::vector<Narrowing>& changes) {
  for (const auto& [wide, narrow, breaks] : changes) {
    EXPECT_EQ(breaks_of(schema_of(narrow), schema_of(wide)), "") << wide << " " << narrow;
    EXPECT_EQ(breaks_of(schema_of(wide), schema_of(narrow)), breaks) << wide << " " << narrow;
  }
}

std::string change(const std::string& writer, const std::string& reader) {
  return breaks_of(stored_schema(writer), stored_schema(reader));
}

std::string closed(const std::string& properties, const std::string& required = "") {
  return "{'type':'object','additionalProperties':false,'properties':{" + properties +
         "},'required':[" + required + "]}";
}

std::string event(const std::string& kind, const std::string& more = "") {
  return "{'type':'object','required':['kind'],'properties':{'kind':{'const':'" + kind + "'}" +
         more + "}}";
}

TEST(JsonComparison, Scalars) {
  expect_narrowings({
      {"{'type':'number'}", "{'type':'integer'}", "TYPE_NARROWED #/type"},
      {"true", "false", "TYPE_CHANGED #"},
      {"{}", "{'maxLength':3}", "MAX_LENGTH_ADDED #/maxLength"},
      {"{'minLength':1}", "{'minLength':2}", "MIN_LENGTH_INCREASED #/minLength"},
      {"{'maximum':2}", "{'maximum':1.5}", "MAXIMUM_DECREASED #/maximum"},
      {"{'minimum':1}", "{'exclusiveMinimum':1}", "EXCLUSIVE_MINIMUM_ADDED #/exclusiveMinimum"},
      {"{'multipleOf':0.1}", "{'multipleOf':0.3}", "MULTIPLE_OF_EXPANDED #/multipleOf"},
      {"{}", "{'pattern':'a'}", "PATTERN_ADDED #/pattern"},
      {"{'enum':[1,'a']}", "{'enum':[1.0]}", "ENUM_ARRAY_NARROWED #/enum"},
      {"{'type':'string','maxLength':1}", "{'const':'a'}", "ENUM_ARRAY_NARROWED #/const"},
      {"{'type':'integer'}", in_draft("draft-04", "'type':'integer'"), "TYPE_NARROWED #/type"},
  });
  EXPECT_EQ(change("{'type':'string'}", "{'type':'null'}"), "TYPE_CHANGED #/type");
  EXPECT_EQ(change("{'pattern':'a'}", "{'pattern':'a|b'}"), "PATTERN_CHANGED #/pattern");
  EXPECT_EQ(change("{'enum':[1,2]}", "{'enum':[2,3]}"), "ENUM_ARRAY_CHANGED #/enum");
  EXPECT_EQ(change("{'title':'a','format':'date'}", "{'title':'b','x':1}"), "");
}

TEST(JsonComparison, Objects) {
  const std::string a = "'a':{'type':'string'}", b = "'b':{'type':'null'}";
  expect_narrowings({
      {"{}", "{'properties':{" + a + "}}", "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a"},
      {closed(a + "," + b), closed(a), "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL #/properties/b"},
      {closed(a), closed(a, "'a'"), "REQUIRED_ATTRIBUTE_ADDED #/required/a"},
      {closed("'a':{}"), closed(a), "TYPE_NARROWED #/properties/a/type"},
      {"{}", "{'additionalProperties':false}",
       "ADDITIONAL_PROPERTIES_REMOVED #/additionalProperties"},
      {"{}", "{'patternProperties':{'^x':{'type':'null'}}}",
       "ADDITIONAL_PROPERTIES_NARROWED #/patternProperties/^x"},
      {"{'additionalProperties':{'type':['null','string']}}",
       "{'additionalProperties':{'type':['null','string']},'properties':{" + a + "}}",
       "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/properties/a"},
      {"{'dependencies':{'a':['b']}}", "{'dependencies':{'a':['b','c']}}",
       "DEPENDENCY_ARRAY_EXTENDED #/dependencies/a"},
      {"{}", "{'dependencies':{'a':{'minProperties':2}}}",
       "DEPENDENCY_SCHEMA_ADDED #/dependencies/a"},
      {"{}", "{'propertyNames':{'maxLength':2}}", "MAX_LENGTH_ADDED #/propertyNames/maxLength"},
      {in_2020("'allOf':[{'properties':{" + a + "," + b + "}}],'unevaluatedProperties':false"),
       in_2020("'allOf':[{'properties':{" + a + "}}],'unevaluatedProperties':false"),
       "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL #/properties/b"},
  });
  EXPECT_EQ(change("{}", "{'properties':{'a':{'title':'any'}}}"), "");
  EXPECT_EQ(change(closed(""), closed(a, "'a'")),
            "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL #/properties/a");
}

TEST(JsonComparison, ADefaultExcusesANewRequiredProperty) {
  const std::string a = "'a':{'default':1}";
  EXPECT_EQ(change(closed(""), closed(a, "'a'")), "");
  EXPECT_EQ(change("{'not':" + closed(a, "'a'") + "}", "{'not':" + closed(a) + "}"),
            "NOT_TYPE_EXTENDED #/not");
}

TEST(JsonComparison, Arrays) {
  expect_narrowings({
      {"{}", "{'items':{'type':'null'}}", "TYPE_NARROWED #/items/type"},
      {"{}", "{'uniqueItems':true}", "UNIQUE_ITEMS_ADDED #/uniqueItems"},
      {"{'items':[{}]}", "{'items':[{},{'type':'null'}]}",
       "ITEM_ADDED_TO_OPEN_CONTENT_MODEL #/items/1"},
      {in_2020("'prefixItems':[{},{}],'items':false"), "{'items':[{}],'additionalItems':false}",
       "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL #/items/1"},
      {"{'items':[{}]}", "{'items':[{}],'additionalItems':false}",
       "ADDITIONAL_ITEMS_REMOVED #/additionalItems"},
      {"{'contains':{'minimum':1}}", "{'contains':{'minimum':2}}", "CONTAINS_CHANGED #/contains"},
  });
}

TEST(JsonComparison, Combinations) {
  const std::string null = "{'type':'null'}", text = "{'type':'string'}";
  const std::string when = "{'if':{'required':['a']},'then':{'required':['b'";
  expect_narrowings({
      {"{'oneOf':[" + null + "," + text + "]}", text, "TYPE_CHANGED #/type"},
      {"{'anyOf':[" + null + "," + text + "]}", "{'anyOf':[" + text + "]}",
       "SUM_TYPE_NARROWED #/anyOf"},
      {"{'oneOf':[" + null + "," + text + "]}",
       "{'oneOf':[{'type':'string','maxLength':1}," + null + "]}",
       "COMBINED_TYPE_SUBSCHEMAS_CHANGED #/oneOf, MAX_LENGTH_ADDED #/oneOf/0/maxLength"},
      {"{'oneOf':[" + event("a") + "," + event("b") + "]}", "{'oneOf':[" + event("a") + "]}",
       "SUM_TYPE_NARROWED #/oneOf"},
      {"{'allOf':[" + text + "]}", "{'allOf':[" + text + ",{'minLength':1}]}",
       "MIN_LENGTH_ADDED #/allOf/1/minLength"},
      {"{'not':{'type':'integer'}}", "{'not':{'type':'number'}}", "NOT_TYPE_EXTENDED #/not"},
      {when + "]}}", when + ",'c']}}", "REQUIRED_ATTRIBUTE_ADDED #/then/required/c"},
  });
  EXPECT_EQ(change("{'type':['null','string']}", "{'oneOf':[" + null + "," + text + "]}"), "");
  EXPECT_EQ(change("{'oneOf':[" + closed("'a':{}") + "," + closed("'b':{}") + "]}",
                   "{'oneOf':[" + closed("'a':{},'c':{}") + "," + closed("'b':{}") + "]}"),
            "");
}

TEST(JsonComparison, AnOverlappingAlternativeBreaksOneOf) {
  const std::string a = "{'type':'object','required':['a']}", b = "{'required':['b']}";
  EXPECT_EQ(change("{'oneOf':[" + a + "]}", "{'oneOf':[" + a + "," + b + "]}"),
            "SUM_TYPE_EXTENDED #/oneOf");
  EXPECT_EQ(change("{'oneOf':[" + a + "]}", "{'anyOf':[" + a + "," + b + "]}"), "");
}

TEST(JsonComparison, FollowsReferences) {
  expect_narrowings({{closed("'next':{'$ref':'#'},'n':{'maximum':2}"),
                      closed("'next':{'$ref':'#'},'n':{'maximum':1}"),
                      "MAXIMUM_DECREASED #/properties/n/maximum"}});
  const auto with = [](const std::string& part) {
    return schema_of("{'items':{'$ref':'part'}}", {{"part", schema_of(part)}});
  };
  EXPECT_EQ(breaks_of(with("{}"), with("{'minItems':1}")), "MIN_ITEMS_ADDED #/items/minItems");
}

TEST(JsonComparison, WhatCannotBeEvaluatedBreaksIfItChanged) {
  EXPECT_EQ(change("{'items':{'$ref':'urn:a'},'maxItems':1}", "{'items':{'$ref':'urn:a'}}"), "");
  EXPECT_EQ(change("{'items':{'$ref':'urn:a'}}", "{'items':{'$ref':'urn:b'}}"),
            "UNSUPPORTED_KEYWORD_CHANGED #/items");
  const std::string url = "{'$ref':'urn:" + std::string(500, 'a');
  EXPECT_NE(change(url + "1'}", url + "2'}"), "");
  EXPECT_EQ(change("{'pattern':'(?=a)','minLength':1}", "{'pattern':'(?=a)'}"), "");
  EXPECT_NE(change("{'const':'b'}", "{'pattern':'(?=a)'}"), "");
  const std::string tree = "'$dynamicAnchor':'n','items':{'$dynamicRef':'#n'}";
  EXPECT_EQ(change(in_2020(tree), in_2020(tree + ",'title':'t'")), "");
  EXPECT_EQ(change(in_2020(tree + ",'maxItems':1"), in_2020(tree)), "DYNAMIC_REFERENCE_CHANGED #");
}

TEST(JsonComparison, LargeSchemasFitTheBudget) {
  const auto fields = [](const std::string& limit) {
    return closed(list_of(15'000, [&](const std::string& n, int) {
      return "'" + n + "':{'maxLength':" + limit + "}";
    }));
  };
  const SchemaPtr narrow = schema_of(fields("1")), wide = schema_of(fields("2"));
  EXPECT_EQ(breaks_of(narrow, wide), "");
  EXPECT_EQ(narrow->breaks_reading(*wide).value().size(), kMaxBreaks);
  const auto events = [](int count) {
    return "{'oneOf':[" + list_of(count, [](const std::string& n, int) { return event(n); }) + "]}";
  };
  EXPECT_EQ(change(events(100), events(101)), "");
  EXPECT_EQ(change(chain_of(40, "{'allOf':[@,@]}", "{'minimum':2}"),
                   chain_of(40, "{'allOf':[@,@]}", "{'minimum':1}")),
            "");

  EXPECT_THAT(change(events(2000), events(2001)), testing::HasSubstr("more than 1000000 steps"));
  EXPECT_THAT(change(chain_of(2000, "{'items':@}", "false"), chain_of(2000, "{'items':@}", "{}")),
              testing::HasSubstr("nests more than"));
}

}  // namespace
}  // namespace barnabas::schema::json
