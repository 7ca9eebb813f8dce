#include <absl/strings/str_replace.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "schema/json/test_schemas.h"

namespace barnabas::schema::json {
namespace {

using testing::HasSubstr;

struct Example {
  std::string schema, valid, invalid;
  std::string error = {};
};

void expect_examples(const std::vector<Example>& examples) {
  for (const auto& [text, valid, invalid, error] : examples) {
    const SchemaPtr schema = schema_of(text);
    EXPECT_EQ(schema->validate(with_quotes(valid)), absl::OkStatus()) << text;
    const absl::Status status = schema->validate(with_quotes(invalid));
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << text << ": " << status;
    EXPECT_THAT(status.ToString(), HasSubstr(with_quotes(error))) << text;
  }
}

TEST(JsonValidator, ChecksScalars) {
  expect_examples({
      {"{'type':['integer','null']}", "1.0", "1.5", "expected null or integer, found number"},
      {in_draft("draft-04", "'type':'integer'"), "1", "1.0"},
      {"{'enum':[1,{'a':[2],'b':0}]}", "{'b':-0.0,'a':[20e-1]}", "true", "# fails 'enum'"},
      {"{'const':'a'}", "'a'", "'b'", "'const'"},
      {"{'maximum':9007199254740992}", "9007199254740992", "9007199254740993", "'maximum'"},
      {"{'minimum':-1.5}", "-15e-1", "-1.51", "the limit is -1.5"},
      {"{'exclusiveMinimum':0}", "1e-400", "-0", "'exclusiveMinimum'"},
      {in_draft("draft-04", "'maximum':3,'exclusiveMaximum':true"), "2.9", "3"},
      {"{'multipleOf':0.01}", "19.99", "19.995", "a multiple of 0.01"},
      {"{'multipleOf':1024}", "1e300", "1e9"},
      {"{'maxLength':2,'format':'date'}", "'é😀'", "'abc'", "'maxLength'"},
      {"{'minLength':2}", "1", "'😀'", "'minLength'"},
  });
}

TEST(JsonValidator, ReadsPatternsAsEcma262) {
  expect_examples({
      {"{'pattern':'b+'}", "'abc'", "'ac'", "'pattern'"},
      {R"({'pattern':'^a$'})", "'a'", R"('a\n')"},
      {R"({'pattern':'^.$'})", "'😀'", R"('\r')"},
      {R"({'pattern':'^\\s[\\S]$'})", R"('\u00a0é')", R"(' \u2003')"},
      {R"({'pattern':'^\\u00e9\\ud83d\\ude00\\u{41}\\cJ$'})", R"('é😀A\n')", "'e'"},
      {R"({'pattern':'^(?<y>\\d)[^][.[]\\/$'})", R"('1\n[/')", "'11x/'"},
      {R"({'pattern':'a[]|\\p{Script=Greek}'})", "'λ'", "'a]'"},
      {R"({'pattern':'^[\\w-.]\\p{L}{1,30}$'})", "'-é'", "'-1'"},
      {R"({'pattern':'^\\p{L}*$'})", "'" + std::string(100'000, 'a') + "'", "'1'"},
      {"{'pattern':'^(a+)+$'}", "'aa'", "'" + std::string(100'000, 'a') + "b'"},
  });
}

TEST(JsonValidator, ChecksArraysAndObjects) {
  expect_examples({
      {"{'items':{'minItems':1}}", "[[1]]", "[[1],[]]", "#/1 fails 'minItems'"},
      {"{'items':[{}],'additionalItems':false}", "[1]", "[1,2]", "#/1 fails 'additionalItems'"},
      {"{'additionalItems':false,'prefixItems':[false],'maxItems':1}", "[1]", "[1,2]"},
      {in_2020("'prefixItems':[{}],'items':false"), "[1]", "[1,2]", "'items'"},
      {"{'uniqueItems':true}", "[1,true,'1']", "[[1],0,[1.0]]", "item 2 equals item 0"},
      {"{'contains':{'const':1}}", "[0,1]", "[]", "'contains'"},
      {in_2020("'contains':{'const':1},'minContains':0,'maxContains':1"), "[]", "[1,1]"},
      {"{'required':['a','b','a']}", "{'b':1,'a':1}", "{'a':1}", "'b' is missing"},
      {"{'properties':{'a':{}},'patternProperties':{'^x':{}},'additionalProperties':false}",
       "{'a':1,'xy':1}", "{'~':1}", "#/~0 fails 'additionalProperties'"},
      {"{'properties':{'x':{}},'patternProperties':{'x':{'type':'null'}}}", "{}", "{'x':1}"},
      {"{'propertyNames':{'maxLength':1}}", "{'a':1}", "{'ab':1}", "#/ab fails 'propertyNames'"},
      {"{'dependencies':{'a':['b']}}", "{'b':1}", "{'a':1}", "'dependencies': 'a' needs 'b'"},
      {in_2020("'dependentSchemas':{'a':{'maxProperties':1}}"), "{'a':1}", "{'a':1,'b':1}"},
  });
}

TEST(JsonValidator, CombinesSchemas) {
  const std::string defs = "'$defs':{'n':{'type':'number'}},'$ref':'#/$defs/n','maximum':1";
  expect_examples({
      {"{'allOf':[{'minimum':1},{'maximum':2}]}", "2", "3", "'maximum'"},
      {"{'anyOf':[{'const':1},{'const':2}]}", "2", "3", "none of the 2"},
      {"{'oneOf':[{'minimum':1},{'maximum':2}]}", "3", "2", "alternatives 0 and 1"},
      {"{'oneOf':[{'type':'null'},{'properties':{'a':false}}]}", "{}", "{'a':1}", "#/a fails"},
      {"{'not':{'type':'null'}}", "1", "null", "'not'"},
      {"{'if':{'minimum':5},'then':{'const':7},'else':{'const':1}}", "7", "2"},
      {"{" + defs + "}", "2", "null"},
      {in_2020(defs), "1", "2"},
      {"{'type':'array','items':{'$ref':'#'}}", "[[[]]]", "[[[1]]]", "#/0/0/0"},
      {in_2020("'anyOf':[{'properties':{'a':{'const':1}}},{'properties':{'b':{}}}],"
               "'unevaluatedProperties':false"),
       "{'a':1,'b':1}", "{'a':2,'b':1}", "#/a fails 'unevaluatedProperties'"},
      {in_2020("'contains':{'const':1},'unevaluatedItems':false"), "[1,1]", "[1,2]", "#/1"},
      {in_draft("draft/2019-09", "'items':[{}],'contains':{},'unevaluatedItems':false"), "[1]",
       "[1,1]"},
      {in_draft("draft/2019-09",
                "'allOf':[{'additionalProperties':{'const':1}}],"
                "'unevaluatedProperties':false"),
       "{'a':1}", "{'a':2}"},
  });
}

TEST(JsonValidator, ADynamicReferenceFindsTheOutermostAnchor) {
  const std::string forms[][3] = {
      {"draft/2019-09", "'$recursiveAnchor':true", "'$recursiveRef':'#'"},
      {"draft/2020-12", "'$dynamicAnchor':'n'", "'$dynamicRef':'#n'"}};
  for (const auto& [draft, anchor, reference] : forms) {
    const SchemaPtr tree = schema_of(in_draft(draft, anchor + ",'items':{" + reference + "}"));
    const SchemaPtr narrow =
        schema_of(in_draft(draft, anchor + ",'$ref':'tree','maxItems':1"), {{"tree", tree}});
    EXPECT_TRUE(tree->validate("[[1,2]]").ok());
    EXPECT_THAT(narrow->validate("[[1,2]]").ToString(), HasSubstr("#/0 fails \"maxItems\""));
  }
}

TEST(JsonValidator, NamesWhatItCannotEvaluate) {
  for (const std::string keyword :
       {"'pattern':'a++'", "'pattern':'('", "'minLength':'1'", "'$ref':'https://example.com/a'",
        "'$ref':'#/items/not'", "'$schema':'urn:mine'"}) {
    const SchemaPtr schema = stored_schema("{'items':{'not':{" + keyword + "}}}");
    EXPECT_TRUE(schema->validate("[]").ok());
    EXPECT_NE(schema->unenforceable_part(), "");
    EXPECT_TRUE(schema->from_json("[\"b\"]", "").ok());
    const absl::Status status = schema->validate("[\"b\"]");
    EXPECT_TRUE(absl::IsUnimplemented(status)) << status;
    EXPECT_THAT(status.ToString(),
                HasSubstr("#/0 against " + with_quotes(keyword.substr(0, keyword.find(':')))));
  }
  EXPECT_EQ(schema_of("{'definitions':{'unused':{'pattern':'a++'}}}")->unenforceable_part(), "");
}

TEST(JsonValidator, RefusesOnlyWhatFailsWhateverAnUnknownKeywordSays) {
  // Each has a value that may be valid, and one that cannot be.
  const Example examples[] = {
      {"{'items':[@,{'type':'null'}]}", "['a',null]", "['a',1]"},
      {"{'not':{'anyOf':[@,{'const':'b'}]}}", "'a'", "'b'"},
      {"{'oneOf':[@,{'minLength':1},{'minLength':2}]}", "'a'", "'ab'"},
      {"{'if':@,'then':{'const':'a'},'else':{'const':'b'}}", "'b'", "1"},
      {in_2020("'contains':@,'maxContains':1"), "['a','b',1]", "['a',1,2]"},
      {"{'patternProperties':{'a++':false},'additionalProperties':false,'required':['b']}",
       "{'b':1}", "{'a':1}"},
      {in_2020("'patternProperties':{'a++':{}},'unevaluatedProperties':false,'maxProperties':1"),
       "{'a':1}", "{'a':1,'b':1}"},
  };
  for (const Example& example : examples) {
    const SchemaPtr schema =
        schema_of(absl::StrReplaceAll(example.schema, {{"@", "{'pattern':'a++'}"}}));
    EXPECT_TRUE(absl::IsUnimplemented(schema->validate(with_quotes(example.valid))))
        << example.schema;
    EXPECT_TRUE(absl::IsInvalidArgument(schema->validate(with_quotes(example.invalid))))
        << example.schema;
  }
}

TEST(JsonValidator, SkipsOnlyAnInvalidKeyword) {
  // Each has a value that may be valid, and one that cannot be.
  const Example examples[] = {
      {"{'required':true,'properties':{'a':{'type':'integer'}}}", "{'a':1}", "{'a':'x'}"},
      {"{'items':{'required':true,'type':'integer'}}", "[1]", "['x']"},
      {"{'$ref':'#/$defs/a','$defs':{'a':{'type':'any','maximum':1}}}", "1", "2"},
      {"{'properties':['a'],'additionalProperties':false,'required':['a']}", "{'a':1}", "{}"},
      {in_2020("'required':true,'unevaluatedProperties':false"), "{}", "{'a':1}"},
      {in_2020("'$ref':'a.json','unevaluatedProperties':false,'type':'object'"), "{'a':1}", "1"},
      {in_2020("'prefixItems':{},'items':false,'maxItems':1"), "[1]", "[1,2]"},
      {in_2020("'contains':false,'minContains':'0','maxItems':1"), "[1]", "[1,2]"},
  };
  for (const Example& example : examples) {
    const SchemaPtr schema = stored_schema(example.schema);
    EXPECT_TRUE(absl::IsUnimplemented(schema->validate(with_quotes(example.valid))))
        << example.schema;
    EXPECT_TRUE(absl::IsInvalidArgument(schema->validate(with_quotes(example.invalid))))
        << example.schema;
  }
}

TEST(JsonValidator, KnowsTheMetaSchemas) {
  for (const std::string draft :
       {"draft-04", "draft-06", "draft-07", "draft/2019-09", "draft/2020-12"}) {
    const std::string form = "'form':{'$ref':'http://json-schema.org/" + draft + "/schema#'}";
    const std::string text = "{'additionalProperties':false,'properties':{" + form;
    expect_examples({{text + "}}", "{'form':{'not':{'type':['null']}}}",
                      "{'form':{'not':{'type':'text'}}}", "#/form/not/type"}});
    EXPECT_THAT(schema_of(text + ",'more':{}}}")->breaks_reading(*schema_of(text + "}}")).value(),
                testing::IsEmpty());
  }
  expect_examples({
      {"{'$ref':'http://json-schema.org/draft-07/schema#/definitions/nonNegativeInteger'}", "0",
       "-1"},
      {"{'$ref':'https://json-schema.org/draft/2020-12/meta/validation'}", "{'not':1}",
       "{'minItems':-1}"},
      {in_2020("'$dynamicAnchor':'meta','$ref':'https://json-schema.org/draft/2020-12/"
               "schema','required':['title']"),
       "{'title':'','not':{'title':''}}", "{'title':'','not':{}}", "#/not fails 'required'"},
  });
}

TEST(JsonValidator, WorkIsBounded) {
  for (const char* link : {"{'allOf':[@,@]}", "{'not':{'oneOf':[@,@]}}"}) {
    EXPECT_TRUE(absl::IsResourceExhausted(schema_of(chain_of(30, link, "{}"))->validate("1")));
  }
  EXPECT_TRUE(absl::IsResourceExhausted(schema_of("{'pattern':'a[ab]{999}[ab]{999}c'}")
                                            ->validate('"' + std::string(100'000, 'a') + '"')));
  const std::string deep = std::string(128, '[') + std::string(128, ']');
  EXPECT_TRUE(schema_of("{'items':{'anyOf':[{'$ref':'#'}]}}")->validate(deep).ok());
  EXPECT_THAT(
      schema_of(chain_of(50, "{'allOf':[@]}", "{'items':{'$ref':'#'}}"))->validate(deep).ToString(),
      HasSubstr("schemas are nested"));

  const std::string numbers = list_of(30'000, [](const std::string& n, int) { return n; });
  EXPECT_TRUE(schema_of("{'uniqueItems':true,'items':{'enum':[" + numbers + "]}}")
                  ->validate("[" + numbers + "]")
                  .ok());
  const std::string members =
      "{" + list_of(30'000, [](const std::string& n, int) { return "'" + n + "':{}"; }) + "}";
  EXPECT_TRUE(schema_of("{'properties':" + members + "}")->validate(with_quotes(members)).ok());
}

}  // namespace
}  // namespace barnabas::schema::json
