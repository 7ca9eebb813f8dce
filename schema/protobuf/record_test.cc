#include <absl/strings/str_replace.h>
#include <gtest/gtest.h>

#include <thread>

#include "common/hex.h"
#include "schema/limits.h"
#include "schema/protobuf/test_schemas.h"

namespace barnabas::schema::protobuf {
namespace {

std::string hex(const std::string& digits) {
  return hex_to_bytes(absl::StrReplaceAll(digits, {{" ", ""}}));
}

SchemaPtr order_schema() {
  return parsed(proto3(R"(package shop;
    import "google/protobuf/any.proto"; import "google/protobuf/duration.proto";
    import "google/protobuf/field_mask.proto"; import "google/protobuf/struct.proto";
    import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
    message Order {
      int32 id = 1; repeated Line lines = 2; repeated sint64 marks = 3; Order next = 4;
      oneof payment { string card = 5; bytes token = 6; }
      map<bool, Side> sides = 7; float unit_price = 8; optional uint32 count = 9;
      google.protobuf.Timestamp at = 10; google.protobuf.Duration took = 11;
      google.protobuf.Any any = 12; google.protobuf.Value value = 13;
      google.protobuf.FieldMask mask = 14; google.protobuf.Int64Value total = 15;
      message Line { string name = 1; }
    }
    enum Side { NONE = 0; UP = 1; }
    message Other {})"));
}

TEST(ProtobufRecord, IndexesSelectTheMessage) {
  const SchemaPtr schema = order_schema();
  EXPECT_EQ(schema->record_name(hex("00")).value(), "shop.Order");
  EXPECT_EQ(schema->record_name(hex("02 00")).value(), "shop.Order");
  EXPECT_EQ(schema->record_name(hex("02 02")).value(), "shop.Other");
  // With the map's entry counted, and without.
  EXPECT_EQ(schema->record_name(hex("04 00 02")).value(), "shop.Order.Line");
  EXPECT_EQ(schema->record_name(hex("04 00 00")).value(), "shop.Order.Line");
  EXPECT_EQ(schema->from_json("{}", "Order.Line").value(), hex("04 00 02"));
  EXPECT_EQ(schema->from_json("{}", "shop.Other").value(), hex("02 02"));
  EXPECT_THAT(schema->from_json("{}", "Gone").status(), IsInvalid("no message \"Gone\""));
  EXPECT_THAT(schema->validate(hex("02 04")), IsInvalid("no message at the indexes [2]"));
  for (const char* indexes : {"", "01", "04 00", "02 01", "feffffff0f"}) {
    EXPECT_THAT(schema->validate(hex(indexes)), IsInvalid("missing or malformed"));
  }
}

TEST(ProtobufRecord, AnErrorNamesTheField) {
  const SchemaPtr schema = order_schema();
  const std::pair<const char*, const char*> cases[] = {
      {"00 1200 0801 1203 0a01ff", "shop.Order.lines[1].name: the string is not UTF-8"},
      {"00 2205 0d00000000", "shop.Order.next.id: has wire type 5, but int32 needs 0"},
      {"00 2a05 61", "shop.Order.card: a value is cut off"},
      {"00 1a02 0180", "shop.Order.marks: a value is cut off"},
      {"00 08 ffffffffffffffffffff01", "shop.Order.id: a value is cut off, or a varint"},
      {"00 0001", "shop.Order: invalid field number"},
      {"00 a306 ac06", "shop.Order: a group's end has no start"},
  };
  for (const auto& [payload, error] : cases) {
    EXPECT_THAT(schema->validate(hex(payload)), IsInvalid(error));
    EXPECT_THAT(schema->to_json(hex(payload)).status(), IsInvalid(error));
  }
}

TEST(ProtobufRecord, MergesAsProtobufLibrariesDo) {
  const SchemaPtr schema = order_schema();
  const std::pair<const char*, const char*> cases[] = {
      {"00 0801 0802 a00601 a306a406", R"({"id":2})"},
      {"00 0801 0800 4800", R"({"count":0})"},
      {"00 1801 1a020204", R"({"marks":["-1","1","2"]})"},
      {"00 22020801 22024801", R"({"next":{"id":1,"count":1}})"},
      {"00 2a0161 320161", R"({"token":"YQ=="})"},
      {"00 3a021001 3a021007 3a020801", R"({"sides":{"false":7,"true":"NONE"}})"},
  };
  for (const auto& [payload, json] : cases) EXPECT_EQ(schema->to_json(hex(payload)).value(), json);
}

TEST(ProtobufRecord, CanonicalJsonSurvivesARoundTrip) {
  const SchemaPtr schema = order_schema();
  for (
      const char* json :
      {R"({"id":-1,"lines":[{"name":"é\n"},{}],"card":"","unitPrice":0.1})",
       R"({"unitPrice":"-Infinity","at":"0001-01-01T00:00:00.120Z","took":"-0.000000005s"})",
       R"({"any":{"@type":"a/shop.Order","any":{"@type":"a/google.protobuf.Duration","value":"1s"}}})",
       R"({"value":{"a":[null,1.5,"x",true,{}]},"mask":"id,next.unitPrice","total":"0"})",
       R"({"id":1,"any":{"@type":"a/other.Paid","@bytes":"CAE="}})",
       R"({"any":{"@type":"a/shop.Order","@bytes":"/w=="}})", R"({"any":{},"value":null})"}) {
    EXPECT_EQ(schema->to_json(schema->from_json(json, "").value()).value(), json);
  }
}

TEST(ProtobufRecord, JsonHasOtherSpellings) {
  const SchemaPtr schema = order_schema();
  const std::string json = R"({"unit_price":"2","id":1e2,"marks":[3],"next":null,"token":"_-8",
                               "at":"1970-01-01T01:00:01+01:00"})";
  EXPECT_EQ(schema->from_json(json, "").value(),
            hex("00 0864 1a0106 3202ffef 4500000040 52020801"));
}

TEST(ProtobufRecord, RefusesJsonThatDoesNotFit) {
  const SchemaPtr schema = order_schema();
  const std::pair<const char*, const char*> cases[] = {
      {R"({"lines":[{},{"name":1}]})", "shop.Order.lines[1].name: expected a string, got 1"},
      {R"({"id":2147483648})", "id: expected int32"},
      {R"({"id":1.5})", "id: expected int32"},
      {R"({"unitPrice":1e39})", "unit_price: \"1e39\" is out of range"},
      {R"({"sides":{"true":"DOWN"}})", "sides[\"true\"]: expected shop.Side"},
      {R"({"gone":1})", "there is no field \"gone\""},
      {R"({"card":"","token":""})", "another field of the oneof \"payment\""},
      {R"({"unitPrice":1,"unit_price":1})", "set twice"},
      {R"({"token":"*"})", "expected base64"},
      {R"({"token":"some text"})", "token: expected base64"},
      {R"({"id":1.0000000000000000001})", "id: expected int32"},
      {R"({"id":1,"id":2})", "sets \"id\" twice"},
      {R"({"unitPrice":16777217})", "unit_price: \"16777217\" has more digits than a float"},
      {R"({"unitPrice":1e-50})", "out of range for a float"},
      {R"({"value":[9007199254740993]})", "more digits than a double"},
      {R"({"at":"2016-12-31T23:59:60Z"})", "at: expected a time"},
      {R"({"at":"yesterday"})", "expected a time"},
      {R"({"took":"1.5"})", "expected a duration"},
      {R"({"any":{"@type":"a/Gone"}})", "does not define \"a/Gone\""},
      {"[]", "expected an object, got an array"},
  };
  for (const auto& [json, error] : cases) {
    EXPECT_THAT(schema->from_json(json, "").status(), IsInvalid(error));
  }
}

TEST(ProtobufRecord, Proto2HasRequiredFieldsGroupsAndExtensions) {
  const SchemaPtr schema = parsed(R"(
    message A { repeated group G = 1 { required int32 n = 1; } extensions 2; }
    extend A { optional bool more = 2; })");
  EXPECT_EQ(schema->to_json(hex("00 0b08000c 1000")).value(), R"({"g":[{"n":0}],"[more]":false})");
  EXPECT_EQ(schema->from_json(R"({"[more]":true,"g":[{"n":0}]})", "").value(),
            hex("00 0b08000c 1001"));
  EXPECT_THAT(schema->validate(hex("00 0b0c")), IsInvalid("A.g[0].n: the required field"));
  EXPECT_THAT(schema->from_json(R"({"g":[{}]})", "").status(), IsInvalid("required field"));
}

TEST(ProtobufRecord, OnlyAFieldOfAnUndefinedTypeIsNotChecked) {
  const SchemaPtr schema =
      parsed(proto3("message A { Gone a = 1; int32 b = 2; }"), {}, Strictness::kStored);
  EXPECT_TRUE(schema->validate(hex("00 1001")).ok());
  EXPECT_EQ(schema->validate(hex("00 0801")),
            absl::UnimplementedError("A.a: the schema does not define the type \"Gone\""));
  EXPECT_THAT(schema->validate(hex("00 0a00 1200")), IsInvalid("A.b: has wire type"));
  EXPECT_EQ(schema->unenforceable_part(), "the field \"a\" has the undefined type \"Gone\"");
  EXPECT_EQ(order_schema()->unenforceable_part(), "");
}

TEST(ProtobufRecord, NoValueTurnsIntoAnother) {
  const SchemaPtr schema = order_schema();
  EXPECT_THAT(schema->to_json(hex("00 7205 0a03615f31")).status(),
              IsInvalid("\"a_1\" has no JSON"));
  EXPECT_THAT(schema->to_json(hex("00 6a09 11000000000000f07f")).status(), IsInvalid("not finite"));
  EXPECT_THAT(parsed(proto3("message A { map<int32, bool> m = 1; }"))
                  ->from_json(R"({"m":{"1":true,"1.0":false}})", "")
                  .status(),
              IsInvalid("A.m[\"1.0\"]: another key"));
}

TEST(ProtobufRecord, DepthIsLimited) {
  const SchemaPtr schema = order_schema();
  const std::string deepest =
      schema
          ->from_json(repeated("{\"next\":", kMaxDepth - 1) + "{}" + repeated("}", kMaxDepth - 1),
                      "")
          .value();
  EXPECT_TRUE(schema->validate(deepest).ok());
  const size_t size = deepest.size() - 1;
  const std::string deeper = hex("00 22") + static_cast<char>(size | 0x80) +
                             static_cast<char>(size >> 7) + deepest.substr(1);
  EXPECT_THAT(schema->validate(deeper), IsOverLimit("levels deep"));
  EXPECT_THAT(schema->validate(hex("00" + repeated("a306", 100'000))), IsOverLimit("levels deep"));
}

TEST(ProtobufRecord, ThreadsShareTheFirstUse) {
  const SchemaPtr schema = order_schema();
  std::vector<std::jthread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&] { EXPECT_TRUE(schema->validate(hex("00 0801")).ok()); });
  }
}

}  // namespace
}  // namespace barnabas::schema::protobuf
