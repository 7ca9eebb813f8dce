// A metadata store that cannot be written: without space the controller goes on from memory and its
// log, says so, and catches up; whatever else is wrong ends it (D5, S4).

#include <gtest/gtest.h>

#include "common/sim/probes.h"
#include "controller/testing/controller_fixture.h"

namespace barnabas::controller {
namespace {

class StoreSpaceTest : public ControllerTest {
 protected:
  StoreSpaceTest() {
    controller_->on_fatal([this](const absl::Status& status) { fatal_ = status; });
    lead_with_brokers();
    run(seconds(1));
  }
  bool stored() const { return store_.applied() == image().index(); }
  std::string trouble() {
    proto::AdminRequest request;
    request.mutable_describe_quorum();
    return ask(request).describe_quorum().trouble();
  }

  absl::Status fatal_;
};

TEST_F(StoreSpaceTest, WithoutSpaceItDecidesAnswersAndTellsBrokersAndSaysWhatItLacks) {
  ASSERT_TRUE(stored());
  EXPECT_EQ(trouble(), "");
  const LogIndex before = store_.applied();
  store_.set_full(true);
  EXPECT_EQ(ask(create("foo", 3, 3)).error().code(), 0);
  EXPECT_TRUE(run_until([&] { return brokers_[2].broker->image().partition_count() == 3; }));
  run(seconds(5));
  EXPECT_EQ(ask(create("bar")).error().code(), 0);
  EXPECT_EQ(store_.applied(), before);
  EXPECT_NE(trouble().find("No space left on device"), std::string::npos) << trouble();
  EXPECT_TRUE(fatal_.ok()) << fatal_;
  // The log is cut only behind what the store holds for good.
  EXPECT_TRUE(absl::IsResourceExhausted(controller_->machine().flush()));
  EXPECT_LE(controller_->machine().durable_applied(), before);
}

TEST_F(StoreSpaceTest, WithSpaceAgainItStoresByItselfAllThatWasDecidedMeanwhile) {
  store_.set_full(true);
  ask(create("foo", 3, 3));
  proto::AdminRequest remove;
  remove.mutable_delete_topics()->add_topics()->set_name("foo");
  run(seconds(3));
  ask(remove);
  ask(create("bar", 5, 3));
  run(seconds(3));
  ASSERT_FALSE(stored());
  store_.set_full(false);
  EXPECT_TRUE(run_until([&] { return stored(); }, seconds(3)));
  EXPECT_EQ(trouble(), "");
  EXPECT_EQ(reached_branches().count("controller: the store had no space for a while"), 1U);
  const std::string known = image().serialized(Term{1});
  restart();
  EXPECT_EQ(image().serialized(Term{1}), known);
  EXPECT_EQ(image().partition_count(), 5U);
}

TEST_F(StoreSpaceTest, ASnapshotOfALeaderThatHasNoRoomIsRefusedAndTheOldStateStands) {
  const std::string known = image().serialized(Term{1});
  const LogIndex index = image().index();
  store_.set_full(true);
  EXPECT_TRUE(absl::IsResourceExhausted(
      controller_->machine().restore(LogIndex{index.value() + 7}, Term{2}, known)));
  EXPECT_EQ(image().index(), index);
  store_.set_full(false);
  EXPECT_TRUE(controller_->machine().restore(LogIndex{index.value() + 7}, Term{2}, known).ok());
  EXPECT_TRUE(stored());
}

TEST_F(StoreSpaceTest, P13_AnyOtherFailureOfTheStoreEndsTheController) {
  store_.fail_writes(1);
  ask(create("foo"));
  EXPECT_TRUE(run_until([&] { return !fatal_.ok(); }, seconds(3)));
  EXPECT_NE(fatal_.message().find("Input/output error"), absl::string_view::npos) << fatal_;
}

}  // namespace
}  // namespace barnabas::controller
