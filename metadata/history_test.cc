#include "metadata/values/history.h"

#include <gtest/gtest.h>

#include "common/random.h"
#include "metadata/image.h"
#include "proto/metadata.pb.h"

namespace barnabas::metadata {
namespace {

class HistoryTest : public testing::Test {
 protected:
  void elect(Image& image) {
    image.advance_to(image.index().next());
    proto::Decision decision;
    decision.add_records()->mutable_tenure()->set_id(Uuid::make(*random_).bytes());
    image.apply(image.index().next(), decision);
  }
  static void decide(Image& image) { image.apply(image.index().next(), proto::Decision()); }

  const std::unique_ptr<Random> random_ = seeded_random(1);
};

TEST_F(HistoryTest, S63_ACopyLacksLaterDecisionsHoweverFarItGoes) {
  for (const bool in_a_new_tenure : {false, true}) {
    Image real;
    elect(real);
    Image copy = Image::from_proto(real.to_proto());
    const Tenure shared = real.history().newest();
    in_a_new_tenure ? elect(real) : decide(real);
    for (int i = 0; i < 5; ++i) {
      EXPECT_TRUE(copy.history().lacks(real.history().newest()));
      EXPECT_FALSE(copy.history().lacks(shared));
      elect(copy);
      decide(copy);
    }
    EXPECT_TRUE(real.history().lacks(copy.history().newest()));
  }
}

TEST_F(HistoryTest, ABrokerThatWasAwayIsNeverAhead) {
  Image image;
  std::vector<Tenure> seen = {image.history().newest()};
  for (size_t i = 0; i < History::kMaxTenures + 10; ++i) {
    elect(image);
    seen.push_back(image.history().newest());
    decide(image);
  }
  image = Image::from_proto(image.to_proto());
  EXPECT_EQ(image.history().tenures().size(), History::kMaxTenures);
  for (const Tenure& one : seen) EXPECT_FALSE(image.history().lacks(one));
}

}  // namespace
}  // namespace barnabas::metadata
