#include "client/registry/record_codec.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/registry/fake_server.h"

namespace barnabas::client {
namespace {

using namespace std::string_literals;

class RecordCodecTest : public testing::Test {
 protected:
  void given_id(int id, const SchemaVersion& version, int status = 200) {
    server.given(absl::StrCat("GET a/schemas/ids/", id,
                              "?referenceFormat=qualified&subject=t-value&topic=t"),
                 status, json_text(schema_version_json(version)));
  }
  void given_version(const SchemaVersion& version) {
    server.given(absl::StrCat("GET a/subjects/", web::percent_encode(version.subject), "/versions/",
                              version.version, "?deleted=true"),
                 200, json_text(schema_version_json(version)));
  }
  // The JSON, or the error.
  std::string decode(const FramedField& field) {
    const auto json = decoder.decode("t", field);
    return json.has_value() ? json.value() : json.error().came_back;
  }

  FakeRegistryServer server;
  RegistryClient registry = server.client();
  SchemaDecoder decoder{registry, 2500};
};

TEST(Frame, NeedsTheMagicByteAndAPositiveId) {
  const auto frame = [](const std::string& bytes) {
    return read_frame(RecordPart::kKey, bytes, {});
  };
  EXPECT_EQ(frame("\0\0\0\1\2x"s)->id, 258);
  for (const std::string& other :
       {""s, "\0\0\0\1"s, "text!"s, "\0\0\0\0\0\0\0\7"s, "\0\xff\0\0\0"s}) {
    EXPECT_FALSE(frame(other).has_value());
  }
}

TEST_F(RecordCodecTest, AGuidHeaderSuppliesTheMessageIndexes) {
  server.given("GET a/schemas/guids/61616161-6161-6161-6161-616161616161?referenceFormat=qualified",
               200,
               R"({"schemaType":"PROTOBUF","schema":
                   "syntax = 'proto3'; message A { int32 a = 1; } message B { int32 b = 1; }"})");
  const std::string guid = "\1" + std::string(16, 'a'), second = guid + "\2\2";
  EXPECT_EQ(decode(*read_frame(RecordPart::kValue, "\x08\x07", second)), R"({"b":7})");
  EXPECT_EQ(decode(*read_frame(RecordPart::kValue, "\x08\x07", guid)), R"({"a":7})");
  EXPECT_EQ(server.requests.size(), 1U);
}

TEST_F(RecordCodecTest, EncodesWithAReferenceInTheSubjectsContext) {
  given_version({.subject = ":.c:e",
                 .version = 2,
                 .text = R"({"type":"enum","name":"E","symbols":["A","B"]})"});
  given_version({.subject = ":.c:s",
                 .version = 1,
                 .id = 258,
                 .text = R"({"type":"array","items":"E"})",
                 .references = {{"E", "e", 2}}});
  const auto encoder = SchemaEncoder::create(registry, {":.c:s", 1}, "");
  EXPECT_EQ(*encoder.value().encode(R"(["B"])"), "\0\0\0\1\2\2\2\0"s);
  EXPECT_FALSE(encoder.value().encode(R"(["C"])").ok());
}

TEST_F(RecordCodecTest, CyclesAndLongChainsOfReferencesAreErrors) {
  given_version(
      {.subject = "self", .version = 1, .text = "\"int\"", .references = {{"x", "self", 1}}});
  given_id(1, {.text = "\"int\"", .references = {{"x", "self", 1}}});
  EXPECT_THAT(decode({.id = 1}), testing::HasSubstr("cycle"));
  for (int32_t n = 1; n < 100; ++n) {
    given_version(
        {.subject = "s", .version = n, .text = "\"int\"", .references = {{"x", "s", n + 1}}});
  }
  given_id(2, {.text = "\"int\"", .references = {{"x", "s", 1}}});
  EXPECT_THAT(decode({.id = 2}), testing::HasSubstr("exceed 64 levels"));
}

TEST_F(RecordCodecTest, TheCacheIsBounded) {
  for (const int id : {1, 2, 3}) given_id(id, {.text = "\"int\""});
  for (const int id : {1, 2, 1, 2}) EXPECT_EQ(decode({.id = id, .payload = "\2"}), "1");
  EXPECT_EQ(server.requests.size(), 2U);
  for (const int id : {3, 1}) EXPECT_EQ(decode({.id = id, .payload = "\2"}), "1");
  EXPECT_EQ(server.requests.size(), 4U);
}

TEST_F(RecordCodecTest, AFailedIdIsAskedForAgainOnlyAfterAPause) {
  EXPECT_EQ(decode({.id = 1, .payload = "\2"}), "40403: not found");
  given_id(1, {.text = "\"int\""});
  EXPECT_EQ(decode({.id = 1, .payload = "\2"}), "40403: not found");
  server.now += kFailedLookupPause;
  EXPECT_EQ(decode({.id = 1, .payload = "\2"}), "1");
}

TEST_F(RecordCodecTest, BinaryKeysCauseFewLookupsAndDoNotBlockValues) {
  for (int32_t id = 1; id < 1000; ++id) decode({.part = RecordPart::kKey, .id = id});
  EXPECT_EQ(server.requests.size(), kMaxFailedLookups);
  given_id(1, {.text = "\"int\""});
  EXPECT_EQ(decode({.id = 1, .payload = "\2"}), "1");
}

TEST_F(RecordCodecTest, AnOutagePausesAllLookups) {
  given_id(1, {}, 0);
  given_id(2, {.text = "\"int\""});
  for (const int id : {1, 2}) EXPECT_EQ(decode({.id = id}), "https://a: connection refused");
  server.now += kRegistryOutagePause;
  EXPECT_EQ(decode({.id = 2, .payload = "\2"}), "1");
}

}  // namespace
}  // namespace barnabas::client
