// Levels in a simulated quorum, and controllers that meet newer metadata.

#include <gtest/gtest.h>

#include "controller/testing/controller_fixture.h"
#include "controller/testing/sim_quorum.h"
#include "metadata/feature_levels.h"
#include "metadata/records.h"
#include "raft/store/newer_files.h"

namespace barnabas::controller {
namespace {

proto::AdminRequest finalize_request(int32_t level) {
  proto::AdminRequest request;
  request.mutable_finalize_upgrade()->set_level(level);
  return request;
}

int32_t level_of(Quorum& quorum) {
  EXPECT_TRUE(quorum.run_until([&] { return quorum.active() != nullptr; }));
  return quorum.active()->committed_image().feature_level(metadata::kMetadataVersion);
}

TEST(Upgrade, ALevelIsNeitherLoweredNorRaisedBeyondTheRelease) {
  Quorum quorum(1);
  quorum.start_all();
  ASSERT_TRUE(quorum.run_until([&] { return quorum.everybody_serves(); }));
  EXPECT_EQ(quorum.change(finalize_request(0)), 0);
  EXPECT_EQ(quorum.change(finalize_request(metadata::kNewestMetadataVersion)), 0);
  EXPECT_EQ(quorum.change(finalize_request(metadata::kNewestMetadataVersion - 1)), 95);
  EXPECT_EQ(quorum.change(finalize_request(metadata::kNewestMetadataVersion + 1)), 95);
  EXPECT_EQ(level_of(quorum), metadata::kNewestMetadataVersion);
}

TEST(Upgrade, AnOlderControllerCannotBecomeAVoter) {
  Quorum quorum(1);
  quorum.start_all();
  ASSERT_TRUE(quorum.run_until([&] { return quorum.everybody_serves(); }));
  quorum.max_level_ = 1;
  quorum.join_controller(4);
  ASSERT_TRUE(quorum.run_until([&] { return quorum.observed(4); }));
  EXPECT_EQ(quorum.add_voter(4), 35);
}

TEST(Upgrade, RaftFilesOfThisReleasePassAndANewerVoteFileDoesNot) {
  Quorum quorum(1);
  quorum.start_all();
  ASSERT_TRUE(quorum.run_until([&] { return quorum.everybody_serves(); }));
  quorum.kill_controller(1);
  storage::MemoryDisk& disk = quorum.members_[1].disk;
  int decisions = 0;
  const auto count = [&](std::string_view) {
    ++decisions;
    return absl::OkStatus();
  };
  EXPECT_TRUE(raft::check_files(disk, "/data", count).ok());
  EXPECT_GT(decisions, 3);
  std::string vote = *storage::read_file(disk, "/data/vote");
  vote[7] = 2;
  ASSERT_TRUE(storage::replace_file(disk, "/data/vote", vote).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(raft::check_files(disk, "/data", count)));
}

class NewerMetadata : public ControllerTest {};

TEST_F(NewerMetadata, ANewerLevelOrRecordStopsTheControllerBeforeItIsApplied) {
  proto::Image level;
  level.add_records()->mutable_feature_level()->set_name(metadata::kMetadataVersion);
  level.mutable_records(0)->mutable_feature_level()->set_level(metadata::kNewestMetadataVersion +
                                                               1);
  proto::Image unknown;
  unknown.add_records();
  for (const proto::Image& newer : {level, unknown}) {
    restart();
    absl::Status fatal;
    controller_->on_fatal([&](absl::Status why) { fatal = std::move(why); });
    EXPECT_TRUE(absl::IsFailedPrecondition(
        controller_->machine().restore(LogIndex{5}, Term{1}, metadata::serialize(newer))));
    proto::Decision decision;
    *decision.mutable_records() = newer.records();
    controller_->machine().apply(LogIndex{1}, Term{1}, metadata::serialize(decision));
    controller_->machine().apply(LogIndex{2}, Term{1}, "");
    controller_->machine().leading(Term{1});
    EXPECT_TRUE(absl::IsFailedPrecondition(fatal)) << fatal;
    EXPECT_EQ(image().index(), LogIndex{0});
    EXPECT_FALSE(controller_->is_active());
  }
}

}  // namespace
}  // namespace barnabas::controller
