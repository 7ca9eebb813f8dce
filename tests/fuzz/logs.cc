// A log's recovery and reads, over a segment, an index or a journal with arbitrary content.

#include <glog/logging.h>

#include "common/bytes.h"
#include "storage/journal/replay.h"
#include "storage/log/log.h"
#include "storage/log/segment/file_names.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/fuzz/inputs.h"

namespace barnabas::fuzz {
namespace {

constexpr int64_t kSampleBatches = 6;
constexpr Offset kSampleEnd{kSampleBatches * kSampleRecords};
constexpr std::string_view kIndexSuffixes[] = {storage::kOffsetIndexSuffix,
                                               storage::kTimeIndexSuffix};
constexpr storage::JournalUse kSampleUse{1, 2};

std::string first_segment_file(std::string_view suffix) {
  return storage::offset_path(kFuzzDirectory, Offset{0}, suffix);
}

absl::StatusOr<std::unique_ptr<storage::Log>> open_log(storage::Disk& disk,
                                                       storage::RecoveryHints hints) {
  storage::LogOptions options;
  options.segment_bytes = 600;
  options.index_interval_bytes = 100;
  options.preallocate_bytes = 0;
  return storage::Log::open(disk, kFuzzDirectory, options, hints);
}

// A read may fail, but returns only intact batches, and skips none. Returns whether all succeeded.
bool read_whole_log(const storage::Log& log) {
  for (Offset next = log.local_start(); next < log.end();) {
    const auto bytes = log.read(next, 200, log.end(), /*at_least_one=*/true);
    if (!bytes.ok()) return false;
    CHECK(!bytes->empty());
    kafka::BatchStream stream(bytes->view());
    while (const auto batch = stream.next()) {
      CHECK(batch->crc_matches());
      CHECK_EQ(batch->base_offset(), next);
      next = batch->next_offset();
    }
    CHECK(stream.rest().empty());
  }
  return log.find_timestamp(1004, log.end()).ok() && log.max_timestamp(log.end()).ok();
}

// Input: whether the stop was clean and the recovery point, then the segment.
Seeds segment_seeds() {
  const std::string segment = sample_batch(0) + sample_batch(3, kafka::Codec::kLz4);
  return {'\0' + segment, '\1' + segment, '\x0c' + segment, '\0' + segment + std::string(99, '\0')};
}

bool run_segment(std::string_view input) {
  const uint8_t choice = take_byte(input);
  storage::MemoryDisk disk;
  put_file(disk, first_segment_file(storage::kLogSuffix), with_batch_checksums(input));
  const auto log = open_log(disk, {.clean = (choice & 1) != 0,
                                   .recovery_point = Offset{(choice >> 1) & 15},
                                   .keep_gaps = (choice & 128) != 0});
  return log.ok() && read_whole_log(**log) && (*log)->end() > Offset{0};
}

void write_sample_log(storage::MemoryDisk& disk) {
  const std::unique_ptr<storage::Log> log = *open_log(disk, {});
  for (int64_t batch = 0; batch < kSampleBatches; ++batch) {
    CHECK(log->append_as_follower(sample_batch(batch * kSampleRecords), {}).ok());
    const auto work = log->begin_flush(0);
    log->complete_flush(work->ticket, disk.sync_and_wait(work->set));
  }
  CHECK(log->close().ok());
}

// Input: which index of the first segment to replace, then its content.
Seeds index_seeds() {
  storage::MemoryDisk disk;
  write_sample_log(disk);
  return {'\0' + *storage::read_file(disk, first_segment_file(kIndexSuffixes[0])),
          '\1' + *storage::read_file(disk, first_segment_file(kIndexSuffixes[1]))};
}

bool run_index(std::string_view input) {
  const uint8_t choice = take_byte(input);
  storage::MemoryDisk disk;
  write_sample_log(disk);
  put_file(disk, first_segment_file(kIndexSuffixes[choice & 1]), input);
  const auto log = open_log(disk, {.clean = (choice & 2) == 0, .recovery_point = kSampleEnd});
  // An index is derived from its segment, so a damaged one costs no record.
  CHECK(log.ok()) << log.status();
  CHECK_EQ((*log)->end(), kSampleEnd);
  CHECK(read_whole_log(**log));
  return true;
}

// Input: a journal file, which is replayed behind a segment with one batch.
Seeds journal_seeds() {
  const std::string first = sample_batch(0), second = sample_batch(3);
  const storage::JournalEntry entries[] = {
      {{}, Offset{3}, storage::link_of(*kafka::BatchView::parse(first)), Buffer::own(second)},
      {{},
       Offset{6},
       storage::link_of(*kafka::BatchView::parse(second)),
       Buffer::own(sample_batch(6))}};
  return {storage::round_bytes({kSampleUse, 0}, {}, entries),
          storage::round_bytes({kSampleUse, 0}, {}, {entries, 1}) +
              storage::round_bytes({kSampleUse, 1}, {}, {entries + 1, 1})};
}

bool run_journal(std::string_view input) {
  std::string file(input);
  for (size_t at = 0; at + storage::kRoundHeaderBytes <= file.size(); at += storage::kBlockBytes) {
    fix_checksum(file, at + 4, at + 8, size_t{4} + load_big_endian<uint32_t>(&file[at + 8]));
  }
  storage::MemoryDisk disk;
  put_file(disk, first_segment_file(storage::kLogSuffix), sample_batch(0));
  put_file(disk, storage::journal_path("/data", kSampleUse), file);
  const auto tails = storage::read_journals(disk, "/data");
  if (!tails.ok() || tails->empty()) return false;
  const auto log = open_log(disk, {.journaled = &tails->begin()->second});
  return log.ok() && read_whole_log(**log) && (*log)->end() > Offset{kSampleRecords};
}

}  // namespace

const Fuzzer kSegments{"segments", segment_seeds, run_segment};
const Fuzzer kIndexes{"indexes", index_seeds, run_index};
const Fuzzer kJournal{"journal", journal_seeds, run_journal};

}  // namespace barnabas::fuzz
