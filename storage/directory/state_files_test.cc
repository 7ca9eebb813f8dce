#include "storage/directory/state_files.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "common/random.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/directory/data_directory.h"
#include "storage/directory/leftovers.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::storage {
namespace {

class StateFileCopies : public testing::Test {
 protected:
  StateFileCopies() {
    EXPECT_TRUE(disk_.make_directories("/d").ok());
    EXPECT_TRUE(disk_.sync_and_wait({.files = {}, .directories = {"/"}}).ok());
    StateFiles files(disk_, "/d");
    EXPECT_TRUE(files.write("f", "old\n").ok());
    EXPECT_FALSE(disk_.exists("/d/f.copy"));
    EXPECT_TRUE(files.start_copies().ok());
    EXPECT_EQ(files.restored(), 0U);
  }

  MemoryDisk disk_;
};

TEST_F(StateFileCopies, AnyFlippedBitOrCutInEitherFileIsUndone) {
  for (const std::string path : {"/d/f", "/d/f.copy"}) {
    const std::string sound = *read_file(disk_, path);
    for (size_t i = 0; i < sound.size() * 9; ++i) {
      if (i % 9 == 8) {
        disk_.cut_tail(path, i / 9 + 1);
      } else {
        disk_.flip_bit(path, i / 9, static_cast<int>(i % 9));
      }
      StateFiles files(disk_, "/d");
      ASSERT_EQ(files.read("f").value(), "old\n") << path << " " << i;
      ASSERT_EQ(*read_file(disk_, path), sound);
      ASSERT_EQ(files.restored(), 1U);
    }
  }
}

TEST_F(StateFileCopies, AMissingFileWithADamagedCopyIsDamageAndNotAbsence) {
  ASSERT_TRUE(disk_.unlink("/d/f").ok());
  disk_.flip_bit("/d/f.copy", 12, 0);
  EXPECT_TRUE(absl::IsDataLoss(read_state_file(disk_, "/d/f").status()));
  EXPECT_TRUE(absl::IsNotFound(read_state_file(disk_, "/d/other").status()));
}

TEST_F(StateFileCopies, AfterAPowerCutBothHoldTheOldOrTheNewContent) {
  const MemoryDisk::Image image = disk_.image();
  for (uint64_t seed = 0; seed < 200; ++seed) {
    disk_.restore(image);
    StateFiles before(disk_, "/d");
    ASSERT_TRUE(before.read("f").ok());
    disk_.power_off_after(seed % 10);
    const bool written = before.write("f", "new\n").ok();
    disk_.crash(*seeded_random(seed));
    const std::string content = StateFiles(disk_, "/d").read("f").value();
    ASSERT_TRUE(content == "new\n" || (!written && content == "old\n")) << seed;
    ASSERT_EQ(*read_file(disk_, "/d/f"), content);
    ASSERT_EQ(*read_file(disk_, "/d/f.copy"), copy_text(content));
  }
}

TEST_F(StateFileCopies, ABadDigitInStraySinceDoesNotShortenItsTime) {
  ASSERT_TRUE(disk_.make_directories("/d/t-0.x-stray").ok());
  const WallTime now{std::chrono::milliseconds(3'000'000'000)};
  const auto look = [&] {
    return remove_leftovers_in(disk_, "/d", now, std::chrono::hours(24), 10);
  };
  ASSERT_TRUE(look().ok());
  const std::string path = "/d/t-0.x-stray/stray-since";
  disk_.flip_bit(path, read_file(disk_, path)->find("3000000000"), 1);
  ASSERT_TRUE(look().ok());
  EXPECT_EQ(parse_stray_since(read_file(disk_, path).value_or(""), /*checksums=*/true), now);
}

TEST_F(StateFileCopies, AControllersDirectoryGetsNone) {
  const auto directory = DataDirectory::open(disk_, "/c", 1, *seeded_random(1)).value();
  ASSERT_TRUE(directory->record_metadata_version(kBaselineLevel).ok());
  EXPECT_FALSE(disk_.exists("/c/meta.properties.copy"));
}

TEST(TopicCheckpoints, RoundTripAndTellADamagedIdFromAnotherTopics) {
  const auto random = seeded_random(1);
  TopicCheckpoint topics;
  for (int32_t i = 0; i < 100; ++i) {
    StoredTopic& topic = topics["t-" + std::to_string(i)];
    topic.id = Uuid::make(*random);
    for (int32_t partition = 0; partition < i % 4; ++partition)
      topic.sole_replicas.insert(partition);
    EXPECT_FALSE(is_damaged_id(Uuid::make(*random), topic.id));
    std::string text = partition_metadata_text(topic.id);
    char& byte = text[random->below(text.size())];
    byte = static_cast<char>(byte ^ (1 << random->below(8)));
    const Uuid found = parse_partition_metadata(text).value_or(Uuid());
    EXPECT_NE(found == topic.id, is_damaged_id(found, topic.id)) << text;
  }
  EXPECT_EQ(parse_topic_checkpoint(topic_checkpoint_text(topics)).value(), topics);
}

}  // namespace
}  // namespace barnabas::storage
