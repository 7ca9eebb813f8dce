#include "storage/journal/journal.h"

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "common/hex.h"
#include "common/random.h"
#include "storage/journal/flush_scheduler.h"
#include "storage/journal/replay.h"
#include "storage/journal/round.h"
#include "storage/log/testing/batches.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::storage {
namespace {

constexpr char kDataPath[] = "/data";
const LogName kBoard{Uuid::from_bytes("0123456789abcdef").value(), PartitionIndex{3}};
const LogName kOther{Uuid::from_bytes("0123456789abcdef").value(), PartitionIndex{4}};

JournalEntry entry(const LogName& log, int64_t first, std::string_view value, int32_t epoch = 1) {
  return {log,
          Offset{first},
          {LeaderEpoch{epoch}, 77},
          Buffer::own(stored(client_batch(1, value), first, epoch))};
}

class NoLog final : public FlushClient {
 public:
  std::optional<FlushWork> begin_flush(size_t) override { return std::nullopt; }
  void flushed(const FlushTicket&, const absl::Status&) override {}
};

class Journals : public testing::Test {
 protected:
  Journals() {
    EXPECT_TRUE(disk.make_directories(kDataPath).ok());
    EXPECT_TRUE(disk.sync_and_wait({.files = {}, .directories = {"/"}}).ok());
    open();
  }
  void open() {
    auto opened = Journal::open(disk, *random, {.directory = kDataPath, .file_bytes = 256 << 10});
    ASSERT_TRUE(opened.ok()) << opened.status();
    journal = *std::move(opened);
  }
  // With the files that it wants, as the flush scheduler gives them.
  size_t room() {
    while (const auto wanted = journal->wanted(now)) {
      journal->add(*wanted, Journal::make(disk, *wanted), now);
    }
    SyncSet names;
    journal->add_names(names);
    EXPECT_TRUE(disk.sync_and_wait(names).ok());
    journal->synced();
    return journal->room(now);
  }
  void write(const std::vector<JournalEntry>& entries, bool sync = true) {
    ASSERT_GT(room(), 0u);
    SyncSet set;
    set.write = journal->write(entries, {log});
    if (sync) {
      ASSERT_TRUE(disk.sync_and_wait(set).ok());
      return journal->synced();
    }
    const std::array<std::string_view, 1> blocks = {set.write->bytes};
    ASSERT_TRUE(set.write->file->write(set.write->at, blocks).ok());
  }
  // Values of the batches that a start would find, in order.
  std::vector<int64_t> found(const LogName& name) {
    const auto tails = read_journals(disk, kDataPath);
    EXPECT_TRUE(tails.ok()) << tails.status();
    std::vector<int64_t> offsets;
    const auto tail = tails->find(name);
    if (tail == tails->end()) return offsets;
    for (const JournaledTail::Piece& piece : tail->second.pieces()) {
      kafka::BatchStream batches(piece.batches.view());
      while (const auto batch = batches.next()) offsets.push_back(batch->base_offset().value());
    }
    return offsets;
  }
  // The one that is written first.
  std::string path() { return journal_path(kDataPath, journal_files(disk, kDataPath)->front()); }

