// A value is stored as it is meant, or it is refused.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/hex.h"
#include "common/random.h"
#include "schema/avro/avro.h"
#include "schema/avro/testing/samples.h"
#include "schema/decimal.h"

namespace barnabas::schema::avro {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr char kBigDecimalType[] = R"({"type":"bytes","logicalType":"big-decimal"})";
constexpr char kUuidType[] = R"({"type":"fixed","name":"U","size":16,"logicalType":"uuid"})";
constexpr char kDurationType[] =
    R"({"type":"fixed","name":"P","size":12,"logicalType":"duration"})";

// A `size` of 0 stands for bytes.
std::string decimal_type(size_t precision, size_t scale, size_t size = 0) {
  return absl::StrFormat(
      R"({"type":%s,"logicalType":"decimal","precision":%d,"scale":%d})",
      size == 0 ? R"("bytes")" : absl::StrCat(R"("fixed","name":"D","size":)", size), precision,
      scale);
}

// The value of the field `v` after a trip through the binary encoding, or the error.
std::string stored(const std::string& type, const std::string& json,
                   JsonDialect dialect = JsonDialect::kReadable) {
  const SchemaPtr schema = must_parse(record_text("R", field_text("v", type)));
  const absl::StatusOr<std::string> payload = encode_avro(*schema, "{\"v\":" + json + "}", dialect);
  if (!payload.ok()) return std::string(payload.status().message());
  const std::string printed = schema->to_json(*payload).value();
  EXPECT_EQ(outcome(schema->from_json(printed, "")), *payload) << printed;
  return printed.substr(5, printed.size() - 6);
}

TEST(AvroValues, TextForADecimalIsANumberOrIsRefused) {
  for (const std::string& type : {decimal_type(9, 2), decimal_type(9, 2, 5)}) {
    for (const char* json : {"12.5", R"("12.50")", R"("+1.25E1")"}) {
      EXPECT_EQ(stored(type, json), "12.50");
    }
    for (const char* json :
         {R"("12,50")", R"(" 12.5")", R"("12.5\n")", R"("N/A")", R"("")", R"("£5")", R"("5 €")",
          R"("12.5\u0080")", R"("1,5\u001a")", R"("BOI=")", R"("1.005")", "1e7", "true"}) {
      EXPECT_THAT(stored(type, json), StartsWith("field v: ")) << json;
      EXPECT_THAT(stored("[\"null\"," + type + "]", json), StartsWith("field v: ")) << json;
    }
  }
}

TEST(AvroValues, AnInvalidDecimalTakesNoText) {
  for (const char* keys :
       {R"("precision":9,"scale":"2")", R"("scale":2)", R"("precision":2,"scale":4)"}) {
    const std::string type = absl::StrCat(R"({"type":"bytes","logicalType":"decimal",)", keys, "}");
    for (const char* json : {R"("12,50")", R"("12.50")"}) {
      EXPECT_THAT(stored(type, json), testing::AllOf(StartsWith("field v: "), HasSubstr("scale")));
      EXPECT_THAT(stored("[\"null\"," + type + "]", json), StartsWith("field v: "));
    }
    EXPECT_EQ(stored(type, R"("\u0004a")"), R"("\u0004a")");
  }
}

TEST(AvroValues, OnlyTheEncoderRefusesInvalidUuidsAndTimes) {
  const char* cases[][3] = {{"string", "uuid", R"("not-a-uuid")"},
                            {"int", "date", "20240115"},
                            {"int", "date", "-719163"},
                            {"int", "time-millis", "86400000"},
                            {"long", "time-micros", "-5"},
                            {"long", "timestamp-millis", "1700000000000000"}};
  for (const auto& [base, name, json] : cases) {
    const std::string type = absl::StrFormat(R"({"type":"%s","logicalType":"%s"})", base, name);
    EXPECT_THAT(stored(type, json), StartsWith("field v: ")) << json;
    EXPECT_THAT(stored("[\"null\"," + type + "]", json), StartsWith("field v: ")) << json;
    const SchemaPtr schema = must_parse(type);
    EXPECT_EQ(schema->validate(encode_avro(*schema, json, JsonDialect::kAvro).value()),
              absl::OkStatus());
  }
}

TEST(AvroValues, AvrosOwnEncodingHasBytes) {
  const std::string type = "[\"null\"," + decimal_type(9, 2) + "]";
  EXPECT_EQ(stored(type, R"({"bytes":"\u0004â"})"), "12.50");
  EXPECT_THAT(stored(type, R"({"bytes":"N "})"), HasSubstr("--avro-json"));
  EXPECT_EQ(stored(type, R"({"bytes":"N "})", JsonDialect::kAvro), "200.00");
  EXPECT_EQ(stored(type, R"({"bytes":"2"})", JsonDialect::kAvro), "0.50");
  EXPECT_THAT(stored(type, R"({"bytes":"12,50"})", JsonDialect::kAvro),
              HasSubstr("precision of 9"));
}

TEST(AvroValues, OnlyValidationChecksThePrecision) {
  const SchemaPtr schema = must_parse(record_text("R", field_text("v", decimal_type(4, 2))));
  for (const char* hex : {"04270f", "04d8f1", "080000270f", "00"}) {
    EXPECT_EQ(schema->validate(hex_to_bytes(hex)), absl::OkStatus()) << hex;
  }
  for (const char* hex : {"042710", "04d8f0", "06010000"}) {
    EXPECT_THAT(schema->validate(hex_to_bytes(hex)).ToString(),
                HasSubstr("field v: a decimal has more digits than its precision of 4"));
  }
  EXPECT_EQ(outcome(schema->to_json(hex_to_bytes("042710"))), R"({"v":100.00})");
}

TEST(AvroValues, ABigDecimalKeepsItsScale) {
  const SchemaPtr schema = must_parse(kBigDecimalType);
  EXPECT_EQ(outcome(schema->from_json("12.50", "")), hex_to_bytes("080404e204"));
  EXPECT_THAT(schema->validate(hex_to_bytes("060404e2")).ToString(), HasSubstr("malformed"));
  EXPECT_EQ(stored(kBigDecimalType, R"("-0.00100")"), "-0.00100");
  EXPECT_EQ(stored(kBigDecimalType, "1.5e3"), "15e2");
  EXPECT_EQ(stored(kBigDecimalType, R"("1e400")"), R"("1e400")");
  EXPECT_EQ(stored(kBigDecimalType, "1e-2000"), "1e-2000");
  for (const char* json : {R"("12,50")", R"("1e9999999999")", R"("0e-9223372036854775808")"}) {
    EXPECT_THAT(stored(kBigDecimalType, json), StartsWith("field v: ")) << json;
  }
}

TEST(AvroValues, TextOfTheRightLengthIsNoUuidOrDuration) {
  EXPECT_THAT(stored(kUuidType, R"("order-1234567890")"), StartsWith("field v: expected a UUID"));
  EXPECT_THAT(stored(kDurationType, R"("three months")"),
              StartsWith("field v: expected a duration"));
  EXPECT_EQ(stored(kDurationType, R"("P1Y2M3DT4H5S")"), R"("P14M3DT14405.000S")");
  EXPECT_EQ(outcome(must_parse(kDurationType)->from_json(R"("P1M2WT0.5S")", "")),
            hex_to_bytes("010000000e000000f4010000"));
  for (const char* json : {R"("P")", R"("PT0.0001S")", R"("PT1200H")", R"("-P1D")"}) {
    EXPECT_THAT(stored(kDurationType, json), StartsWith("field v: ")) << json;
  }
}

TEST(AvroValues, IntegersAreNeverRounded) {
  EXPECT_EQ(stored(R"(["null","float"])", "52.5200066"), "52.520008");
  EXPECT_EQ(stored(R"("double")", "1700000000.123456789"), "1700000000.1234567");
  EXPECT_EQ(stored(R"("long")", "1.0"), "1");
  EXPECT_EQ(stored(R"("long")", "9.007199254740993e15"), "9007199254740993");
  EXPECT_THAT(stored(R"("int")", "1.5"), StartsWith("field v: expected int"));
  EXPECT_THAT(stored(R"(["null","float"])", "16777217"), HasSubstr("the nearest is 16777216"));
  EXPECT_THAT(stored(R"("double")", "1e-999"), HasSubstr("out of range"));
  EXPECT_THAT(stored(R"({"type":"map","values":"int"})", R"({"a":1,"a":2})"),
              HasSubstr(R"(sets "v.a" twice)"));
  EXPECT_EQ(outcome(must_parse(R"({"type":"map","values":"int"})")
                        ->to_json(hex_to_bytes("0402610202610400"))),
            R"({"a":2})");
}

TEST(AvroValues, AUnionTakesTheBranchThatLosesLeast) {
  const std::string numbers = R"(["float","double","long"])";
  EXPECT_EQ(stored(numbers, "0.5"), R"({"float":0.5})");
  EXPECT_EQ(stored(numbers, "0.1"), R"({"double":0.1})");
  EXPECT_EQ(stored(numbers, "16777217"), R"({"double":16777217})");
  EXPECT_EQ(stored(numbers, "9007199254740993"), R"({"long":9007199254740993})");
  EXPECT_EQ(stored(R"(["long","double"])", "1.0"), R"({"double":1})");
  const std::string amounts = "[\"double\"," + decimal_type(20, 9) + "]";
  EXPECT_EQ(stored(amounts, "12.1"), R"({"double":12.1})");
  EXPECT_EQ(stored(amounts, "1700000000.123456789"), R"({"bytes":1700000000.123456789})");
  EXPECT_EQ(stored(R"(["bytes","string"])", R"("é")"), R"({"string":"é"})");
}

TEST(AvroValues, AUnionDoesNotGuess) {
  const std::string id = field_text("id", R"("int")");
  const std::string events =
      "[" + record_text("Paid", id) + "," + record_text("Refunded", id) + "]";
  EXPECT_THAT(stored(events, R"({"id":1})"),
              StartsWith("field v: the value fits both Paid and Refunded"));
  EXPECT_EQ(stored(events, R"({"Refunded":{"id":1}})"), R"({"Refunded":{"id":1}})");
  EXPECT_THAT(
      stored(
          R"([{"type":"int","logicalType":"date"},{"type":"long","logicalType":"timestamp-millis"}])",
          "5"),
      HasSubstr("fits both int and long"));
}

TEST(AvroValues, ARandomNumberIsStoredExactlyOrRefused) {
  const auto random = seeded_random(5);
  int accepted = 0, refused = 0;
  for (int round = 0; round < 1500; ++round) {
    const size_t precision = 1 + random->below(round % 10 == 0 ? 1000 : 25);
    const size_t scale = random->below(precision + 1);
    std::string number = random->chance(50) ? "-" : "";
    number += static_cast<char>('1' + random->below(9));
    for (size_t i = random->below(precision + 1); i > 0; --i) number += '0' + random->below(10);
    absl::StrAppend(&number, "e-", random->below(scale + 2));
    const Decimal written(number);
    const bool fits = -written.exponent() <= static_cast<int64_t>(scale) &&
                      written.digits().size() + written.exponent() + scale <= precision;
    const std::string types[] = {decimal_type(precision, scale),
                                 decimal_type(precision, scale, precision / 2 + 1), kBigDecimalType,
                                 R"("long")", R"("int")"};
    for (size_t i = 0; i < std::size(types); ++i) {
      if (i > 2 && precision > 25) break;
      std::string result = stored(types[i], i > 2 ? number : '"' + number + '"');
      const bool is_refused = result.starts_with("field v: ");
      ++(is_refused ? refused : accepted);
      ASSERT_TRUE(i > 1 || is_refused != fits) << number << " in " << types[i] << ": " << result;
      std::erase(result, '"');
      ASSERT_TRUE(is_refused || Decimal(result).compare(written) == 0) << number << " " << result;
    }
  }
  EXPECT_GT(accepted, 2000);
  EXPECT_GT(refused, 2000);
}

TEST(AvroValues, RandomBytesOfEachTypeComeBackInEachUnion) {
  const auto random = seeded_random(6);
  const auto bytes = [&](size_t size) {
    std::string out(1, static_cast<char>(1 + random->below(254)));  // a decimal's shortest form
    while (out.size() < size) out += static_cast<char>(random->next());
    return out;
  };
  const auto sized = [](const std::string& data) { return varlong(std::ssize(data)) + data; };
  for (int round = 0; round < 1000; ++round) {
    const auto time = [&](const char* type, std::vector<const char*> names, int64_t value) {
      return std::pair(absl::StrFormat(R"({"type":"%s","logicalType":"%s"})", type,
                                       names[random->below(names.size())]),
                       varlong(value >> random->below(32)));
    };
    const int64_t scale = static_cast<int32_t>(random->next()) >> random->below(32);
    const std::pair<std::string, std::string> samples[] = {
        random->chance(50)
            ? std::pair(decimal_type(40, 9), sized(bytes(1 + random->below(16))))
            : std::pair(std::string(kBigDecimalType), sized(sized(bytes(9)) + varlong(scale))),
        {decimal_type(20, 20, 8), bytes(8)},
        {kUuidType, bytes(16)},
        {kDurationType, bytes(12)},
        {R"("float")", bytes(3) + static_cast<char>(random->below(0x7F))},
        {R"("double")", bytes(7) + static_cast<char>(0x80 + random->below(0x7F))},
        {R"({"type":"string","logicalType":"uuid"})",
         sized("123e4567-e89b-12d3-a456-426614174000")},
        random->chance(50)
            ? time("int", {"date", "none"}, static_cast<int32_t>(random->next()) % 719'162)
            : time("int", {"time-millis"}, static_cast<int64_t>(random->below(86'400'000))),
        random->chance(20)
            ? time("long", {"time-micros"}, static_cast<int64_t>(random->below(86'400'000'000)))
        : random->chance(50) ? time("long", {"timestamp-nanos", "local-timestamp-nanos", "none"},
                                    static_cast<int64_t>(random->next()))
                             : time("long",
                                    {"timestamp-millis", "timestamp-micros",
                                     "local-timestamp-millis", "local-timestamp-micros"},
                                    static_cast<int64_t>(random->next()) % 62'000'000'000'000),
    };
    std::string type = R"(["null")";
    std::vector<std::string> payloads;
    for (const auto& [branch, payload] : samples) {
      if (!random->chance(35)) continue;
      type += "," + branch;
      payloads.push_back(varlong(std::ssize(payloads) + 1) + payload);
    }
    const SchemaPtr schema = must_parse(type + "]");
    for (const std::string& payload : payloads) {
      const std::string json = schema->to_json(payload).value();
      ASSERT_EQ(outcome(schema->from_json(json, "")), payload) << json << " in " << type;
    }
  }
}

}  // namespace
}  // namespace barnabas::schema::avro
