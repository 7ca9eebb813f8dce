#include "broker/registry/validation/batch_check.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_replace.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/registry/rest/testing/test_registry.h"
#include "common/hex.h"
#include "common/random.h"
#include "kafka/records/builder.h"

namespace barnabas::registry {
namespace {

using metadata::SubjectStrategy;
using testing::HasSubstr;

std::string with_id(int32_t id, const std::string& payload = "") {
  std::string bytes(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8) bytes += static_cast<char>(id >> shift);
  return bytes + payload;
}

struct Sent {
  std::optional<std::string> value;
  std::vector<std::string> headers = {};  // the values of __value_schema_id
  std::optional<std::string> key = {};
};

class SteppingClock final : public Clock {
 public:
  Instant now() const override { return now_ += step; }
  WallTime wall() const override { return {}; }

  Duration step{0};

 private:
  mutable Instant now_;
};

class BatchCheckTest : public testing::Test {
 protected:
  int32_t add(const std::string& subject, const std::string& body) {
    return std::stoi(registry.add(subject, body)["id"]);
  }
  void sync() {
    for (; replayed < registry.log.size(); ++replayed) {
      const Record& record = registry.log[replayed];
      ASSERT_TRUE(schemas->store.replay(record.key, record.value).ok());
    }
  }
  // The problem of each refused record, as "INDEX: PROBLEM;".
  std::string check(const std::vector<Sent>& records) {
    kafka::BatchBuilder builder({.codec = kafka::Codec::kLz4});
    for (const Sent& sent : records) {
      std::vector<kafka::RecordHeaderView> headers;
      headers.reserve(sent.headers.size());
      for (const std::string& value : sent.headers) headers.push_back({"__value_schema_id", value});
      builder.append(0, sent.key, sent.value, headers);
    }
    const std::string batch = builder.finish();
    BatchCheck one(std::make_shared<ValidatedTopic>(ValidatedTopic{"t", rules}), schemas, clock);
    kafka::AppendRules append;
    append.validation = kafka::Validation::kRelaxed;
    append.check = &one;
    for (walks = 1; walks < 10; ++walks) {
      const kafka::AppendVerdict verdict = kafka::validate_append(batch, append, 0);
      if (!one.is_undecided()) {
        std::string problems;
        for (const auto& error : verdict.record_errors) {
          absl::StrAppend(&problems, error.index, ": ", error.message, ";");
        }
        return problems;
      }
      if (one.needs_sync()) sync();
      one.complete();
    }
    return "undecided";
  }

