#include "broker/directories/log_copy.h"

#include <gtest/gtest.h>

#include "broker/directories/replica_move.h"
#include "storage/log/testing/log_fixture.h"

namespace barnabas::directories {
namespace {

using storage::kDirectory;

class LogCopy : public storage::Logs, public testing::WithParamInterface<uint64_t> {
 protected:
  LogCopy() { EXPECT_TRUE(to_.make_directories("/future").ok()); }

  // Returns the bytes of segments.
  size_t copy_step(size_t max_bytes) {
    const std::vector<FilePiece> pieces = reader_.read(max_bytes).value();
    EXPECT_EQ(write_pieces(to_, "/future", pieces), absl::OkStatus());
    size_t bytes = 0;
    for (const FilePiece& piece : pieces)
      bytes += piece.name.ends_with(".log") ? piece.bytes.size() : 0;
    return bytes;
  }

  size_t close_and_finish() {
    EXPECT_EQ(log_->close(), absl::OkStatus());
    reader_.begin_round(*log_);
    const std::set<std::string> names = reader_.make_round_final().value();
    size_t bytes = 0;
    while (!reader_.round_is_done()) bytes += copy_step(700);
    EXPECT_EQ(publish_copy(to_, "/future", names, "/t-0"), absl::OkStatus());
    return bytes;
  }

  static std::map<std::string, std::string> contents(storage::Disk& disk,
                                                     const std::string& directory) {
    std::map<std::string, std::string> out;
    const std::vector<std::string> names = disk.list(directory).value();
    for (const std::string& name : names) {
      if (!name.ends_with(".deleted"))
        out[name] = storage::read_file(disk, absl::StrCat(directory, "/", name)).value();
    }
    return out;
  }

  storage::MemoryDisk to_;
  LogCopyReader reader_{disk_, kDirectory};
};

TEST_P(LogCopy, S49_ACopyOfAChangingLogEqualsItAfterAPowerCut) {
  const std::unique_ptr<Random> random = seeded_random(GetParam());
  const auto some_offset = [&] {
    return advance(log_->local_start(),
                   static_cast<int64_t>(random->below(
                       static_cast<uint64_t>(distance(log_->local_start(), log_->end())) + 1)));
  };
  for (int32_t step = 0; step < 150; ++step) {
    if (random->chance(60)) append(1, 1 + random->below(300), step);
    if (random->chance(50)) flush();
    if (random->chance(4)) {
      ASSERT_TRUE(log_->truncate(some_offset()).ok());
    }
    if (random->chance(2)) {
      ASSERT_TRUE(log_->advance_start(some_offset()).ok());
    }
    if (random->chance(50)) continue;
    if (reader_.round_is_done()) reader_.begin_round(*log_);
    copy_step(1 + random->below(2000));
  }
  close_and_finish();
  to_.crash(*random);
  EXPECT_TRUE(contents(to_, "/t-0") == contents(disk_, kDirectory));
}
INSTANTIATE_TEST_SUITE_P(Seeds, LogCopy, testing::Range<uint64_t>(1, 31));

TEST_F(LogCopy, TheFinalRoundCopiesOnlyNewRecords) {
  append_segments(21);
  const uint64_t before = reader_.begin_round(*log_);
  while (!reader_.round_is_done()) copy_step(700);
  EXPECT_EQ(reader_.copied_end(), log_->end());
  append(1);
  EXPECT_EQ(close_and_finish(), log_->size_bytes() - before);
}

TEST_F(LogCopy, ACopyThatLostAFileIsRefused) {
  EXPECT_TRUE(absl::IsDataLoss(publish_copy(to_, "/future", {"0.log"}, "/t-0")));
  EXPECT_TRUE(absl::IsDataLoss(write_pieces(to_, "/future", {{"0.log", 10, "more"}})));
}

TEST_F(LogCopy, AForeignDirectoryIsNoDiskFailure) {
  ASSERT_TRUE(disk_.make_directories(absl::StrCat(kDirectory, "/backup")).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(reader_.make_round_final().status()));
}

TEST(FutureName, OnlyItsOwnFormIsParsed) {
  const TopicPartition id{Uuid::make(*seeded_random(1)), PartitionIndex{12}};
  EXPECT_EQ(parse_future_name(future_name(id)), id);
  for (const std::string& name : {future_name(id) + "-0", "0" + future_name(id), std::string("1."),
                                  std::string("1.x-future"), std::string("t-0")}) {
    EXPECT_EQ(parse_future_name(name), std::nullopt) << name;
  }
}

}  // namespace
}  // namespace barnabas::directories
