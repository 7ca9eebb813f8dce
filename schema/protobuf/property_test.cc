// Properties of random schemas, each with a random record.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <gtest/gtest.h>

#include "common/random.h"
#include "schema/protobuf/test_schemas.h"

namespace barnabas::schema::protobuf {
namespace {

// The text of a type or of a message's body, and the canonical JSON of a value that is not zero.
struct Sample {
  std::string text, json;
};

class SampleGenerator {
 public:
  explicit SampleGenerator(uint64_t seed) : random_(seeded_random(seed)) {}

  Sample file() {
    const Sample root = body(0);
    const std::string text = "package a.b; message Root {" + root.text + "}";
    if (!is_edition_) return {is_proto3_ ? proto3(text) : text, root.json};
    std::string start = "edition = '2023';";
    for (const char* feature : {"field_presence = IMPLICIT", "message_encoding = DELIMITED",
                                "repeated_field_encoding = EXPANDED", "utf8_validation = NONE"}) {
      if (random_->chance(50)) absl::StrAppend(&start, "option features.", feature, ";");
    }
    return {start + text, root.json};
  }

 private:
  Sample scalar() {
    const auto bits = random_->next() | 1;
    const Sample samples[] = {
        {"int32", absl::StrCat(static_cast<int32_t>(bits))},
        {"fixed32", absl::StrCat(static_cast<uint32_t>(bits))},
        {"sint64", absl::StrCat("\"", static_cast<int64_t>(bits), "\"")},
        {"uint64", absl::StrCat("\"", bits, "\"")},
        {"double", "1e+100"},
        {"float", "\"NaN\""},
        {"bool", "true"},
        {"string", R"("é\"")"},
        {"bytes", R"("AP8=")"},
    };
    return samples[random_->below(std::size(samples))];
  }

  Sample body(int depth) {
    std::vector<std::string> statements, members;
    const auto add = [&](const std::string& statement) {
      statements.insert(statements.begin() + random_->below(statements.size() + 1), statement);
    };
    for (int number = 1, count = random_->below(7); number <= count; ++number) {
      Sample type = scalar();
      if (depth < 3 && random_->chance(35)) {
        const Sample inner = body(depth + 1);
        type = {absl::StrCat("M", number), inner.json};
        add(absl::StrCat("message ", type.text, " {", inner.text, "}"));
      }
      const std::string rest = absl::StrCat(" f_x", number, " = ", number,
                                            random_->chance(20) ? " [deprecated = true];" : ";");
      const Sample shapes[] = {
          {(is_proto3_ ? "" : "required ") + type.text + rest, type.json},
          {(is_edition_ ? "" : "optional ") + type.text + rest, type.json},
          {"repeated " + type.text + rest, "[" + type.json + "," + type.json + "]"},
          {"map<sint32, " + type.text + ">" + rest, "{\"-1\":" + type.json + "}"},
          {absl::StrCat("oneof o", number, " {", type.text, rest, "}"), type.json},
      };
      const Sample& shape = shapes[random_->below(std::size(shapes))];
      add(shape.text);
      members.push_back(absl::StrCat("\"fX", number, "\":", shape.json));
    }
    return {absl::StrJoin(statements, "\n"), "{" + absl::StrJoin(members, ",") + "}"};
  }

  const std::unique_ptr<Random> random_;
  const bool is_proto3_ = random_->chance(65);
  const bool is_edition_ = is_proto3_ && random_->chance(50);
};

TEST(ProtobufProperties, EveryFormOfASchemaIsEquivalent) {
  for (uint64_t seed = 0; seed < 150; ++seed) {
    const Sample sample = SampleGenerator(seed).file();
    SCOPED_TRACE(sample.text);
    const SchemaPtr schema = parsed(sample.text);
    const std::string payload = schema->from_json(sample.json, "").value();
    for (const std::string& text :
         {schema->text(), schema->normalized_text(), serialized_descriptor(*schema)}) {
      const SchemaPtr form = parsed(text);
      EXPECT_EQ(parsed(form->text())->text(), form->text());
      EXPECT_EQ(form->normalized_text(), schema->normalized_text());
      EXPECT_THAT(form->breaks_reading(*schema).value(), testing::IsEmpty());
      EXPECT_THAT(schema->breaks_reading(*form).value(), testing::IsEmpty());
      EXPECT_EQ(form->to_json(payload).value(), sample.json);
      for (const char* name : {"Root.M1", "Root.M2", "Root.M3.M1"}) {
        EXPECT_EQ(form->from_json("{}", name).value_or(""),
                  schema->from_json("{}", name).value_or(""));
      }
    }
  }
}

TEST(ProtobufProperties, RandomNumbersAndPayloadsComeBackFromJson) {
  const SchemaPtr schema = parsed(proto3(R"(import "google/protobuf/any.proto";
    message A { float f = 1; double d = 2; sfixed64 n = 3; google.protobuf.Any any = 4; })"));
  const auto random = seeded_random(2);
  const auto bytes = [&](size_t size) {
    std::string out;
    while (out.size() < size) out += static_cast<char>(random->next());
    return out;
  };
  for (int round = 0; round < 2000; ++round) {
    // The last byte keeps a float from being zero or a NaN.
    const auto last = [&] {
      return std::string(1, static_cast<char>((1 + random->below(126)) | random->below(2) << 7));
    };
    std::string payload(1, '\0');
    absl::StrAppend(&payload, "\x0d", bytes(3), last(), "\x11", bytes(7), last(), "\x19", bytes(7),
                    last());
    absl::StrAppend(&payload, "\x22\x0b\x0a\x02/B\x12\x05", bytes(5));
    const std::string json = schema->to_json(payload).value();
    ASSERT_EQ(schema->from_json(json, "").value_or(""), payload) << json;
  }
}

TEST(ProtobufProperties, ADamagedRecordThatIsValidHasJson) {
  const auto random = seeded_random(1);
  for (uint64_t seed = 0; seed < 150; ++seed) {
    const Sample sample = SampleGenerator(seed).file();
    const SchemaPtr schema = parsed(sample.text);
    const std::string original = schema->from_json(sample.json, "").value();
    for (int round = 0; round < 20; ++round) {
      std::string payload = original;
      payload[random->below(payload.size())] = static_cast<char>(random->next());
      EXPECT_EQ(schema->to_json(payload).status(), schema->validate(payload)) << seed;
    }
  }
}

}  // namespace
}  // namespace barnabas::schema::protobuf
