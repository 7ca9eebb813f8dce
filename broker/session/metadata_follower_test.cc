#include "broker/session/metadata_follower.h"

#include <gtest/gtest.h>

#include "proto/session.pb.h"

namespace barnabas::broker {
namespace {

metadata::Image with_topics(const std::vector<std::pair<std::string, Uuid>>& topics) {
  proto::Decision decision;
  for (const auto& [name, id] : topics) {
    proto::Topic& topic = *decision.add_records()->mutable_topic();
    topic.set_name(name);
    topic.set_id(id.bytes());
  }
  metadata::Image image;
  image.apply(LogIndex{1}, decision);
  return image;
}

proto::ImageChunk whole(metadata::Image image, int64_t index) {
  image.advance_to(LogIndex{index});
  proto::ImageChunk chunk;
  chunk.set_index(index);
  chunk.set_bytes(image.to_proto().SerializeAsString());
  chunk.set_last(true);
  return chunk;
}

TEST(MetadataFollower, AWholeImageTellsWhichTopicsWereDeletedMeanwhile) {
  const Uuid stays({1}), goes({2}), again({3});
  MetadataFollower follower;
  const auto first = follower.apply(whole(with_topics({{"stays", stays}, {"goes", goes}}), 5));
  ASSERT_TRUE(first.ok() && first->has_value()) << first.status();
  EXPECT_TRUE((*first)->missed_topics.empty());
  const auto second = follower.apply(whole(with_topics({{"stays", stays}, {"goes", again}}), 9));
  ASSERT_TRUE(second.ok() && second->has_value()) << second.status();
  EXPECT_EQ((*second)->missed_topics, (std::map<Uuid, std::string>{{goes, "goes"}}));
}

}  // namespace
}  // namespace barnabas::broker