  TestRegistry registry;
  size_t replayed = 0;
  std::shared_ptr<Schemas> schemas = std::make_shared<Schemas>();
  metadata::SchemaRules rules{.value = SubjectStrategy::kTopicName};
  SteppingClock clock;
  int walks = 0;
};

TEST_F(BatchCheckTest, AnIdMustBeLiveInTheTopicsSubject) {
  const int32_t own = add("t-value", avro_body("a"));
  const int32_t other = add("u-value", avro_body("b"));
  EXPECT_EQ(check({{with_id(own, "not decoded")}, {std::nullopt}}), "");
  EXPECT_EQ(walks, 2);
  EXPECT_EQ(check({{with_id(own)}}), "");
  EXPECT_EQ(walks, 1);
  EXPECT_EQ(check({{with_id(own)}, {with_id(other)}, {with_id(9)}}),
            "1: the value has schema id 2, which is not in subject 't-value';"
            "2: the value has schema id 9, which the registry does not know;");
  for (const std::string& bare : {std::string(), std::string(4, '\0'), std::string("{\"a\":1}")}) {
    EXPECT_THAT(check({{bare}}), HasSubstr("the value has no schema id"));
  }
  registry.remove("/subjects/t-value");
  sync();
  EXPECT_THAT(check({{with_id(own)}}), HasSubstr("was deleted from subject 't-value'"));
  EXPECT_EQ(schemas->refused_batches.value(), 5);
}

TEST_F(BatchCheckTest, AKnownIdThatWasJustAddedToTheSubjectPasses) {
  const int32_t id = add("u-value", avro_body("a"));
  sync();
  add("t-value", avro_body("a"));
  EXPECT_EQ(check({{with_id(id)}}), "");
  EXPECT_EQ(schemas->refused_batches.value(), 0);
}

TEST_F(BatchCheckTest, KeysContextsAndAliasesHaveTheirOwnSubjects) {
  rules = {.key = SubjectStrategy::kTopicName, .context = ".test"};
  add("t-key", avro_body("a"));
  EXPECT_THAT(check({{.value = "any", .key = with_id(1)}}), HasSubstr("the key has schema id 1"));
  add(":.test:shared", avro_body("b"));
  registry.call("PUT", "/config/:.test:t-key", R"({"alias":"shared"})");
  EXPECT_EQ(check({{.value = "any", .key = with_id(1)}}), "");
}

TEST_F(BatchCheckTest, AHeaderNamesTheSchemaInPlaceOfThePrefix) {
  rules.is_strict = true;
  add("t-value", schema_body(R"(syntax="proto3"; message A {} message B { string s = 1; })",
                             R"("schemaType":"PROTOBUF")"));
  const std::string guid =
      '\1' + hex_to_bytes(absl::StrReplaceAll(registry.get("/subjects/t-value/versions/1")["guid"],
                                              {{"-", ""}}));
  const std::string second_message = "\2\2";
  EXPECT_EQ(check({{"\n\1x", {guid + second_message}}, {"\n\1x", {with_id(1, second_message)}}}),
            "");
  EXPECT_THAT(check({{"\n\1\xff", {guid + second_message}}}),
              HasSubstr("does not fit schema GUID"));
  EXPECT_THAT(check({{with_id(1, std::string(1, '\0')), {"\1" + std::string(16, 'x')}}}),
              HasSubstr("GUID 78787878-7878-7878-7878-787878787878, which the registry does not"));
  EXPECT_THAT(check({{"", {guid, with_id(1)}}}), HasSubstr("differing headers"));
  EXPECT_EQ(check({{"\n\1x", {guid}}}), "");
  EXPECT_THAT(check({{"\1x", {guid + second_message + "\n"}}}),
              HasSubstr("malformed message indexes"));
  EXPECT_THAT(check({{"", {""}}}), HasSubstr("neither an id nor a GUID"));
}

TEST_F(BatchCheckTest, TheStrictLevelNamesTheField) {
  rules.is_strict = true;
  const int32_t id = add("t-value", avro_body("ab"));
  EXPECT_EQ(check({{with_id(id, "\2\4")}}), "");
  EXPECT_THAT(check({{with_id(id, "\2\4")}, {with_id(id, "\2")}}),
              testing::ContainsRegex("^1: the value does not fit schema id 1: .*b"));
}

TEST_F(BatchCheckTest, ASlowBatchIsDecodedInTurnsAndSkipsNoRecord) {
  rules.is_strict = true;
  const int32_t id = add("t-value", avro_body("a"));
  const std::vector<Sent> good(6, {with_id(id, "\2")});
  ASSERT_EQ(check(good), "");
  clock.step = BatchCheck::kDecodingTurn / 2;
  EXPECT_EQ(check(good), "");
  EXPECT_EQ(walks, 3);
  for (size_t bad = 0; bad < good.size(); ++bad) {
    std::vector<Sent> records = good;
    records[bad].value = with_id(id);
    EXPECT_THAT(check(records), testing::StartsWith(absl::StrCat(bad, ": the value does not fit")));
  }
  clock.step = BatchCheck::kMaxDecodingTime / 2;
  EXPECT_THAT(check(good), testing::StartsWith("3: decoding the batch has taken too long"));
}

TEST_F(BatchCheckTest, RecordNamesSelectTheSubject) {
  const int32_t plain = add("R", avro_body("a"));
  const int32_t prefixed = add("t-R", avro_body("b"));
  rules.value = SubjectStrategy::kRecordName;
  EXPECT_EQ(check({{with_id(plain)}, {with_id(prefixed)}}),
            "1: the value has schema id 2, which is not in subject 'R';");
  rules.value = SubjectStrategy::kTopicRecordName;
  EXPECT_EQ(check({{with_id(plain)}, {with_id(prefixed)}}),
            "0: the value has schema id 1, which is not in subject 't-R';");
}

TEST_F(BatchCheckTest, AStoredSchemaThatDoesNotParseIsCheckedOnlyByItsId) {
  registry.append({schema_record("t-value", 1, {1, {.text = std::make_shared<std::string>("{")}})});
  EXPECT_EQ(check({{with_id(1)}}), "");
  rules.is_strict = true;
  EXPECT_EQ(check({{with_id(1)}}), "");
  EXPECT_EQ(schemas->unchecked_batches.value(), 1);
  rules.value = SubjectStrategy::kTopicRecordName;
  EXPECT_THAT(check({{with_id(1)}}), HasSubstr("cannot be used"));
  registry.append({schema_record("t-R", 1, {1, {.text = std::make_shared<std::string>("{")}})});
  EXPECT_EQ(check({{with_id(1)}}), "");
}

TEST_F(BatchCheckTest, AnUnenforceablePartPassesAndTheRestIsChecked) {
  rules.is_strict = true;
  add("t-value", schema_body(R"({"pattern":"a++","maxLength":1})", R"("schemaType":"JSON")"));
  EXPECT_EQ(check({{with_id(1, R"("b")")}}), "");
  EXPECT_THAT(check({{with_id(1, R"("b")")}, {with_id(1, R"("aa")")}}), HasSubstr("maxLength"));
  EXPECT_EQ(schemas->unchecked_batches.value(), 1);
}

TEST_F(BatchCheckTest, AnyBatchGetsAVerdictAndOnlyIdsOfTheSubjectPass) {
  const auto random = seeded_random(40);
  add("t-value", avro_body("a"));
  add("u-value", avro_body("b"));
  for (int round = 0; round < 2000; ++round) {
    rules.is_strict = random->chance(50);
    const auto mangled = [&](std::string bytes) {
      while (random->chance(30))
        bytes[random->below(bytes.size())] = static_cast<char>(random->below(3));
      return bytes.substr(0, random->chance(20) ? random->below(bytes.size()) : bytes.size());
    };
    Sent sent{mangled(with_id(1, "\2"))};
    if (random->chance(30)) sent.headers = {mangled(with_id(1))};
    const std::string named = sent.headers.empty() ? *sent.value : sent.headers[0];
    const std::string problems = check({{with_id(1, "\2")}, sent});
    ASSERT_TRUE(problems.empty() || problems.starts_with("1: ")) << problems;
    if (!rules.is_strict || !named.starts_with(with_id(1))) {
      ASSERT_EQ(problems.empty(), named.starts_with(with_id(1))) << absl::CEscape(named);
    }
  }
}

}  // namespace
}  // namespace barnabas::registry
