// Random schemas over a small vocabulary, so that a fixed list of values tells most of them apart.

#include <gtest/gtest.h>

#include <bitset>

#include "common/random.h"
#include "schema/json/test_schemas.h"

namespace barnabas::schema::json {
namespace {

// @ stands for a subschema.
constexpr const char* kVocabulary[] = {"'type':'object'",
                                       "'type':['integer','null']",
                                       "'type':['string','array']",
                                       "'enum':[1,'a',{}]",
                                       "'const':1",
                                       "'minimum':1",
                                       "'exclusiveMaximum':2",
                                       "'multipleOf':2",
                                       "'maxLength':1",
                                       "'pattern':'a'",
                                       "'required':['a']",
                                       "'required':['b']",
                                       "'maxProperties':1",
                                       "'properties':{'a':@}",
                                       "'properties':{'a':@,'b':@}",
                                       "'properties':{'b':{'$ref':'#'}}",
                                       "'patternProperties':{'a':@}",
                                       "'additionalProperties':@",
                                       "'unevaluatedProperties':@",
                                       "'propertyNames':@",
                                       "'dependentRequired':{'a':['b']}",
                                       "'dependentSchemas':{'a':@}",
                                       "'items':@",
                                       "'prefixItems':[@]",
                                       "'contains':@",
                                       "'maxContains':1",
                                       "'unevaluatedItems':@",
                                       "'uniqueItems':true",
                                       "'allOf':[@,@]",
                                       "'anyOf':[@,@]",
                                       "'oneOf':[@,@]",
                                       "'not':@",
                                       "'if':@,'then':@",
                                       "'if':@,'else':@"};

constexpr const char* kProbes[] = {"null",
                                   "true",
                                   "0",
                                   "1",
                                   "2",
                                   "1.5",
                                   "'a'",
                                   "'b'",
                                   "'ab'",
                                   "[]",
                                   "[1]",
                                   "['a']",
                                   "[1,1]",
                                   "[0,'ab']",
                                   "[{}]",
                                   "[[2]]",
                                   "{}",
                                   "{'a':1}",
                                   "{'a':'b'}",
                                   "{'b':0}",
                                   "{'b':'a'}",
                                   "{'c':2}",
                                   "{'ab':null}",
                                   "{'a':1,'b':1}",
                                   "{'a':{},'b':[]}",
                                   "{'a':{'a':0}}",
                                   "{'b':{'b':1.5}}"};

using Verdicts = std::bitset<std::size(kProbes)>;

std::string random_subschema(Random& random, int depth) {
  if (depth == 0 || random.chance(10)) return random.chance(60) ? "true" : "false";
  return "{" +
         list_of(1 + random.below(2),
                 [&](const std::string&, int) {
                   std::string text;
                   for (const char* c = kVocabulary[random.below(std::size(kVocabulary))]; *c;
                        ++c) {
                     text += *c == '@' ? random_subschema(random, depth - 1) : std::string(1, *c);
                   }
                   return text;
                 }) +
         "}";
}

Verdicts verdicts_of(const Schema& schema) {
  Verdicts verdicts;
  for (size_t i = 0; i < verdicts.size(); ++i) {
    const absl::Status status = schema.validate(with_quotes(kProbes[i]));
    EXPECT_TRUE(status.ok() || absl::IsInvalidArgument(status)) << status;
    verdicts[i] = status.ok();
  }
  return verdicts;
}

SchemaPtr random_schema(Random& random) {
  return schema_of(in_2020("'allOf':[" + random_subschema(random, 3) + "]"));
}

TEST(JsonSchemaLaws, AReaderWithoutBreaksAcceptsTheValuesOfTheWriter) {
  const auto random = seeded_random(1);
  std::vector<std::pair<SchemaPtr, Verdicts>> schemas;
  for (int i = 0; i < 250; ++i) {
    const SchemaPtr schema = random_schema(*random);
    schemas.emplace_back(schema, verdicts_of(*schema));
  }
  int accepted = 0;
  for (const auto& [writer, written] : schemas) {
    for (const auto& [reader, read] : schemas) {
      if (!reader->breaks_reading(*writer).value().empty()) continue;
      accepted += written.any() && !read.all() && reader != writer;
      ASSERT_TRUE((written & ~read).none()) << writer->text() << "\n" << reader->text();
    }
  }
  EXPECT_GT(accepted, 300);
}

TEST(JsonSchemaLaws, CombinatorsFollowLogic) {
  const auto random = seeded_random(2);
  for (int i = 0; i < 200; ++i) {
    const std::vector<Reference> parts = {{"a", random_schema(*random)},
                                          {"b", random_schema(*random)}};
    const Schema& first = *parts[0].schema;
    const Verdicts a = verdicts_of(first), b = verdicts_of(*parts[1].schema);
    const auto combine = [&](const std::string& keyword) {
      return schema_of("{'" + keyword + "':[{'$ref':'a'},{'$ref':'b'}]}", parts);
    };
    SCOPED_TRACE(first.text() + "\n" + parts[1].schema->text());
    EXPECT_EQ(verdicts_of(*combine("allOf")), a & b);
    EXPECT_EQ(verdicts_of(*combine("anyOf")), a | b);
    EXPECT_EQ(verdicts_of(*combine("oneOf")), a ^ b);
    EXPECT_TRUE(combine("anyOf")->breaks_reading(first).value().empty());
    EXPECT_TRUE(first.breaks_reading(*combine("allOf")).value().empty());

    const SchemaPtr normalized = schema_of(first.normalized_text());
    EXPECT_EQ(normalized->text(), normalized->normalized_text());
    EXPECT_EQ(verdicts_of(*normalized), a);
    EXPECT_TRUE(normalized->breaks_reading(first).value().empty());
  }
}

}  // namespace
}  // namespace barnabas::schema::json
