#include <absl/strings/str_format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/hex.h"
#include "schema/avro/testing/samples.h"
#include "schema/limits.h"

namespace barnabas::schema::avro {
namespace {

using testing::HasSubstr;

std::string unhex(const std::string& hex) { return hex_to_bytes(hex); }

void expect_forms(std::string_view type, const std::string& payload, const std::string& json) {
  const SchemaPtr schema = must_parse(type);
  EXPECT_EQ(outcome(schema->to_json(payload)), json);
  EXPECT_EQ(outcome(schema->from_json(json, "")), payload) << json;
}

// The JSON after a trip through the binary encoding, or the error.
std::string recoded(std::string_view type, std::string_view json) {
  const SchemaPtr schema = must_parse(type);
  const absl::StatusOr<std::string> payload = schema->from_json(json, "");
  return outcome(payload.ok() ? schema->to_json(*payload) : payload);
}

std::string logical_text(std::string_view type, std::string_view name) {
  return absl::StrFormat(R"({"type":"%s","logicalType":"%s"})", type, name);
}

constexpr char kMoney[] = R"({"type":"bytes","logicalType":"decimal","precision":6,"scale":2})";

TEST(AvroRecords, EachTypeHasBothForms) {
  expect_forms(R"("null")", "", "null");
  expect_forms(R"("boolean")", "\1", "true");
  expect_forms(R"("int")", unhex("ffffffff0f"), "-2147483648");
  expect_forms(R"("long")", unhex("feffffffffffffffff01"), "9223372036854775807");
  expect_forms(R"("float")", unhex("cdcccc3d"), "0.1");
  expect_forms(R"("double")", unhex("000000000000f0ff"), R"("-Infinity")");
  expect_forms(R"("bytes")", unhex("08009b41ff"), R"("\u0000\u009bAÿ")");
  expect_forms(R"("string")", "\6é\n", R"("é\n")");
  expect_forms(R"({"type":"enum","name":"E","symbols":["A","B"]})", "\2", R"("B")");
  expect_forms(array_text(R"("int")"), unhex("04063600"), "[3,27]");
  expect_forms(R"({"type":"map","values":"int"})", unhex("0202610200"), R"({"a":1})");
}

TEST(AvroRecords, LogicalTypesAreReadable) {
  expect_forms(logical_text("int", "date"), varlong(19782), R"("2024-02-29")");
  EXPECT_EQ(outcome(must_parse(logical_text("int", "date"))->to_json(varlong(9'000'000))),
            "9000000");
  expect_forms(logical_text("int", "time-millis"), varlong(49'500'250), R"("13:45:00.250")");
  expect_forms(logical_text("long", "timestamp-micros"), varlong(-1),
               R"("1969-12-31T23:59:59.999999Z")");
  expect_forms(logical_text("long", "local-timestamp-nanos"), varlong(1),
               R"("1970-01-01T00:00:00.000000001")");
  expect_forms(logical_text("long", "date"), varlong(1), "1");
  expect_forms(kMoney, unhex("0404e2"), "12.50");
  expect_forms(kMoney, unhex("0280"), "-1.28");
  expect_forms(kMoney, unhex("040080"), "1.28");
  expect_forms(kMoney, unhex("0200"), "0.00");
  expect_forms(R"({"type":"fixed","name":"D","size":3,"logicalType":"decimal","precision":6})",
               unhex("fffffe"), "-2");
  expect_forms(R"({"type":"fixed","name":"U","size":16,"logicalType":"uuid"})",
               unhex("123e4567e89b12d3a456426614174000"),
               R"("123e4567-e89b-12d3-a456-426614174000")");
}

TEST(AvroRecords, LogicalTypesAreNeverRounded) {
  const std::string timestamp = logical_text("long", "timestamp-millis");
  EXPECT_EQ(recoded(timestamp, R"("2024-03-01T01:00:00+02:00")"), R"("2024-02-29T23:00:00.000Z")");
  EXPECT_EQ(recoded(timestamp, "1"), R"("1970-01-01T00:00:00.001Z")");
  EXPECT_THAT(recoded(timestamp, R"("2024-03-01T01:00:00.0001Z")"), HasSubstr("a string like"));
  EXPECT_THAT(recoded(logical_text("long", "timestamp-nanos"), R"("2300-01-01T00:00:00Z")"),
              HasSubstr("a string like"));
  EXPECT_EQ(recoded(kMoney, "1.2500e1"), "12.50");
  for (const char* number : {"0.001", "10000", "1e300", "1e-99999999999"}) {
    EXPECT_THAT(recoded(kMoney, number), HasSubstr("precision 6 and scale 2"));
  }
}

TEST(AvroRecords, AUnionIsWrappedOnlyIfItIsAmbiguous) {
  expect_forms(R"(["null","string"])", "\2\2a", R"("a")");
  expect_forms(R"(["null","int","long"])", "\4\2", R"({"long":1})");
  expect_forms(R"(["float","string"])", "\2\6NaN", R"("NaN")");
  expect_forms(R"(["float","string"])", unhex("000000c07f"), R"({"float":"NaN"})");
  const std::string map = R"(["int",{"type":"map","values":"int"}])";
  expect_forms(map, unhex("020202610200"), R"({"a":1})");
  expect_forms(map, unhex("020206696e740200"), R"({"map":{"int":1}})");
  EXPECT_EQ(recoded(map, R"({"int":1})"), "1");
}

TEST(AvroRecords, APlainValueTakesTheFirstBranchThatFits) {
  EXPECT_EQ(recoded(R"(["int","long"])", "3000000000"), R"({"long":3000000000})");
  const std::string events = "[" + record_text("a.A", field_text("x", R"("int")")) + "," +
                             record_text("a.B", field_text("y", R"("int")")) + "]";
  EXPECT_EQ(recoded(events, R"({"y":1})"), R"({"a.B":{"y":1}})");
  EXPECT_THAT(recoded(events, R"({"y":"1"})"), HasSubstr(R"(field y: expected int, found "1")"));
  EXPECT_THAT(recoded(events, "{\"z\":1}"), HasSubstr("expected [a.A, a.B], found an object"));
  EXPECT_EQ(outcome(must_parse(events)->record_name("\2\2")), "a.B");
  EXPECT_EQ(outcome(must_parse(record_text("a.R", ""))->record_name("")), "a.R");
  EXPECT_FALSE(must_parse(events)->record_name("\4").ok());
  EXPECT_FALSE(must_parse(R"("int")")->record_name("\2").ok());
}

TEST(AvroRecords, MissingFieldsTakeTheirDefaults) {
  const std::string type = record_text(
      "R", field_text("id", R"("int")") + "," + field_text("price", kMoney, R"(,"default":"A")") +
               "," + field_text("note", R"(["null","string"])", R"(,"default":"none")") + "," +
               field_text("state", R"({"type":"enum","name":"E","symbols":["A"]})",
                          R"(,"default":"B")"));
  EXPECT_EQ(recoded(type, R"({"state":"A","id":1})"),
            R"({"id":1,"price":0.65,"note":"none","state":"A"})");
  EXPECT_THAT(recoded(type, "{}"), HasSubstr("field id: the field is missing and has no default"));
  EXPECT_THAT(recoded(type, R"({"id":1})"),
              HasSubstr("field state: the field is missing and its default is invalid"));
  EXPECT_THAT(
      recoded(record_text("R", field_text("price", kMoney, R"(,"default":"0")")), "{}"),
      HasSubstr(R"(field price: the field is missing and its default is invalid: Avro reads "0")"));
  EXPECT_THAT(recoded(type, R"({"di":1})"), HasSubstr(R"(record R has no field "di")"));
}

TEST(AvroRecords, AnErrorNamesTheField) {
  const std::tuple<std::string, std::string, std::string> cases[] = {
      {R"("boolean")", "02", "a boolean is neither 0 nor 1"},
      {R"("int")", "8080808010", "an int exceeds 32 bits"},
      {R"("long")", "ffffffffffffffffff02", "a number exceeds 64 bits"},
      {R"("long")", "80", "the data ends early"},
      {R"("bytes")", "01", "the length -1 is negative"},
      {R"("string")", "126161616161616161ff", "a string is not UTF-8"},
      {R"("string")", "12ff6161616161616161", "a string is not UTF-8"},
      {R"("double")", "0000", "the data ends early: 2 of 8 bytes remain"},
      {R"(["null"])", "02", "[null] has no index 1"},
      {R"({"type":"enum","name":"E","symbols":["A"]})", "01", "enum E has no index -1"},
  };
  for (const auto& [type, hex, cause] : cases) {
    const std::string map =
        R"({"type":"map","values":)" + record_text("I", field_text("c", type)) + "}";
    const SchemaPtr schema = must_parse(record_text("O", field_text("a", array_text(map))));
    const std::string payload = unhex("040002026b" + hex);
    EXPECT_EQ(schema->validate(payload),
              absl::InvalidArgumentError(R"(field a[1]["k"].c: )" + cause + " (at byte 5)"));
    EXPECT_EQ(schema->to_json(payload).status(), schema->validate(payload));
  }
  const SchemaPtr ints = must_parse(array_text(R"("int")"));
  EXPECT_EQ(outcome(ints->to_json(unhex("010202020400"))), "[1,2]");
  EXPECT_THAT(outcome(ints->to_json(unhex("01040200"))), HasSubstr("a block of 1 bytes claims 2"));
  EXPECT_THAT(outcome(ints->to_json(unhex("0000"))), HasSubstr("more data follows"));
}

TEST(AvroRecords, WorkIsLimited) {
  const auto is_refused = [](const std::string& type, const std::string& payload) {
    const SchemaPtr schema = must_parse(type);
    return absl::IsResourceExhausted(schema->validate(payload)) &&
           absl::IsResourceExhausted(schema->to_json(payload).status());
  };
  EXPECT_TRUE(is_refused(array_text(R"("null")"), varlong(INT64_MAX) + '\0'));
  EXPECT_TRUE(is_refused(array_text(record_text("R", "")), varlong(INT64_MIN) + '\0'));
  EXPECT_TRUE(is_refused(record_text("R", field_text("f", R"("R")")), ""));
  const std::string list = record_text("R", field_text("next", R"(["null","R"])"));
  EXPECT_FALSE(is_refused(list, std::string(kMaxDepth - 1, '\2') + '\0'));
  EXPECT_TRUE(is_refused(list, std::string(kMaxDepth, '\2') + '\0'));

  // Both branches fit at each level until the last, so a search would take 2^100 steps.
  const std::string twins = record_text(
      "A", field_text("f", "[\"A\"," + record_text("B", field_text("f", R"(["A","B"])")) + "]"));
  std::string nested = "1";
  for (int i = 0; i < 100; ++i) nested = "{\"f\":" + nested + "}";
  EXPECT_THAT(recoded(twins, nested), HasSubstr("too many values"));
}

}  // namespace
}  // namespace barnabas::schema::avro
