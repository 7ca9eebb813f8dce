#include "broker/share/service/dead_letter_batch.h"

#include <gtest/gtest.h>

#include "common/random.h"
#include "common/sim/missed_bugs.h"
#include "kafka/records/builder.h"
#include "kafka/records/compression.h"
#include "metadata/settings/dead_letter_settings.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::share {
namespace {

// Offsets 10 and 12; compaction has removed 11.
absl::StatusOr<Buffer> read_source(int64_t offset) {
  if (offset < 10) return absl::OutOfRangeError("deleted");
  if (offset > 13) return absl::UnavailableError("not the leader");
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

DeadLetterOrigin jobs_origin(bool copy, const metadata::ConfigMap& target = {}) {
  return {"workers", "jobs", 3, copy, 5, Uuid(), {metadata::topic_settings(target, {})}};
}

std::string rejected_context(int offset) {
  return "topic=jobs,partition=3,offset=" + std::to_string(offset) +
         ",group=workers,count=1,message=Offset rejected by client.,";
}

// Of an original that could be read.
std::string dated_context(int offset) { return rejected_context(offset) + "timestamp=1,"; }

// Builds batches until the rejected offsets [first, end) are covered.
std::vector<std::string> all_letters(const DeadLetterOrigin& origin, int64_t first, int64_t end) {
  std::vector<std::string> out;
  while (first < end) {
    const DeadLetters letters[] = {{first, end, 1, Cause::kRejected}};
    const auto batch = build_dead_letter_batch(origin, letters, read_source);
    if (!batch.ok()) return {std::string(batch.status().message())};
    const size_t before = out.size();
    if (!batch->bytes.empty()) {
      for (const std::string& letter : describe_letters(*batch)) out.push_back(letter);
    }
    EXPECT_EQ(static_cast<int64_t>(out.size() - before) + batch->gaps,
              batch->letters.back().end - first);
    first = batch->letters.back().end;
  }
  return out;
}

TEST(DeadLetterBatch, HasOnlyContextHeadersByDefault) {
  const DeadLetters letters[] = {{13, 14, 5, Cause::kExhausted}};
  EXPECT_EQ(describe_letters(*build_dead_letter_batch(jobs_origin(false), letters, read_source)),
            std::vector<std::string>{"-|-|topic=jobs,partition=3,offset=13,group=workers,count=5,"
                                     "message=Offset delivery count exceeded the threshold.,"});
}

TEST(DeadLetterBatch, CopiesTheRecordsThatCanBeRead) {
  EXPECT_EQ(all_letters(jobs_origin(true), 9, 14),
            (std::vector{"-|-|" + rejected_context(9) + "omitted=deleted,",
                         "k|2000|trace=t," + dated_context(10), "-|4|" + dated_context(12),
                         "-|-|" + rejected_context(13) + "omitted=unreadable,"}));
}

TEST(DeadLetterBatch, AnOffsetWithoutARecordGetsNone) {
  for (const bool copy : {false, true}) {
    EXPECT_EQ(all_letters(jobs_origin(copy), 10, 13).size(), 2u);
    EXPECT_TRUE(all_letters(jobs_origin(copy), 11, 12).empty());
  }
}

TEST(DeadLetterBatch, EndsAtTheSizeLimitAndBeforeARecordThatMayBeReadLater) {
  const DeadLetters letters[] = {{10, 15, 1, Cause::kRejected}};
  const auto small = build_dead_letter_batch(jobs_origin(true, {{"max.message.bytes", "1000"}}),
                                             letters, read_source);
  EXPECT_EQ(describe_letters(*small), std::vector{"k|2000|trace=t," + dated_context(10)})
      << "it keeps the source's compression";
  EXPECT_EQ(build_dead_letter_batch(jobs_origin(true), letters, read_source)->letters.at(0).end,
            14);
  EXPECT_EQ(all_letters(jobs_origin(true), 14, 15), std::vector<std::string>{"not the leader"});
}

TEST(DeadLetterBatch, OmitsACopyThatDoesNotFitAsTheTopicStoresIt) {
  for (int limit = 345; limit < 2600; limit += 7) {
    const auto letters =
        all_letters(jobs_origin(true, {{"max.message.bytes", std::to_string(limit)},
                                       {"compression.type", "uncompressed"}}),
                    10, 13);
    ASSERT_EQ(letters.size(), 2u) << limit << ": " << letters.at(0);
    const bool omitted = letters[0] == "-|-|" + dated_context(10) + "omitted=too large,";
    EXPECT_TRUE(omitted ? limit < 2325 : letters[0].starts_with("k|2000|") && limit > 2225)
        << limit;
    EXPECT_EQ(letters[1], "-|4|" + dated_context(12));
  }
}

TEST(DeadLetterBatch, ACompactedTopicGetsDistinctKeysAndNoTombstones) {
  const metadata::ConfigMap compacted = {{"cleanup.policy", "compact"}};
  const std::string key = "workers:" + Uuid().text() + ":3:";
  EXPECT_EQ(all_letters(jobs_origin(true, compacted), 10, 13),
            (std::vector{"k|2000|trace=t," + dated_context(10),
                         key + "12|4|" + dated_context(12) + "generated=key,"}));
  EXPECT_EQ(all_letters(jobs_origin(false, compacted), 10, 11),
            std::vector{key + "10|0|" + dated_context(10) + "generated=key,value,"});
}

TEST(DeadLetterBatch, ARejectedTombstoneIsNoneInACompactedTopic) {
  kafka::BatchBuilder builder;
  builder.append(1, "k", std::nullopt);
  const Buffer tombstone = Buffer::own(builder.finish());
  const DeadLetters letters[] = {{0, 1, 1, Cause::kRejected}};
  const auto batch =
      build_dead_letter_batch(jobs_origin(true, {{"cleanup.policy", "compact"}}), letters,
                              [&](int64_t) -> absl::StatusOr<Buffer> { return tombstone; });
  EXPECT_EQ(describe_letters(*batch), std::vector{"k|0|" + dated_context(0) + "generated=value,"});
}

TEST(DeadLetterBatch, LeavesOutTheReasonAndThenTheTimestampIfTheyDoNotFit) {
  const DeadLetters letters[] = {{10, 11, 1, Cause::kRejected}};
  const size_t size =
      build_dead_letter_batch(jobs_origin(false), letters, read_source)->bytes.size();
  const auto within = [](size_t limit) {
    return all_letters(jobs_origin(true, {{"max.message.bytes", std::to_string(limit)},
                                          {"compression.type", "uncompressed"}}),
                       10, 11);
  };
  EXPECT_EQ(within(size), std::vector{"-|-|" + dated_context(10)});
  EXPECT_EQ(within(size - 1), std::vector{"-|-|" + rejected_context(10)});
}

TEST(DeadLetterBatch, TheSmallestAllowedTopicIsAboutTheSizeOfTheSmallestLetter) {
  const DeadLetters letters[] = {{9, 10, 2, Cause::kExhausted}};
  for (const char* policy : {"delete", "compact"}) {
    metadata::ConfigMap topic = {{metadata::kDeadLetterEnableKey, "true"},
                                 {"cleanup.policy", policy}};
    const size_t size = build_dead_letter_batch(
                            {"g", "t", 0, false, 5, Uuid(), {metadata::topic_settings(topic, {})}},
                            letters, read_source)
                            ->bytes.size();
    topic["max.message.bytes"] = std::to_string(size);
    EXPECT_TRUE(metadata::check_dead_letters_of_topic({}, "dlq.t", topic).ok()) << size;
    topic["max.message.bytes"] = std::to_string(size - 4);
    EXPECT_FALSE(metadata::check_dead_letters_of_topic({}, "dlq.t", topic).ok()) << size;
  }
}

// Rejects a random compacted log whose records are about as large as the dead letter topic allows.
// Returns what is wrong with the dead letters.
std::string reject_random_log(uint64_t seed) {
  const auto random = seeded_random(seed);
  const uint64_t limit = 500 + random->below(2000);
  const DeadLetterOrigin origin = jobs_origin(
      random->chance(70), {{"max.message.bytes", std::to_string(limit)},
                           {"compression.type", random->chance(50) ? "producer" : "uncompressed"},
                           {"cleanup.policy", random->chance(50) ? "compact" : "delete"}});
  constexpr int32_t kBatchOffsets = 4;
  std::vector<Buffer> batches(1 + random->below(5));
  std::vector<std::string> expected;
  int64_t end = 0;
  for (Buffer& batch : batches) {
    kafka::BatchOptions options;
    options.base_offset = Offset{end};
    options.last_offset_delta = kBatchOffsets - 1;
    options.codec = random->chance(50) ? kafka::Codec::kGzip : kafka::Codec::kNone;
    kafka::BatchBuilder builder(options);
    const auto kept = static_cast<int32_t>(random->below(kBatchOffsets));
    for (int32_t delta = 0; delta < kBatchOffsets; ++delta, ++end) {
      if (delta != kept && random->chance(30)) continue;
      const auto key = random->chance(50) ? std::optional<std::string_view>("k") : std::nullopt;
      builder.append_at(delta, 1, key, std::string(random->below(limit), 'v'));
      expected.push_back(rejected_context(static_cast<int>(end)));
    }
    batch = Buffer::own(builder.finish());
  }
  const auto read = [&](int64_t offset) -> absl::StatusOr<Buffer> {
    return batches.at(static_cast<size_t>(offset / kBatchOffsets));
  };
  size_t written = 0;
  for (int64_t first = 0; first < end;) {
    const DeadLetters letters[] = {{first, end, 1, Cause::kRejected}};
    const auto batch = build_dead_letter_batch(origin, letters, read);
    if (!batch.ok()) return std::string(batch.status().message());
    first = batch->letters.back().end;
    if (batch->bytes.empty()) continue;
    if (batch->bytes.size() > limit &&
        !kafka::BatchView::parse(batch->bytes.view())->compressed()) {
      return "a batch is too large";
    }
    for (const std::string& letter : describe_letters(*batch)) {
      if (written == expected.size() || letter.find(expected[written++]) == std::string::npos) {
        return "unexpected: " + letter;
      }
    }
  }
  return written == expected.size() ? "" : "a record has no dead letter";
}

constexpr uint64_t kDeadLetterSeeds = 200;

TEST(DeadLetterSeeds, S37_EachRecordGetsOneDeadLetter) {
  for (uint64_t seed = 1; seed <= kDeadLetterSeeds; ++seed) {
    EXPECT_EQ(reject_random_log(seed), "") << "seed " << seed;
  }
}

TEST(DeadLetterSeeds, CatchInjectedBugs) {
  const auto bugs = {
      "share: a gap gets a dead letter",
      "share: a dead letter that cannot fit is retried",
      "share: a dead letter for a compacted topic has no key",
  };
  EXPECT_EQ(missed_bugs(reject_random_log, kDeadLetterSeeds, bugs), "");
}

}  // namespace
}  // namespace barnabas::share
