#include "raft/store/vote_file.h"

#include <absl/strings/escaping.h>
#include <gtest/gtest.h>

#include "common/hex.h"
#include "common/random.h"
#include "common/sim/simulation.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::raft {
namespace {

VoteRecord a_record(int32_t term) {
  const auto random = seeded_random(3);
  VoteRecord record;
  record.self = {ControllerId{2}, Uuid::make(*random)};
  record.boot = 7;
  record.hard = {Term{term}, record.self, term % 2 == 0};
  record.formation = FormationState::kFormed;
  record.founding = {"cluster", {record.self, {ControllerId{3}, Uuid::make(*random)}}};
  record.last_round = {LogIndex{4}, LogIndex{9}, 0x123456789abcdef0ULL};
  return record;
}

class VoteFileTest : public ::testing::Test {
 protected:
  VoteFileTest() {
    EXPECT_TRUE(disk_.make_directories("/data").ok());
    EXPECT_TRUE(disk_.sync_and_wait({{}, {"/"}}).ok());
  }
  std::unique_ptr<VoteFile> open() {
    auto file = VoteFile::open(disk_, "/data/vote", found_);
    EXPECT_TRUE(file.ok()) << file.status();
    return file.ok() ? *std::move(file) : nullptr;
  }

  storage::MemoryDisk disk_;
  VoteFile::Found found_;
};

TEST_F(VoteFileTest, EveryFieldComesBack) {
  for (int32_t term = 0; term < 6; ++term) {
    const auto decoded = decode_vote_record(encode_vote_record(a_record(term)));
    ASSERT_TRUE(decoded.ok());
    EXPECT_EQ(*decoded, a_record(term));
  }
}

TEST_F(VoteFileTest, WhoVotesComesBackWhereTheLogDoesNotTellAnyMore) {
  VoteRecord record = a_record(1);
  record.configuration = {LogIndex{17}, Configuration().with(record.self, {"host", 9093})};
  const std::string bytes = encode_vote_record(record);
  const auto decoded = decode_vote_record(bytes);
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(*decoded, record);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(decode_vote_record(std::string_view(bytes).substr(0, size)).ok()) << size;
  }
}

TEST_F(VoteFileTest, S6_WhomTheLogHasLetVoteComesBackWithAndWithoutACutLog) {
  for (const bool cut : {false, true}) {
    VoteRecord record = a_record(2);
    const Configuration voters = Configuration().with(record.self, {"host", 9093});
    if (cut) record.configuration = {LogIndex{17}, voters};
    record.hard.remembered = {{LogIndex{23}, Term{2}}, voters.with({ControllerId{9}, Uuid()}, {})};
    const std::string bytes = encode_vote_record(record);
    EXPECT_EQ(bytes[0], 3);
    const auto decoded = decode_vote_record(bytes);
    ASSERT_TRUE(decoded.ok()) << decoded.status();
    EXPECT_EQ(*decoded, record);
    for (size_t size = 0; size < bytes.size(); ++size) {
      EXPECT_FALSE(decode_vote_record(std::string_view(bytes).substr(0, size)).ok()) << size;
    }
  }
}