  MemoryDisk disk;
  std::unique_ptr<Random> random = seeded_random(7);
  std::unique_ptr<Journal> journal;
  std::shared_ptr<FlushClient> log = std::make_shared<NoLog>();
  Instant now{std::chrono::seconds(100)};
};

TEST_F(Journals, SyncedDataSurvivesAPowerCut) {
  write({entry(kBoard, 5, "a"), entry(kOther, 9, "b")});
  write({entry(kBoard, 6, "c")});
  write({entry(kBoard, 7, "d")}, /*sync=*/false);
  const std::unique_ptr<Random> random = seeded_random(1);
  disk.crash(*random);
  std::vector<int64_t> board = found(kBoard);
  board.resize(2);  // the last one may be there
  EXPECT_EQ(board, (std::vector<int64_t>{5, 6}));
  EXPECT_EQ(found(kOther), std::vector<int64_t>{9});
}

TEST_F(Journals, LaterRecordsReplaceWhatWasAtTheirOffsets) {
  write({entry(kBoard, 5, "a")});
  write({entry(kBoard, 6, "b")});
  write({entry(kBoard, 7, "c")});
  write({entry(kBoard, 6, "d", 2)});
  EXPECT_EQ(found(kBoard), (std::vector<int64_t>{5, 6}));
  write({{kBoard, Offset{0}, {}, {}}});  // cut
  EXPECT_EQ(found(kBoard), std::vector<int64_t>{});
}

// One entry with three batches, of which a later one replaces the last.
TEST_F(Journals, ACutMayGoThroughAnEntry) {
  std::string three;
  for (int64_t at : {5, 6, 7}) three += stored(client_batch(1, "x"), at, 1);
  write({{kBoard, Offset{5}, {LeaderEpoch{1}, 77}, Buffer::own(three)}});
  write({entry(kBoard, 7, "y", 2)});
  EXPECT_EQ(found(kBoard), (std::vector<int64_t>{5, 6, 7}));
  const auto tails = read_journals(disk, kDataPath);
  EXPECT_EQ(tails->at(kBoard).pieces().size(), 2u);
}

TEST_F(Journals, S22_RoundsFromAnEarlierUseOfAFileAreNotAContinuation) {
  for (int i = 0; i < 500; ++i) {
    write({entry(kBoard, i, std::string(300, 'v'))});
    while (!journal->is_done()) journal->log_synced(log.get());
  }
  const auto numbers = journal_files(disk, kDataPath);
  ASSERT_EQ(numbers->size(), 2u);
  EXPECT_GT(numbers->back().number, 4u);
  const std::vector<int64_t> offsets = found(kBoard);
  ASSERT_FALSE(offsets.empty());
  EXPECT_EQ(offsets.back(), 499);
  EXPECT_EQ(offsets.front(), 500 - static_cast<int64_t>(offsets.size()));
}

// Values with rounds in them, each at the beginning of a block, for the uses that come next.
TEST_F(Journals, S22_NothingThatAClientWritesIsTakenForARound) {
  const std::string plain(12'000, 'v');
  const std::vector<JournalEntry> like_it = {entry(kBoard, 0, plain)};
  const size_t begin = round_bytes({}, {}, like_it).find("vvvvvvvv");
  uint64_t last = 0;
  for (int i = 0; i < 200; ++i) {
    ASSERT_GT(room(), 0u);
    last = journal_files(disk, kDataPath)->back().number;
    std::string value = plain;
    for (size_t block = 1; block < 3; ++block) {
      const std::vector<JournalEntry> forged = {entry(kOther, 9, "forged")};
      value.replace(block * kBlockBytes - begin, kBlockBytes,
                    round_bytes({{last + block, 0}, 1000}, {}, forged));
    }
    write({entry(kBoard, i, value)});
    while (!journal->is_done()) journal->log_synced(log.get());
    ASSERT_EQ(found(kOther), std::vector<int64_t>{}) << "round " << i;
    ASSERT_EQ(found(kBoard).back(), i);
  }
  EXPECT_GT(last, 10u);
}

TEST_F(Journals, AFileIsNotUsedAgainBeforeAllItsLogsAreSynced) {
  int64_t at = 0;
  while (room() > 0) write({entry(kBoard, at++, "v")});
  EXPECT_EQ(journal_files(disk, kDataPath)->size(), 2u);
  EXPECT_FALSE(journal->is_done());
  EXPECT_EQ(found(kBoard).size(), static_cast<size_t>(at));
  ASSERT_EQ(journal->due(now).size(), 1u);
  journal->log_synced(log.get());
  // Its new name is to be on disk before anything is written to it.
  EXPECT_EQ(journal->room(now), 0u);
  SyncSet set;
  journal->add_names(set);
  EXPECT_EQ(set.directories, std::vector<std::string>{kDataPath});
  journal->synced();
  EXPECT_GT(journal->room(now), 0u);
}

TEST_F(Journals, AnySizeThatIsAskedForWorks) {
  for (const uint64_t size : {1, 20'000, 300'001}) {
    ASSERT_TRUE(remove_journals(disk, kDataPath).ok());
    journal = *Journal::open(disk, *random, {.directory = kDataPath, .file_bytes = size});
    int64_t at = 0;
    while (room() > 0) write({entry(kBoard, at++, std::string(3000, 'v'))});
    EXPECT_GT(at, 32) << size;
    EXPECT_EQ((*disk.open(path(), OpenMode::kRead))->size() % kBlockBytes, 0u) << size;
  }
}

TEST_F(Journals, AnOldFileIsSettledThoughItIsNotFull) {
  write({entry(kBoard, 1, "v")});
  EXPECT_TRUE(journal->is_done());
  now += std::chrono::minutes(1);
  EXPECT_GT(journal->room(now), 0u);
  EXPECT_FALSE(journal->is_done());
}

TEST_F(Journals, ABusyJournalOverwritesItsOldRoundsAndClearsNoFile) {
  ASSERT_GT(room(), 0u);
  for (int i = 0; i < 2000; ++i, now += std::chrono::milliseconds(100)) {
    ASSERT_FALSE(journal->wanted(now).has_value()) << i;
    write({entry(kBoard, i, std::string(random->below(14'000), 'v'))});
    while (!journal->is_done()) journal->log_synced(log.get());
  }
}

TEST_F(Journals, AFileIsClearedOnlyUnderItsNewName) {
  write({entry(kBoard, 1, "erased")});
  const std::string first = path();
  now += std::chrono::minutes(1);
  ASSERT_GT(journal->room(now), 0u);
  journal->log_synced(log.get());
  journal->reuse();
  EXPECT_FALSE(journal->wanted(now).has_value());
  EXPECT_TRUE(journal->waits_for_name());
  ASSERT_GT(room(), 0u);
  const auto wanted = journal->wanted(now);
  ASSERT_TRUE(wanted.has_value());
  EXPECT_NE(wanted->path, first);
  EXPECT_TRUE(read_file(disk, wanted->path)->contains("erased"));
  ASSERT_TRUE(Journal::make(disk, *wanted).ok());
  EXPECT_EQ(*read_file(disk, wanted->path), std::string(256 << 10, '\0'));
}

TEST_F(Journals, ADisabledJournalRemovesItsFilesOnceTheirLogsAreSynced) {
  const auto first = journal->wanted(now);
  journal->add(*first, Journal::make(disk, *first), now);
  const auto second = journal->wanted(now);
  write({entry(kBoard, 1, "v")});
  journal->add(*second, absl::InternalError("it failed"), now);
  EXPECT_EQ(found(kBoard), std::vector<int64_t>{1});
  journal->log_synced(log.get());
  journal->reuse();
  EXPECT_TRUE(journal_files(disk, kDataPath)->empty());
  EXPECT_EQ(journal->next_check(), std::nullopt);
}

TEST_F(Journals, AFileThatHasVeryManyLogsIsFull) {
  std::vector<std::shared_ptr<FlushClient>> logs;
  for (size_t i = 0; i < JournalOptions().max_logs; ++i) logs.push_back(std::make_shared<NoLog>());
  ASSERT_GT(room(), 0u);
  const std::vector<JournalEntry> entries = {entry(kBoard, 1, "v")};
  (void)journal->write(entries, logs);
  EXPECT_GT(journal->room(now), 0u);  // of the other file
  EXPECT_FALSE(journal->is_done());
  (void)journal->write(entries, logs);
  EXPECT_EQ(journal->room(now), 0u);
  for (const std::shared_ptr<FlushClient>& one : logs) journal->log_synced(one.get());
  EXPECT_TRUE(journal->is_done());
}

// Damage is told from a torn end: rounds are written one after the other.
TEST_F(Journals, ADamagedRoundWithOthersBehindItIsNotTakenForTheEnd) {
  for (int i = 0; i < 4; ++i) write({entry(kBoard, i, "v")});
  disk.flip_bit(path(), 4096 + 100, 3);
  const absl::Status status = read_journals(disk, kDataPath).status();
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_NE(status.message().find("at byte 4096"), std::string::npos) << status;
}

TEST_F(Journals, ADamagedLastRoundIsTheEnd) {
  for (int i = 0; i < 4; ++i) write({entry(kBoard, i, "v")});
  disk.flip_bit(path(), 3 * 4096 + 100, 3);
  EXPECT_EQ(found(kBoard), (std::vector<int64_t>{0, 1, 2}));
}

TEST_F(Journals, ADamagedLastRoundIsNotTakenForTheEndWhereAnotherFileFollows) {
  write({entry(kBoard, 0, "v")});
  const std::string first = path();
  now += std::chrono::minutes(1);
  write({entry(kBoard, 1, "v")});
  EXPECT_FALSE(journal->is_done());
  EXPECT_EQ(found(kBoard), (std::vector<int64_t>{0, 1}));
  disk.flip_bit(first, 100, 3);
  const absl::Status status = read_journals(disk, kDataPath).status();
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_NE(status.message().find(first), std::string::npos) << status;
}

TEST_F(Journals, WithoutSpaceThereIsNoFileUntilThereIsSome) {
  disk.set_capacity(1);
  EXPECT_EQ(room(), 0u);
  EXPECT_TRUE(journal_files(disk, kDataPath)->empty());
  disk.set_capacity(UINT64_MAX);
  EXPECT_EQ(room(), 0u) << "not at each round";
  now += std::chrono::seconds(10);
  EXPECT_GT(room(), 0u);
}

TEST_F(Journals, WhereNoFileCanBeMadeItGivesUp) {
  disk.fail_writes(".journal");
  EXPECT_EQ(room(), 0u);
  disk.fail_writes("");
  now += std::chrono::minutes(1);
  EXPECT_EQ(room(), 0u);
  EXPECT_TRUE(journal->is_done());
}

// A file that was asked for first may be there last, when others have got their names.
TEST_F(Journals, FilesAreUsedInTheOrderOfTheirNumbers) {
  const auto slow = journal->wanted(now);
  ASSERT_TRUE(slow.has_value());
  EXPECT_FALSE(journal->wanted(now).has_value()) << "one is made at a time";
  journal->add(*slow, Journal::make(disk, *slow), now);
  int64_t at = 0;
  for (int round = 0; round < 200; ++round) {
    write({entry(kBoard, at++, "v")});
    while (!journal->is_done()) journal->log_synced(log.get());
  }
  const std::vector<int64_t> offsets = found(kBoard);
  EXPECT_EQ(offsets.back(), at - 1);
  EXPECT_EQ(offsets.front(), at - static_cast<int64_t>(offsets.size()));
}

TEST_F(Journals, RemovedJournalsStayAway) {
  for (uint64_t seed = 0; seed < 30; ++seed) {
    open();
    write({entry(kBoard, 1, "v")});
    ASSERT_TRUE(remove_journals(disk, kDataPath).ok());
    disk.crash(*seeded_random(seed));
    ASSERT_TRUE(journal_files(disk, kDataPath)->empty()) << "seed " << seed;
  }
}

TEST_F(Journals, OneOfAnotherVersionIsNamedAndNotPassedOver) {
  const std::string old = std::string(kDataPath) + "/00000000000000000007.journal";
  ASSERT_TRUE(replace_file(disk, old, "BJ01").ok());
  const absl::Status status = read_journals(disk, kDataPath).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  EXPECT_NE(status.message().find(old), std::string::npos) << status;
  ASSERT_TRUE(remove_journals(disk, kDataPath).ok());
  EXPECT_TRUE(read_journals(disk, kDataPath).ok());
}

TEST_F(Journals, WhatIsKeptOfOneLogGrowsByWhatComesLaterAndIsWholeOrDamaged) {
  const std::string path = std::string(kDataPath) + "/journaled";
  JournaledTail tail, later;
  tail.add(entry(kBoard, 5, "a"));
  tail.add(entry(kBoard, 6, "b"));
  later.add(entry(kBoard, 6, "c", 2));
  later.add(entry(kBoard, 7, "d", 2));
  tail.add(later);
  ASSERT_TRUE(keep_tail(disk, path, kBoard, tail).ok());
  const auto kept = read_kept_tail(disk, path);
  ASSERT_TRUE(kept.ok()) << kept.status();
  std::vector<int64_t> offsets;
  for (const JournaledTail::Piece& piece : kept->pieces()) offsets.push_back(piece.first.value());
  EXPECT_EQ(offsets, (std::vector<int64_t>{5, 6, 7}));
  disk.flip_bit(path, 2 * kBlockBytes + 100, 3);
  EXPECT_TRUE(absl::IsDataLoss(read_kept_tail(disk, path).status()));
}

// What earlier programs have written must be read for ever: see docs/reference/formats.md for the
// fields.
TEST(JournalRound, IsWrittenAsItWasFirst) {
  const std::vector<JournalEntry> entries = {
      {kBoard, Offset{5}, {LeaderEpoch{1}, 77}, Buffer::borrow("ab")}};
  std::string bytes = hex_to_bytes(
      "424a3032"
      "d268e980"
      "0000004a"
      "0000000000000007"
      "1122334455667788"
      "00000002"
      "0000000000000005"
      "00000009"
      "30313233343536373839616263646566"
      "00000003"
      "0000000000000005"
      "00000001"
      "0000004d"
      "00000002"
      "6162");
  bytes.resize(kBlockBytes);
  EXPECT_EQ(round_bytes({{7, 0x1122334455667788}, 2}, {5, 9}, entries), bytes);
}

TEST(JournalRound, EveryTruncationAndEveryFlippedByteIsRefused) {
  const std::vector<JournalEntry> entries = {entry(kBoard, 5, "a"), entry(kOther, 9, "b")};
  const std::string bytes = round_bytes({{7, 8}, 3}, {5, 9}, entries);
  ASSERT_EQ(bytes.size(), kBlockBytes);
  const ParsedRound parsed = parse_round(Buffer::borrow(bytes));
  ASSERT_EQ(parsed.size, bytes.size());
  EXPECT_EQ(parsed.number, (RoundNumber{{7, 8}, 3}));
  EXPECT_EQ(parsed.before.number, 5u);
  EXPECT_EQ(parsed.before.rounds, 9u);
  ASSERT_EQ(parsed.entries.size(), 2u);
  EXPECT_EQ(parsed.entries[1].log, kOther);
  EXPECT_EQ(parsed.entries[1].first, Offset{9});
  EXPECT_EQ(parsed.entries[1].before, entries[1].before);
  EXPECT_EQ(parsed.entries[1].batches.view(), entries[1].batches.view());
  const size_t used = bytes.find_last_not_of('\0') + 1;
  for (size_t size = 0; size < used; ++size) {
    EXPECT_EQ(parse_round(Buffer::borrow(std::string_view(bytes).substr(0, size))).size, 0u)
        << size;
  }
  for (size_t at = 0; at < used; ++at) {
    std::string wrong = bytes;
    wrong[at] = static_cast<char>(wrong[at] ^ 0x20);
    EXPECT_EQ(parse_round(Buffer::borrow(wrong)).size, 0u) << at;
  }
}

}  // namespace
}  // namespace barnabas::storage
