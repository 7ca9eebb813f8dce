#include <absl/strings/str_format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "schema/avro/avro.h"
#include "schema/avro/testing/samples.h"
#include "schema/limits.h"

namespace barnabas::schema::avro {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

std::string stored(std::string_view text, const std::vector<Reference>& references = {},
                   Strictness strictness = Strictness::kNew) {
  const absl::StatusOr<SchemaPtr> schema = parse_avro(text, references, strictness);
  return schema.ok() ? (*schema)->text() : schema.status().ToString();
}

std::string with_default(std::string_view type, const std::string& value) {
  return record_text("R", field_text("f", type, ",\"default\":" + value));
}

TEST(AvroText, HasJavasKeyOrderAndNames) {
  EXPECT_EQ(
      stored(R"({"x": 1, "aliases": ["a.Old", "b.Old"], "fields": [
      {"y": 2, "aliases": ["g"], "order": "IGNORE", "default": "A", "doc": "d", "name": "f",
       "type": {"symbols": ["A"], "name": "E", "namespace": "a", "type": "enum"}},
      {"name": "h", "type": ["a.E", {"type": "int", "doc": "dropped"}], "order": "ascending"},
      {"name": "i", "type": {"type": "fixed", "size": 1, "name": "F", "namespace": ""}}],
      "doc": "top", "name": "a.R", "type": "record"})"),
      R"({"type":"record","name":"R","namespace":"a","doc":"top","fields":[)"
      R"({"name":"f","type":{"type":"enum","name":"E","symbols":["A"]},"doc":"d",)"
      R"("default":"A","order":"ignore","aliases":["g"],"y":2},{"name":"h","type":["E","int"]},)"
      R"({"name":"i","type":{"type":"fixed","name":"F","namespace":"","size":1}}],)"
      R"("x":1,"aliases":["Old","b.Old"]})");
}

TEST(AvroText, SpellsNumbersAsJavaDoes) {
  EXPECT_EQ(stored(R"({"type":"int","x":[1.10,1e2,1e7,0.00099,-0,-0.0,5e-324,2e23]})"),
            R"({"type":"int","x":[1.1,100.0,1.0E7,9.9E-4,0,-0.0,4.9E-324,2.0E23]})");
  EXPECT_EQ(stored(with_default(R"("float")", R"("2")")), with_default(R"("float")", "2.0"));
  EXPECT_THAT(stored(with_default(R"("double")", R"("+NaN")")), HasSubstr(R"("default":"NaN")"));
}

TEST(AvroText, DropsComments) {
  EXPECT_EQ(stored("/* \" */ {\"type\": // x\n \"int\", \"a\": \"\\\"//\"}"),
            R"({"type":"int","a":"\"//"})");
  EXPECT_THAT(stored("/*\n*/ {,"), HasSubstr("line 2, column 5"));
}

TEST(AvroText, DefinesATypeAtItsFirstUse) {
  const std::string fixed = R"({"type":"fixed","name":"F","size":1})";
  const std::string expected = "[" + fixed + "," + array_text("\"F\"") + "]";
  EXPECT_EQ(stored("[\"F\"," + array_text(fixed) + "]"), expected);
  EXPECT_EQ(stored("[" + fixed + "," + array_text(fixed) + "]"), expected);
}

TEST(AvroText, ARepeatedDefinitionBecomesAName) {
  const auto text = [](std::string_view type) {
    return record_text("R", field_text("f", array_text(type)));
  };
  const std::vector<Reference> references = {{"R", must_parse(text(R"("int")"))}};
  EXPECT_EQ(stored(text(R"({"type":"int"})"), references), R"("R")");
  for (const char* other : {R"("long")", R"("R")", R"({"type":"int","logicalType":"date"})"}) {
    EXPECT_THAT(stored(text(other), references), HasSubstr("two different definitions"));
  }
}

TEST(AvroText, NormalizingSortsOnlyProperties) {
  const auto text = [](const std::string& properties) {
    return record_text("R",
                       field_text("f", R"({"type":"map","values":"int")" + properties + "}",
                                  R"(,"default":{"z":1,"a":2})" + properties),
                       properties + R"(,"aliases":["Z","A"])");
  };
  EXPECT_EQ(must_parse(text(R"(,"z":{"y":1,"x":2},"b":0)"))->normalized_text(),
            text(R"(,"b":0,"z":{"x":2,"y":1})"));
}

TEST(AvroParser, AnErrorHasItsCauseAndField) {
  const std::pair<std::string, std::string> cases[] = {
      {R"("Missing")", R"(the type "Missing" is not defined)"},
      {"7", "a type must be a name"},
      {R"({"type":{"type":"int"}})", R"(a type has no "type" string)"},
      {R"({"type":"array"})", R"(the array has no "items")"},
      {R"(["int","int"])", R"([int, int] has the branch "int" twice)"},
      {R"([["int"]])", "a union cannot be a branch"},
      {R"({"type":"fixed","name":"F","size":-1})", R"(fixed F needs a "size")"},
      {R"({"type":"enum","name":"E","symbols":["A","A"]})", R"(enum E has the symbol "A" twice)"},
      {record_text("Outer", ""), R"(the type "Outer" has two different definitions)"},
      {record_text("int", ""), R"("int" is the name of a primitive)"},
      {record_text("R", "{}"), R"(field number 1 of record R has no "name")"},
      {record_text("R", R"({"name":"f","type":"int"},{"name":"f","type":"int"})"),
       R"(record R has the field "f" twice)"},
      {record_text("R", "", R"(,"aliases":"A")"), R"("aliases" must be an array)"},
  };
  for (const auto& [type, cause] : cases) {
    const std::string text =
        record_text("Outer", field_text("a", record_text("Inner", field_text("b", type))));
    EXPECT_THAT(stored(text, {}, Strictness::kStored),
                StartsWith("INVALID_ARGUMENT: field a.b: " + cause));
  }
}