// What earlier programs have written must be read for ever: see docs/reference/formats.md for the
// fields.
TEST_F(VoteFileTest, RecordsOfEachVersionAreReadAndWrittenAsTheyWereFirst) {
  const std::string self = "00000005" + std::string(32, 'a');
  const std::string head = "010000000000000007" + self + "0000000b" + "01" + self +
                           "0000000000000004" + "0000000000000009" + "00000000000000ff" + "0001" +
                           "63" + "0001" + self;
  const std::string voters =
      "001e01"
      "0001" +
      self +
      "0003"
      "6f6e65"
      "2385";
  VoteRecord record;
  const VoterId voter{ControllerId{5}, *Uuid::from_bytes(std::string(16, '\xaa'))};
  record.self = voter;
  record.boot = 7;
  record.hard = {Term{11}, voter, true};
  record.founding = {"c", {voter}};
  record.last_round = {LogIndex{4}, LogIndex{9}, 0xff};
  const auto reads_and_writes = [&record](const std::string& hex) {
    const std::string bytes = hex_to_bytes(hex);
    const auto decoded = decode_vote_record(bytes);
    ASSERT_TRUE(decoded.ok()) << decoded.status();
    EXPECT_EQ(*decoded, record);
    EXPECT_EQ(absl::BytesToHexString(encode_vote_record(record)), hex);
  };
  reads_and_writes("01" + head);
  const Configuration one = Configuration().with(voter, {"one", 9093});
  record.configuration = {LogIndex{16}, one};
  reads_and_writes("02" + head + "0000000000000010" + voters);
  record.hard.remembered = {{LogIndex{18}, Term{10}}, one};
  reads_and_writes("03" + head + "0000000000000010" + voters +
                   "0000000000000012"
                   "0000000a" +
                   voters);
  record.configuration = {};
  reads_and_writes("03" + head +
                   "0000000000000000"
                   "0000"
                   "0000000000000012"
                   "0000000a" +
                   voters);
}

VoteRecord a_record_that_remembers(int32_t voters) {
  VoteRecord record = a_record(2);
  RememberedVoters& remembered = record.hard.remembered;
  remembered.newest = {LogIndex{23}, Term{2}};
  remembered.voters.voters[record.self] = Endpoint{"short", 9093};
  for (int32_t id = 11; id < 10 + voters; ++id) {
    const VoterId voter{ControllerId{id}, record.self.directory};
    remembered.voters.voters[voter] = Endpoint{std::string(253, 'h'), 9093};
  }
  return record;
}

TEST_F(VoteFileTest, S6_AFullSlotKeepsEveryRememberedVoterAndDropsTheLongestAddresses) {
  VoteRecord record = a_record_that_remembers(20);
  record.configuration = {LogIndex{17}, a_record_that_remembers(6).hard.remembered.voters};
  ASSERT_TRUE(open()->write_and_wait(record).ok());
  open();
  ASSERT_TRUE(found_.record.has_value());
  Configuration& read = found_.record->hard.remembered.voters;
  ASSERT_EQ(count_differing_voters(read, record.hard.remembered.voters), 0U);
  EXPECT_EQ(read.voters.at(record.self).host, "short");
  read = record.hard.remembered.voters;
  EXPECT_EQ(*found_.record, record);
}

TEST_F(VoteFileTest, ARecordThatCannotFitIsAnErrorAndPreservesThePreviousOne) {
  const auto file = open();
  ASSERT_TRUE(file->write_and_wait(a_record(1)).ok());
  EXPECT_FALSE(file->write_and_wait(a_record_that_remembers(200)).ok());
  open();
  ASSERT_TRUE(found_.record.has_value());
  EXPECT_EQ(*found_.record, a_record(1));
}

TEST_F(VoteFileTest, ATruncatedRecordIsRefused) {
  const std::string whole = encode_vote_record(a_record(1));
  for (size_t size = 0; size < whole.size(); ++size) {
    EXPECT_FALSE(decode_vote_record(std::string_view(whole).substr(0, size)).ok()) << size;
  }
}

TEST_F(VoteFileTest, TheNewestWriteCounts) {
  EXPECT_FALSE(open() == nullptr);
  EXPECT_FALSE(found_.record.has_value());
  auto file = open();
  for (int32_t term = 1; term <= 5; ++term) {
    ASSERT_TRUE(file->write_and_wait(a_record(term)).ok());
    open();
    ASSERT_TRUE(found_.record.has_value());
    EXPECT_EQ(found_.record->hard.term, Term{term});
    EXPECT_FALSE(found_.slot_damaged);
  }
}

