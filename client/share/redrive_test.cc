#include "client/share/redrive.h"

#include <gtest/gtest.h>

#include "kafka/records/builder.h"

namespace barnabas::client {
namespace {

StoredRecord dead_letter_of(const char* partition, const char* offset) {
  return {.headers = {{"__dlq.errors.group", "g"},
                      {"__dlq.errors.topic", "jobs"},
                      {"__dlq.errors.partition", partition},
                      {"__dlq.errors.offset", offset}}};
}

TEST(DeadLetters, LocateTheirOriginal) {
  const DeadLetter letter = parse_dead_letter(dead_letter_of("2", "7")).value();
  EXPECT_EQ(letter.group, "g");
  EXPECT_EQ(letter.origin, (TopicPartition{"jobs", 2}));
  EXPECT_EQ(letter.offset, 7);
  EXPECT_FALSE(letter.copy.has_value());
}

TEST(DeadLetters, ACopyKeepsOnlyItsOwnHeaders) {
  StoredRecord record = dead_letter_of("2", "7");
  record.headers.insert(record.headers.begin(),
                        {{"trace", std::nullopt}, {"__dlq.errors.offset", "1"}});
  const DeadLetter letter = parse_dead_letter(record).value();
  EXPECT_EQ(letter.offset, 7);
  EXPECT_EQ(letter.copy.value().headers, (decltype(record.headers){{"trace", std::nullopt}}));
}

TEST(DeadLetters, GeneratedPartsAreNoCopy) {
  StoredRecord record = dead_letter_of("2", "7");
  record.key = "generated";
  record.value = "";
  record.headers.emplace_back("__dlq.errors.generated", "key");
  EXPECT_FALSE(parse_dead_letter(record).value().copy.value().key.has_value());
  record.headers.back().second = "value";
  EXPECT_EQ(parse_dead_letter(record).value().copy.value().key, "generated");
  EXPECT_FALSE(parse_dead_letter(record).value().copy.value().value.has_value());
  record.headers.back().second = "key,value";
  EXPECT_FALSE(parse_dead_letter(record).value().copy.has_value());
}

TEST(DeadLetters, NeedValidHeaders) {
  EXPECT_FALSE(parse_dead_letter({.value = "plain"}).has_value());
  EXPECT_FALSE(parse_dead_letter(dead_letter_of("-1", "7")).has_value());
  EXPECT_FALSE(parse_dead_letter(dead_letter_of("0", "seven")).has_value());
}

TEST(DecodeBatches, IgnoresACutOffBatchAndNeverReturnsDamagedRecords) {
  kafka::BatchBuilder builder({.base_offset = Offset{5}, .codec = kafka::Codec::kGzip});
  builder.append(10, "key", std::nullopt);
  builder.append(11, std::nullopt, "value");
  const std::string batch = builder.finish();
  const auto decoded = decode_batches(batch + batch.substr(0, 30));
  ASSERT_EQ(decoded.value().records.size(), 2U);
  EXPECT_EQ(decoded->next_offset, 7);
  EXPECT_EQ(decoded->records[0].value, std::nullopt);
  EXPECT_EQ(decoded->records[1].value, "value");
  for (size_t at = kafka::kBatchStampSize; at < batch.size(); ++at) {
    std::string damaged = batch;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    EXPECT_TRUE(absl::IsDataLoss(decode_batches(damaged).status())) << at;
  }
}

}  // namespace
}  // namespace barnabas::client
