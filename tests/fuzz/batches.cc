// Validation of a producer's batch, and the four decompressors.

#include <glog/logging.h>

#include "kafka/records/compression.h"
#include "kafka/records/record.h"
#include "kafka/records/validation.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/fuzz/inputs.h"

namespace barnabas::fuzz {
namespace {

constexpr kafka::DecompressionLimits kSmallOutput{.max_output = size_t{256} << 10};

kafka::Codec codec_of(int number) { return static_cast<kafka::Codec>(number % kafka::kCodecCount); }

Seeds batch_seeds() {
  Seeds seeds;
  for (int codec = 0; codec < kafka::kCodecCount; ++codec) {
    for (const char rules : {'\0', '\1', '\2', '\x0c'}) {
      seeds.push_back(rules + sample_batch(0, codec_of(codec)));
    }
  }
  return seeds;
}

// Input: a byte that chooses the topic's rules, then the batch.
bool run_batch(std::string_view input) {
  const uint8_t choice = take_byte(input);
  kafka::AppendRules rules;
  rules.decompression = kSmallOutput;
  rules.compacted = (choice & 1) != 0;
  if ((choice & 2) != 0) rules.timestamp_type = kafka::TimestampType::kLogAppendTime;
  if ((choice & 4) != 0) rules.codec = codec_of(choice >> 3);
  const std::string sent = with_batch_checksums(input);
  const kafka::AppendVerdict verdict = kafka::validate_append(sent, rules, 2000);
  if (!verdict.ok()) return false;

  // A consumer can read whatever a leader accepts.
  const std::string stored = kafka::stamped_copy(verdict, Offset{100}, LeaderEpoch{1});
  const auto batch = kafka::BatchView::parse(stored);
  CHECK(batch.ok() && batch->crc_matches());
  const auto records = kafka::decompress(batch->codec(), batch->payload());
  CHECK(records.ok()) << records.status();
  kafka::RecordReader reader(*batch, *records);
  Offset next{100};
  while (const auto record = reader.next()) {
    CHECK(verdict.recompress || record->offset == next) << "only a rebuilt batch is renumbered";
    CHECK_EQ(record->headers().size(), static_cast<size_t>(record->header_count));
    next = next.next();
  }
  CHECK(reader.status().ok()) << reader.status();
  CHECK(verdict.recompress || next == batch->next_offset());
  return true;
}

Seeds decompression_seeds() {
  Seeds seeds;
  for (char codec = 1; codec < kafka::kCodecCount; ++codec) {
    for (const std::string& text : {sample_batch(0), std::string(70'000, 'x')}) {
      seeds.push_back(codec + *kafka::compress(codec_of(codec), text));
    }
  }
  return seeds;
}

// Input: the codec's number, then the compressed bytes.
bool run_decompression(std::string_view input) {
  const kafka::Codec codec = codec_of(take_byte(input));
  const auto strict = kafka::decompress(codec, input, kSmallOutput);
  bool unportable = false;
  const auto lenient = kafka::decompress(codec, input, kSmallOutput, &unportable);
  if (lenient.ok()) {
    CHECK_LE(lenient->size(), kSmallOutput.max_output);
  }
  if (!strict.ok()) return false;
  CHECK(lenient.ok() && *lenient == *strict);
  return true;
}

}  // namespace

const Fuzzer kBatches{"batches", batch_seeds, run_batch};
const Fuzzer kDecompression{"decompression", decompression_seeds, run_decompression};

}  // namespace barnabas::fuzz
