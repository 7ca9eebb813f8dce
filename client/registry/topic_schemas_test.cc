#include "client/registry/topic_schemas.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/registry/fake_server.h"

namespace barnabas::client {
namespace {

using namespace std::string_literals;
using testing::HasSubstr;

class TopicSchemasTest : public testing::Test {
 protected:
  // The registry has `version` under its id, as a reader of topic t asks for it.
  void given_id(const SchemaVersion& version, const std::string& asked = "t-value") {
    const std::string path = absl::StrCat("GET a/schemas/ids/", version.id);
    const std::string context = "&subject=" + asked + "&topic=t";
    server.given(path + "?referenceFormat=qualified" + context, 200,
                 json_text(schema_version_json(version)));
    server.given(path + "/subjects?deleted=true" + context, 200,
                 json_text(Json::array({version.subject})));
  }
  void given_latest(const SchemaVersion& version) {
    const std::string path = "GET a/subjects/" + version.subject + "/versions/";
    const std::string body = json_text(schema_version_json(version));
    server.given(path + "latest", 200, body);
    server.given(absl::StrCat(path, version.version, "?deleted=true"), 200, body);
    given_id(version);
  }
  std::string verdict(const FramedField& field, Instant deadline = Instant::max()) {
    const SchemaFit fit = schemas.check("t", field, deadline);
    return fit.unchecked.empty() ? fit.misfit : "unchecked: " + fit.unchecked;
  }

  const SchemaVersion number{.subject = "t-value", .version = 2, .id = 7, .text = R"("int")"};
  FakeRegistryServer server;
  RegistryClient registry = server.client();
  SchemaDecoder decoder{registry};
  TopicSchemas schemas{registry, decoder};
};

TEST_F(TopicSchemasTest, AFieldFitsAnyVersionOfItsSubjectAndNoOtherSchema) {
  given_latest(number);
  given_id({.subject = "t-value", .id = 3, .text = R"("long")"});
  given_id({.subject = "other", .id = 4, .text = R"("int")"});
  for (int round = 0; round < 2; ++round) {
    server.requests.clear();
    EXPECT_EQ(verdict({.id = 7, .payload = "\2"}), "");
    EXPECT_EQ(verdict({.id = 3, .payload = "\2"}), "");
    EXPECT_EQ(verdict({.id = 4, .payload = "\2"}), "schema 4 is not a version of t-value");
    EXPECT_EQ(verdict({.id = 5, .payload = "\2"}), "the registry does not have schema 5");
    EXPECT_THAT(verdict({.id = 7, .payload = "\2\2"}), HasSubstr("does not match schema 7"));
  }
  EXPECT_THAT(server.requests, testing::IsEmpty());
}

TEST_F(TopicSchemasTest, AGuidIsFollowedToItsSubjects) {
  given_latest(number);
  server.given("GET a/schemas/guids/g?referenceFormat=qualified", 200, R"({"schema":"\"int\""})");
  server.given("GET a/schemas/guids/g/ids", 200, R"([{"context":".","id":3}])");
  server.given("GET a/schemas/ids/3/subjects?deleted=true", 200, R"(["t-value"])");
  EXPECT_EQ(verdict({.guid = "g", .payload = "\2"}), "");
  server.given("GET a/schemas/ids/3/subjects?deleted=true", 200, R"(["other"])");
  schemas.forget();
  EXPECT_EQ(verdict({.guid = "g", .payload = "\2"}), "schema g is not a version of t-value");
}

TEST_F(TopicSchemasTest, JsonIsValidatedUpToALimit) {
  given_latest({.subject = "t-value",
                .version = 1,
                .id = 7,
                .type = schema::SchemaType::kJson,
                .text = R"({"type":"string"})"});
  EXPECT_EQ(verdict({.id = 7, .payload = R"("a")"}), "");
  EXPECT_THAT(verdict({.id = 7, .payload = "1"}), HasSubstr("does not match schema 7"));
  const std::string large(kMaxValidatedJsonBytes + 1, '1');
  EXPECT_THAT(verdict({.id = 7, .payload = large}), HasSubstr("unchecked: the JSON is longer"));
}

TEST_F(TopicSchemasTest, WithoutASubjectOnlyAValueOfAKnownSchemaIsJudged) {
  given_id(number);
  given_id(number, "t-key");
  EXPECT_EQ(verdict({.id = 7, .payload = "\2"}), "");
  EXPECT_THAT(verdict({.id = 7, .payload = "\2\2"}), HasSubstr("does not match"));
  EXPECT_EQ(verdict({.id = 5, .payload = "\2"}), "");
  EXPECT_EQ(verdict({.part = RecordPart::kKey, .id = 7, .payload = "\2\2"}), "");
}

TEST_F(TopicSchemasTest, AFailedOrLateLookupIsNoVerdict) {
  given_id(number);
  server.given("GET a/subjects/t-value/versions/latest", 0, "");
  EXPECT_THAT(verdict({.id = 7, .payload = "\2"}), HasSubstr("unchecked: "));
  given_latest(number);
  schemas.forget();
  EXPECT_EQ(verdict({.id = 7, .payload = "\2"}, server.now), "unchecked: the lookups timed out");
  EXPECT_EQ(verdict({.id = 7, .payload = "\2"}), "");
}

TEST_F(TopicSchemasTest, AnIdThatNamesAnotherSchemaInTheTopicIsNotWritten) {
  const auto encoder = [&] {
    return encoder_for_topic(registry, "t", RecordPart::kValue, {"t-value", std::nullopt}, "");
  };
  given_latest(number);
  EXPECT_EQ(*encoder().value().encode("1"), "\0\0\0\0\7\2"s);
  given_id({.subject = ":.staging:t-value", .id = 7, .text = R"("string")"});
  EXPECT_EQ(encoder().error().came_back, "in topic t, the id 7 does not name this schema");
}

}  // namespace
}  // namespace barnabas::client
