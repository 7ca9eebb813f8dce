// The choice and the decoding of records.

#include "console/records/filter.h"

#include <gtest/gtest.h>

#include "client/text/json.h"
#include "common/random.h"
#include "common/utf8.h"
#include "console/records/decoder.h"
#include "console/records/partition_list.h"

namespace barnabas::console {
namespace {

using namespace std::string_literals;

kafka::RecordView record_with(std::string_view key, std::optional<std::string_view> value) {
  kafka::RecordView record;
  record.key = key;
  record.value = value;
  return record;
}

TEST(Filter, FindsTextBehindJsonEscapes) {
  const auto filter = RecordFilter::create("müller", false, RecordFilter::Field::kAny);
  EXPECT_TRUE(filter->matches(record_with("", "\"M\\u00fcller\"")));
  EXPECT_TRUE(filter->matches(record_with("MÜLLER", std::nullopt)));
  EXPECT_FALSE(filter->matches(record_with("", "\"M\\\\u00fcller\"")));
  for (const char* text : {"\\", "a\\u12", "\\u-123", "\\x"}) {
    EXPECT_EQ(resolve_json_escapes(text), text);
  }
}

TEST(Filter, ResolvesTheEscapesOfAnyText) {
  const auto random = seeded_random(1);
  for (int i = 0; i < 500; ++i) {
    std::string text;
    for (int n = 0; n < 8; ++n) {
      append_utf8(text,
                  static_cast<char32_t>(random->chance(70) ? random->below(256)
                                                           : 0xE000 + random->below(0x20000)));
    }
    EXPECT_EQ(resolve_json_escapes(client::Json(text).dump(-1, ' ', /*ensure_ascii=*/true)),
              '"' + text + '"');
  }
}

TEST(Filter, TestsAJsonField) {
  using enum RecordFilter::Test;
  std::string json =
      R"({"other": {"id": 1}, "id": 9007199254740993, "a.b": "007", "none": null, "tags": [],
      "day": "2026-03-01", "items": [{"sku": "x", "price": 9.50}, {"sku": "Yz"}]})";
  const auto matches = [&](const char* path, RecordFilter::Test test, const char* text) {
    return RecordFilter::create_for_json(path, test, text, false, RecordFilter::Field::kValue)
        ->matches(record_with("", json));
  };
  EXPECT_TRUE(matches("id", kEquals, "9007199254740993"));
  EXPECT_FALSE(matches("id", kEquals, "9007199254740992"));
  EXPECT_FALSE(matches("id", kEquals, "1"));
  EXPECT_TRUE(matches("$.other.id", kDiffers, "2"));
  EXPECT_FALSE(matches("absent", kDiffers, "2"));
  EXPECT_TRUE(matches("['a.b']", kEquals, "007"));
  EXPECT_FALSE(matches("a.b", kEquals, "7"));
  EXPECT_TRUE(matches("items.sku", kContains, "y"));
  EXPECT_TRUE(matches("items[1].sku", kEquals, "Yz"));
  EXPECT_FALSE(matches("items[0].sku", kEquals, "Yz"));
  EXPECT_TRUE(matches("items[*].price", kEquals, "9.5"));
  EXPECT_TRUE(matches("items.price", kLess, "10"));
  EXPECT_TRUE(matches("items.price", kLess, " 10 "));
  EXPECT_TRUE(matches("day", kGreater, "2026-02"));
  EXPECT_FALSE(matches("none", kGreater, "2026-02"));
  EXPECT_TRUE(matches("none", kEquals, "null"));
  EXPECT_TRUE(matches("tags", kContains, ""));
  EXPECT_FALSE(matches("tag", kContains, ""));
  for (const char* path : {"a..b", "a.", "a[", "a[-1]", "$..a"}) {
    EXPECT_EQ(parse_json_path(path), std::nullopt) << path;
  }

  const std::string sound = json;
  const auto random = seeded_random(1);
  for (int i = 0; i < 300; ++i) {
    json = sound;
    json[random->below(json.size())] = "{}[],:\"0 "[random->below(9)];
    const auto tree = client::Json::parse(json, nullptr, /*allow_exceptions=*/false);
    EXPECT_EQ(matches("day", kContains, ""), tree.contains("day")) << json;
  }
  json = std::string(100'000, '[') + R"({"day": 1})" + std::string(100'000, ']');
  EXPECT_FALSE(matches("day", kContains, ""));
}

TEST(PartitionList, HasExactlyTheListedPartitions) {
  const auto random = seeded_random(1);
  for (int i = 0; i < 200; ++i) {
    const auto one = static_cast<int32_t>(random->below(20));
    const auto first = static_cast<int32_t>(random->below(20));
    const auto list =
        PartitionList::parse(std::to_string(one) + ", " + std::to_string(first) + "-19");
    for (int32_t partition = 0; partition < 25; ++partition) {
      EXPECT_EQ(list->contains(partition),
                partition == one || (partition >= first && partition < 20));
    }
  }
  for (const char* text : {"-1", "1-", "2-1", "1-2-3", "0;1", "1.5", "2147483648"}) {
    EXPECT_FALSE(PartitionList::parse(text).has_value()) << text;
  }
}

TEST(Decoder, ReadsNumbersOfEachWidth) {
  using enum RecordDecoder::Format;
  const auto decode = [](RecordDecoder::Format format, const std::string& bytes) {
    return RecordDecoder{.value = format}.decode(record_with("", bytes)).value;
  };
  EXPECT_EQ(decode(kInteger, "\xff\xfe"), "-2");
  EXPECT_EQ(decode(kUnsigned, "\xff\xfe"), "65534");
  EXPECT_EQ(decode(kInteger, "\x80\0\0\0\0\0\0\0"s), "-9223372036854775808");
  EXPECT_EQ(decode(kFloat, "\x3d\xcc\xcc\xcd"), "0.1");
  EXPECT_EQ(decode(kUuid, "0123456789abcdef"), "30313233-3435-3637-3839-616263646566");
  EXPECT_EQ(decode(kInteger, "abc"), std::nullopt);
  EXPECT_EQ(decode(kInteger, ""), std::nullopt);
}

TEST(Decoder, AnInternalRecordBecomesValidJsonOrStaysUndecoded) {
  const RecordDecoder decoder{"__consumer_offsets"};
  const DecodedRecord tombstone =
      decoder.decode(record_with("\0\1\0\1g\0\1t\0\0\0\7"s, std::nullopt));
  EXPECT_EQ(tombstone.key, R"({"type":"OffsetCommit","group":"g","topic":"t","partition":7})");
  EXPECT_EQ(tombstone.value, std::nullopt);
  const auto random = seeded_random(1);
  int nested = 0;
  for (int i = 0; i < 5000; ++i) {
    const std::string key = {'\0', static_cast<char>(random->below(20))};
    std::string value(2, '\0');
    for (int n = 0; n < 200; ++n) value += static_cast<char>(random->below(3));
    const auto json = decoder.decode(record_with(key, value)).value;
    if (!json.has_value()) continue;
    nested += json->find("[{") != json->npos;
    EXPECT_TRUE(client::Json::accept(*json)) << *json;
  }
  EXPECT_GT(nested, 0);
}

}  // namespace

}  // namespace barnabas::console