TEST_F(VoteFileTest, P16_AWriteThatWasWaitedForSurvivesEveryPowerCutInTheNextOne) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    storage::MemoryDisk disk;
    ASSERT_TRUE(disk.make_directories("/data").ok());
    ASSERT_TRUE(disk.sync_and_wait({{}, {"/"}}).ok());
    Simulation simulation(seed);
    SimExecutor& loop = simulation.start_node("n");
    VoteFile::Found found;
    auto file = VoteFile::open(disk, "/data/vote", found);
    ASSERT_TRUE(file.ok());
    const auto last = static_cast<int32_t>(2 + seed % 4);
    for (int32_t term = 1; term <= last; ++term) {
      ASSERT_TRUE((*file)->write_and_wait(a_record(term)).ok());
    }
    disk.hold_syncs(true);
    (*file)->write(a_record(last + 1), loop, [](const absl::Status&) {});
    const auto random = seeded_random(seed);
    disk.crash(*random);
    auto again = VoteFile::open(disk, "/data/vote", found);
    ASSERT_TRUE(again.ok()) << again.status();
    ASSERT_TRUE(found.record.has_value());
    EXPECT_GE(found.record->hard.term, Term{last});
    EXPECT_LE(found.record->hard.term, Term{last + 1});
  }
}

// Of more than a sector: it can be torn.
VoteRecord a_large_record(int32_t term) {
  VoteRecord record = a_record(term);
  record.configuration.index = LogIndex{17};
  for (int32_t id = 1; id <= 12; ++id) {
    record.configuration.configuration.voters[{ControllerId{id}, record.self.directory}] = {
        std::string(60, static_cast<char>('a' + term)), 9093};
  }
  return record;
}

// The first that is waited for overwrites what was under way; the next must not overwrite the
// first.
TEST_F(VoteFileTest, P16_OfTwoWritesThatAreWaitedForWhileAnotherIsUnderWayTheFirstSurvives) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    storage::MemoryDisk disk;
    ASSERT_TRUE(disk.make_directories("/data").ok());
    ASSERT_TRUE(disk.sync_and_wait({{}, {"/"}}).ok());
    disk.set_sync_latency(std::chrono::seconds(1));
    Simulation simulation(seed);
    SimExecutor& loop = simulation.start_node("n");
    VoteFile::Found found;
    auto file = VoteFile::open(disk, "/data/vote", found);
    ASSERT_TRUE(file.ok());
    for (int32_t term = 1; term <= 2; ++term) {
      ASSERT_TRUE((*file)->write_and_wait(a_large_record(term)).ok());
    }
    (*file)->write(a_large_record(3), loop, [](const absl::Status&) {});
    ASSERT_TRUE((*file)->write_and_wait(a_large_record(4)).ok());
    disk.lie_about_syncs(true);  // the power goes off before the disk has it
    ASSERT_TRUE((*file)->write_and_wait(a_large_record(5)).ok());
    const auto random = seeded_random(seed);
    disk.crash(*random);
    auto again = VoteFile::open(disk, "/data/vote", found);
    ASSERT_TRUE(again.ok()) << again.status();
    ASSERT_TRUE(found.record.has_value());
    EXPECT_GE(found.record->hard.term, Term{4}) << seed;
  }
}

TEST_F(VoteFileTest, OneDamagedSlotLeavesTheOtherAndIsSaid) {
  auto file = open();
  ASSERT_TRUE(file->write_and_wait(a_record(1)).ok());
  ASSERT_TRUE(file->write_and_wait(a_record(2)).ok());
  disk_.flip_bit("/data/vote", 4096 + 60, 2);  // the second write
  open();
  ASSERT_TRUE(found_.record.has_value());
  EXPECT_EQ(found_.record->hard.term, Term{1});
  EXPECT_TRUE(found_.slot_damaged);
}

TEST_F(VoteFileTest, TwoDamagedSlotsAreRefused) {
  auto file = open();
  ASSERT_TRUE(file->write_and_wait(a_record(1)).ok());
  ASSERT_TRUE(file->write_and_wait(a_record(2)).ok());
  disk_.flip_bit("/data/vote", 60, 2);
  disk_.flip_bit("/data/vote", 4096 + 60, 2);
  EXPECT_TRUE(absl::IsDataLoss(VoteFile::open(disk_, "/data/vote", found_).status()));
}

}  // namespace
}  // namespace barnabas::raft
