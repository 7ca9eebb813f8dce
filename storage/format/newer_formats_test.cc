#include "storage/format/newer_formats.h"

#include <gtest/gtest.h>

#include <map>

#include "common/random.h"
#include "storage/directory/data_directory.h"
#include "storage/journal/replay.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::storage {
namespace {

constexpr JournalUse kUse{7, 0x1234};

absl::Status check_one(const std::string& path, const std::string& bytes) {
  MemoryDisk disk;
  EXPECT_TRUE(disk.make_directories("/d/t-0").ok());
  EXPECT_TRUE(replace_file(disk, path, bytes).ok());
  return check_formats(disk, "/d", 2);
}

std::string round_of(const JournalUse& use, uint32_t round, char version) {
  std::string bytes = round_bytes({use, round}, {}, {});
  bytes[3] = version;
  return bytes;
}

TEST(NewerFormats, EachKindOfFileIsRefusedByNameOnlyWhenItIsNewer) {
  const std::string stamp(16, '\0');
  const std::map<std::string, std::pair<std::string, std::string>> current_and_newer = {
      {"/d/meta.properties",
       {"metadata.version=2\nversion=2\n", "metadata.version=9\nversion=2\n"}},
      {"/d/broker-epoch", {"0\n5\n", "1\n5\n"}},
      {"/d/lineage-checkpoint", {"0\n0\n", "12\n0\n"}},
      {"/d/.kafka_cleanshutdown", {R"({"version":0,"a":1})", R"({"version":1,"a":1})"}},
      {"/d/t-0/partition.metadata", {"version: 0\ntopic_id: x", "version: 1\ntopic_id: x"}},
      {"/d/t-0/leader-epoch-checkpoint", {"0\n0\n", "1\n0\n"}},
      {"/d/t-0/00000000000000000000.log", {stamp + "\2", stamp + "\3"}},
      {"/d/t-0/00000000000000000000.snapshot", {std::string("\0\1", 2), std::string("\0\2", 2)}},
      {"/d/t-0/journaled", {round_of({}, 0, '2'), round_of({}, 0, '3')}},
      {journal_path("/d", kUse),
       {round_of(kUse, 0, '2'), round_of(kUse, 0, '2') + round_of(kUse, 1, '3')}},
  };
  for (const auto& [path, versions] : current_and_newer) {
    EXPECT_TRUE(check_one(path, versions.first).ok()) << path;
    const absl::Status status = check_one(path, versions.second);
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << path;
    EXPECT_EQ(status.message().find(path), 0U) << status;
  }
}

TEST(NewerFormats, OldRecordsInARecycledJournalCannotPassForANewerRound) {
  const std::string bytes = round_of(kUse, 0, '2') + round_of({7, 0x9999}, 1, '3');
  EXPECT_TRUE(check_one(journal_path("/d", kUse), bytes).ok());
}

TEST(NewerFormats, EmptyAndZeroedFilesAreLeftToRecovery) {
  for (const std::string& path : std::vector<std::string>{
           "/d/meta.properties", "/d/broker-epoch", "/d/t-0/partition.metadata",
           "/d/t-0/00000000000000000000.log", journal_path("/d", kUse)}) {
    for (const size_t size : {0U, 1U, 17U, 8192U}) {
      EXPECT_TRUE(check_one(path, std::string(size, '\0')).ok()) << path << " " << size;
    }
  }
}

TEST(NewerFormats, ARecordedLevelSurvivesAndStopsAnOlderRelease) {
  MemoryDisk disk;
  const auto random = seeded_random(1);
  ASSERT_TRUE((*DataDirectory::open(disk, "/d", 1, *random))->record_metadata_version(1).ok());
  EXPECT_NE(read_file(disk, "/d/meta.properties")->find("\nversion=1\n"), std::string::npos);
  ASSERT_TRUE((*DataDirectory::open(disk, "/d", 1, *random))->record_metadata_version(3).ok());
  ASSERT_TRUE((*DataDirectory::open(disk, "/d", 1, *random))->join_cluster("c").ok());
  EXPECT_TRUE(check_formats(disk, "/d", 3).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(check_formats(disk, "/d", 2)));
}

}  // namespace
}  // namespace barnabas::storage