TEST(AvroParser, OnlyAStoredSchemaMayHaveLaxNamesAndDefaults) {
  const std::pair<std::string, std::string> cases[] = {
      {record_text("my-record", ""), R"(the name "my-record" is invalid)"},
      {record_text("my-team.R", ""), R"(the namespace part "my-team" is invalid)"},
      {record_text("R", field_text("1st", R"("int")")), R"(the field name "1st" is invalid)"},
      {R"({"type":"enum","name":"E","symbols":["€"]})", "the symbol \"€\" is invalid"},
      {R"({"type":"enum","name":"E","symbols":["A"],"default":"B"})", "is not a symbol"},
      {with_default(R"("string")", "null"), "field f of record R: expected string, found null"},
      {with_default(R"("int")", "2147483648"), "expected int"},
      {with_default(array_text(R"("int")"), "[1,true]"), "item [1]: expected int, found true"},
      {with_default(R"(["null","int"])", R"({"int":1})"), "expected [null, int], found an object"},
      {with_default(R"("R")", "{}"), "the default contains itself"},
  };
  for (const auto& [text, cause] : cases) {
    EXPECT_THAT(stored(text), HasSubstr(cause));
    EXPECT_THAT(stored(text, {}, Strictness::kStored), StartsWith("{")) << text;
  }
  must_parse(record_text("Größe", ""));
  must_parse(with_default(R"(["null","int"])", "1"));
}

TEST(AvroReferences, StayNamesAndBringTheirOwnReferences) {
  const SchemaPtr id = must_parse(R"({"type":"fixed","name":"a.Id","size":1})");
  SchemaPtr user = must_parse(record_text("a.User", field_text("id", R"("Id")")), {{"a.Id", id}});
  const SchemaPtr both = must_parse(R"(["a.User", "a.Id"])", {{"a.User", std::move(user)}});
  EXPECT_EQ(both->text(), R"(["a.User","a.Id"])");
  EXPECT_EQ(outcome(both->to_json(varlong(0) + "x")), R"({"id":"x"})");
  EXPECT_THAT(stored(R"("a.Id")", {{"a.Id", nullptr}}), HasSubstr("is not an Avro schema"));
}

TEST(AvroReferences, TwoVersionsOfATypeConflict) {
  const std::string first = record_text("D", "");
  EXPECT_EQ(stored("\"D\"", {{"D", must_parse(first)}, {"D", must_parse(first)}}), "\"D\"");
  const std::vector<Reference> versions = {
      {"D", must_parse(first)}, {"D", must_parse(record_text("D", field_text("f", "\"int\"")))}};
  EXPECT_THAT(stored("\"D\"", versions), HasSubstr("two different definitions of \"D\""));
  EXPECT_EQ(stored("\"D\"", versions, Strictness::kStored), "\"D\"");
}

TEST(AvroReferences, DiamondsAreCheapAndChainsAreLimited) {
  SchemaPtr last = must_parse(record_text("R0", ""));
  for (size_t i = 1; i <= kMaxReferences; ++i) {
    last = must_parse(R"("R0")", {{"left", last}, {"right", last}});
  }
  EXPECT_THAT(stored(R"("R0")", {{"R0", last}}), HasSubstr("more than 1000 schemas"));
}

TEST(AvroLimits, RefuseHugeAndDeepSchemas) {
  std::string deep = R"("int")";
  for (int i = 0; i <= kMaxDepth; ++i) deep = array_text(deep);
  // Shallow as written, but printing moves each definition into the record before it.
  std::string chain = "[";
  std::string aliases = R"(,"aliases":["a")";
  for (int i = 0; i < 5000; ++i) {
    chain +=
        record_text(absl::StrFormat("R%d", i), field_text("f", absl::StrFormat("\"R%d\"", i + 1))) +
        ",";
    absl::StrAppendFormat(&aliases, ",\"a%d\"", i);
  }
  std::string doubling = "[" + record_text("D0", "");
  for (int i = 1; i < 60; ++i) {
    const std::string inner = absl::StrFormat("\"D%d\"", i - 1);
    doubling += "," + record_text(absl::StrFormat("D%d", i),
                                  field_text("a", inner, R"(,"default":{})") + "," +
                                      field_text("b", inner, R"(,"default":{})"));
  }
  const std::pair<std::string, std::string> cases[] = {
      {std::string(kMaxSchemaBytes, ' ') + R"("int")", "longer than 1048576 bytes"},
      {deep, "128 levels"},
      {chain + record_text("R5000", "") + "]", "128 levels"},
      {record_text(std::string(2000, 'n'), ""), "longer than 1024 bytes"},
      {record_text(std::string(1000, 'n') + ".R", "", aliases + "]"),
       "times as long as the schema"},
      {doubling + "]", "too many values"},
  };
  for (const auto& [text, cause] : cases) {
    EXPECT_THAT(stored(text), testing::AllOf(StartsWith("RESOURCE_EXHAUSTED"), HasSubstr(cause)));
  }
}

}  // namespace
}  // namespace barnabas::schema::avro
