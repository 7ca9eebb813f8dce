#include "controller/server/hand_over.h"

#include "controller/testing/controller_fixture.h"

namespace barnabas::controller {
namespace {

class HandOverTest : public ControllerTest {
 protected:
  void stop() {
    hand_over(*node_, loop_, [this] { ++ends_; });
    EXPECT_EQ(ends_, 0) << "from inside the call";
  }
  int ends_ = 0;
};

TEST_F(HandOverTest, WhoDoesNotLeadEndsAtOnce) {
  stop();
  run(milliseconds(1));
  EXPECT_EQ(ends_, 1);
  EXPECT_TRUE(node_->changes.empty());
}

TEST_F(HandOverTest, ALeaderEndsWhenAnotherOneLeads) {
  node_->lead();
  stop();
  run(milliseconds(200));
  EXPECT_EQ(node_->changes, std::vector<std::string>({"transfer -1"})) << "to whom it suits";
  EXPECT_EQ(ends_, 0);
  node_->end_change(absl::OkStatus());
  run(milliseconds(1));
  EXPECT_EQ(ends_, 1);
  run(seconds(1));
  EXPECT_EQ(ends_, 1) << "the limit comes later";
}

TEST_F(HandOverTest, ALeaderEndsWhenNobodyCanTakeOver) {
  node_->lead();
  stop();
  node_->end_change(absl::UnavailableError("nobody else votes"));
  run(milliseconds(1));
  EXPECT_EQ(ends_, 1);
}

TEST_F(HandOverTest, ALeaderWaitsNoLongerThanAMoment) {
  node_->lead();
  stop();
  run(milliseconds(299));
  EXPECT_EQ(ends_, 0);
  run(milliseconds(2));
  EXPECT_EQ(ends_, 1);
  node_->end_change(absl::OkStatus());
  run(seconds(1));
  EXPECT_EQ(ends_, 1) << "the answer comes later";
}

}  // namespace
}  // namespace barnabas::controller
