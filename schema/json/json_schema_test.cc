#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "schema/json/location.h"
#include "schema/json/test_schemas.h"
#include "schema/limits.h"

namespace barnabas::schema::json {
namespace {

using testing::HasSubstr;

std::string parse_error(const std::string& text, const std::vector<Reference>& references = {}) {
  return try_schema(text, references).status().ToString();
}

TEST(JsonSchema, TextKeepsOrderAndSpellingAndNormalizationSortsKeys) {
  const SchemaPtr schema = schema_of("{ 'type': 'number', 'enum': [2, 1.10], 'a': {'z':1,'y':2} }");
  EXPECT_EQ(schema->text(), with_quotes("{'type':'number','enum':[2,1.10],'a':{'z':1,'y':2}}"));
  EXPECT_EQ(schema->normalized_text(),
            with_quotes("{'a':{'y':2,'z':1},'enum':[2,1.10],'type':'number'}"));
}

TEST(JsonSchema, NamesAndConvertsRecords) {
  const SchemaPtr schema = schema_of("{'title':'Order','type':'array'}");
  EXPECT_EQ(*schema->record_name(""), "Order");
  EXPECT_FALSE(schema_of("{}")->record_name("").ok());
  EXPECT_EQ(*schema->to_json("[1.50,\n 2]"), "[1.50,2]");
  EXPECT_EQ(*schema->from_json("[ 1 ]", ""), "[1]");
  EXPECT_FALSE(schema->from_json("1", "").ok());
  EXPECT_THAT(schema->from_json(R"([0,{"a":1,"a":2}])", "").status().ToString(),
              HasSubstr(R"("[1].a" twice)"));
  EXPECT_FALSE(schema->to_json("[").ok());
  EXPECT_THAT(schema->validate("[] []").ToString(), HasSubstr("line 1, column 4"));
}

TEST(JsonSchema, AnInvalidKeywordIsRefusedWithItsPathUnlessStored) {
  const std::pair<std::string, std::string> cases[] = {
      {"7", "#: expected an object or a boolean"},
      {"{'type':'text'}", "#/type: expected null, boolean"},
      {"{'type':[]}", "#/type"},
      {"{'properties':{'a/b':{'required':true}}}", "#/properties/a~1b/required: expected an array"},
      {"{'properties':[]}", "#/properties: expected an object"},
      {"{'allOf':[]}", "#/allOf: expected an array of at least one"},
      {"{'anyOf':[{},3]}", "#/anyOf/1"},
      {"{'minLength':-1}", "#/minLength"},
      {"{'maxItems':1.5}", "#/maxItems"},
      {"{'multipleOf':0}", "#/multipleOf"},
      {"{'exclusiveMinimum':true}", "#/exclusiveMinimum: expected a number"},
      {"{'enum':1}", "#/enum"},
      {"{'pattern':'(a'}", "#/pattern: missing )"},
      {"{'definitions':{'unused':{'type':1}}}", "#/definitions/unused/type"},
      {"{'$ref':'#/nowhere'}", "#/$ref: the target does not exist"},
      {"{'$ref':'#name'}", "no such anchor"},
      {"{'$ref':'https://example.com/a.json'}", "URLs are never fetched"},
      {"{'$ref':'#'}", "#: a cycle"},
      {"{'anyOf':[{'not':{'$ref':'#'}}]}", "#/anyOf/0/not: a cycle"},
      {in_draft("draft-03", "'a':1"), "#/$schema"},
      {in_2020("'items':[{}]"), "#/items"},
  };
  for (const auto& [text, error] : cases) {
    EXPECT_THAT(parse_error(text), testing::StartsWith("INVALID_ARGUMENT")) << text;
    EXPECT_THAT(parse_error(text), HasSubstr(error));
    EXPECT_TRUE(try_schema(text, {}, Strictness::kStored).ok()) << text;
  }
  EXPECT_THAT(parse_error("{\n'a'"), HasSubstr("line 2"));
}

TEST(JsonSchema, LimitsAreNamed) {
  const auto patterns = [](const std::string& n, int) { return "'(?<=^" + n + "a{1,999})':{}"; };
  const std::pair<std::string, std::string> cases[] = {
      {std::string(kMaxSchemaBytes + 1, ' '), "the limit is 1048576"},
      {std::string(200, '['), "128 levels"},
      {chain_of(5000, "@", "{}"), "128 levels"},
      {"{'patternProperties':{" + list_of(600, patterns) + "}}", "too many or too large patterns"},
  };
  for (const auto& [text, error] : cases) {
    EXPECT_THAT(parse_error(text), testing::StartsWith("RESOURCE_EXHAUSTED"));
    EXPECT_THAT(parse_error(text), HasSubstr(error));
  }
  EXPECT_EQ(parse_error(chain_of(15'000, "{'items':@}", "{}")), "OK");
  std::vector<Reference> many;
  for (size_t i = 0; i <= kMaxReferences; ++i) many.push_back({std::to_string(i), schema_of("{}")});
  EXPECT_THAT(parse_error("{}", many), HasSubstr("more than 1000 references"));
}

TEST(JsonSchema, ResolvesReferencesByNameIdAndPointer) {
  const SchemaPtr number = schema_of("{'$id':'urn:number','type':'number'}");
  const SchemaPtr parts = schema_of(
      "{'$ref':'n.json','parts':{'a b':{'$ref':'#/parts/~0'},'~':{'$ref':'n.json'}},"
      "'definitions':{'x':{'$id':'#x','type':'number'}}}",
      {{"n.json", number}});
  for (const std::string target :
       {"lib/p.json", "./lib/../lib/p.json#", "https://example.com/s/lib/p.json", "lib/p.json#x",
        "lib/p.json#/parts/a%20b", "n.json", "urn:number"}) {
    const SchemaPtr schema =
        schema_of("{'$id':'https://example.com/s/main.json','items':{'$ref':'" + target + "'}}",
                  {{"lib/p.json", parts}});
    EXPECT_TRUE(schema->validate("[1]").ok()) << target;
    EXPECT_TRUE(absl::IsInvalidArgument(schema->validate("[null]"))) << target;
  }
  EXPECT_TRUE(
      schema_of("{'$ref':'a'}", {{"./a", number}, {"a", schema_of("{}")}})->validate("[]").ok());
  EXPECT_THAT(parse_error("{}", {{"a", nullptr}}), HasSubstr("\"a\" is not a JSON Schema"));
}

TEST(JsonSchema, ResolvesUris) {
  EXPECT_EQ(resolve_uri("http://h/a/b?q", "../../c"), "http://h/c");
  EXPECT_EQ(resolve_uri("http://h", "c"), "http://h/c");
  EXPECT_EQ(resolve_uri("http://h/a/b", "/c/."), "http://h/c/");
  EXPECT_EQ(resolve_uri("http://h/a/b", "//i/c"), "http://i/c");
  EXPECT_EQ(resolve_uri("http://h/a?q", "?r"), "http://h/a?r");
  EXPECT_EQ(resolve_uri("a/b.json", "c.json"), "a/c.json");
  EXPECT_EQ(resolve_uri("a/b.json", "../../../c.json"), "../../c.json");
  EXPECT_EQ(resolve_uri("http://h/a", "urn:x"), "urn:x");
}

}  // namespace
}  // namespace barnabas::schema::json
