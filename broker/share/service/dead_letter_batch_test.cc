#include "broker/share/service/dead_letter_batch.h"

#include <gtest/gtest.h>

#include "kafka/records/builder.h"
#include "kafka/records/compression.h"

namespace barnabas::share {
namespace {

// Offsets 10 and 12; compaction has removed 11.
absl::StatusOr<Buffer> read_source(int64_t offset) {
  if (offset < 10) return Buffer();
  if (offset > 12) return absl::DataLossError("damaged");
  kafka::BatchBuilder builder({.base_offset = Offset{10}, .codec = kafka::Codec::kGzip});
  const kafka::RecordHeaderView headers[] = {{"trace", "t"}, {"__dlq.errors.group", "forged"}};
  builder.append_at(0, 1, "k", std::string(2000, 'v'), headers);
  builder.append_at(2, 1, std::nullopt, "last");
  return Buffer::own(builder.finish());
}

// "key|size of value|name=value,..." for each record.
std::vector<std::string> describe_letters(const DeadLetterBatch& built) {
  const auto batch = kafka::BatchView::parse(built.bytes.view());
  const std::string plain = kafka::decompress(batch->codec(), batch->payload()).value();
  std::vector<std::string> out;
  for (kafka::RecordReader reader(*batch, plain); const auto record = reader.next();) {
    std::string& text = out.emplace_back(record->key.value_or("-"));
    text += "|" + (record->value.has_value() ? std::to_string(record->value->size()) : "-") + "|";
    for (const auto& [name, value] : record->headers()) {
      text += std::string(name.substr(name.rfind('.') + 1)) + "=" + std::string(*value) + ",";
    }
  }
  return out;
}

DeadLetterOrigin jobs_origin(bool copy, size_t max_bytes = 1 << 20) {
  return {"workers", "jobs", 3, copy, max_bytes, 5};
}

TEST(DeadLetterBatch, HasOnlyContextHeadersByDefault) {
  const DeadLetters letters[] = {{13, 14, 5, Cause::kExhausted}};
  EXPECT_EQ(describe_letters(*build_dead_letter_batch(jobs_origin(false), letters, read_source)),
            std::vector<std::string>{"-|-|topic=jobs,partition=3,offset=13,group=workers,count=5,"
                                     "message=Offset delivery count exceeded the threshold.,"});
}

TEST(DeadLetterBatch, CopiesTheRecordsThatStillExist) {
  const DeadLetters letters[] = {{9, 13, 1, Cause::kRejected}};
  const auto context = [](const char* offset) {
    return std::string("topic=jobs,partition=3,offset=") + offset +
           ",group=workers,count=1,message=Offset rejected by client.,";
  };
  EXPECT_EQ(describe_letters(*build_dead_letter_batch(jobs_origin(true), letters, read_source)),
            (std::vector{"-|-|" + context("9"), "k|2000|trace=t," + context("10"),
                         "-|-|" + context("11"), "-|4|" + context("12")}));
}

TEST(DeadLetterBatch, EndsAtTheSizeLimitAndBeforeAnUnreadableRecord) {
  const DeadLetters letters[] = {{10, 14, 1, Cause::kRejected}};
  const auto small = build_dead_letter_batch(jobs_origin(true, 1000), letters, read_source);
  EXPECT_EQ(small->letters.at(0).end, 11);
  EXPECT_LT(small->bytes.size(), 1000u) << "it keeps the source's compression";
  EXPECT_EQ(build_dead_letter_batch(jobs_origin(true), letters, read_source)->letters.at(0).end,
            13);
  const DeadLetters damaged[] = {{13, 14, 1, Cause::kRejected}};
  EXPECT_FALSE(build_dead_letter_batch(jobs_origin(true), damaged, read_source).ok());
}

}  // namespace
}  // namespace barnabas::share
