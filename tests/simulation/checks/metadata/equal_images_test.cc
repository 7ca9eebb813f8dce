#include "tests/simulation/checks/metadata/equal_images.h"

#include <gtest/gtest.h>

#include "proto/metadata.pb.h"

namespace barnabas::simulation {
namespace {

TEST(EqualImages, AcceptsEqualHashesAtEqualIndexes) {
  Findings findings;
  EqualImages images(findings);
  images.holds("c1", LogIndex(3), 77);
  images.holds("b1", LogIndex(3), 77);
  images.holds("b1", LogIndex(4), 78);
  EXPECT_FALSE(findings.any());
}

TEST(EqualImages, ReportsTwoImagesOfOneIndex) {
  Findings findings;
  EqualImages images(findings);
  images.holds("c1", LogIndex(3), 77);
  images.holds("b1", LogIndex(3), 78);
  EXPECT_NE(findings.text().find("c1 and b1 differ"), std::string::npos);
}

TEST(EqualImages, LooksOnceAtEachImageOfEachProcess) {
  const auto image = [](int64_t next_producer_id) {
    proto::Image out;
    out.set_index(3);
    out.add_records()->mutable_producer_ids()->set_next(next_producer_id);
    return metadata::Image::from_proto(out);
  };
  Findings findings;
  EqualImages images(findings);
  EXPECT_TRUE(images.holds("c1", image(1000)));
  EXPECT_FALSE(images.holds("c1", image(1000)));
  EXPECT_TRUE(images.holds("b1", image(1000)));
  EXPECT_FALSE(findings.any());
  EXPECT_TRUE(images.holds("b2", image(2000)));
  EXPECT_NE(findings.text().find("c1 and b2 differ"), std::string::npos);
}

}  // namespace
}  // namespace barnabas::simulation
