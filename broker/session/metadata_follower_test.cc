#include "broker/session/metadata_follower.h"

#include <gtest/gtest.h>

#include "common/random.h"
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

// On the heap, because the stack of GCC's ASan does not align it to a cache line.
std::unique_ptr<MetadataFollower> make_follower() { return std::make_unique<MetadataFollower>(); }

TEST(MetadataFollower, AWholeImageTellsWhichTopicsWereDeletedMeanwhile) {
  const Uuid stays({1}), goes({2}), again({3});
  const auto follower = make_follower();
  const auto first = follower->apply(whole(with_topics({{"stays", stays}, {"goes", goes}}), 5));
  ASSERT_TRUE(first.ok() && first->has_value()) << first.status();
  EXPECT_TRUE((*first)->missed_topics.empty());
  const auto second = follower->apply(whole(with_topics({{"stays", stays}, {"goes", again}}), 9));
  ASSERT_TRUE(second.ok() && second->has_value()) << second.status();
  EXPECT_EQ((*second)->missed_topics, (std::map<Uuid, std::string>{{goes, "goes"}}));
}

proto::Committed with_config(int64_t index, const std::string& topic) {
  proto::Committed committed;
  committed.set_index(index);
  proto::Config& config = *committed.mutable_decision()->add_records()->mutable_config();
  config.set_type(proto::RESOURCE_TOPIC);
  config.set_name(topic);
  config.set_key("retention.ms");
  config.set_value(std::to_string(index));
  return committed;
}

// With a lock around the readers, this test would never end.
TEST(MetadataFollower, AChangeDoesNotWaitForAReaderAndLeavesItsImageAlone) {
  const auto follower = make_follower();
  ASSERT_TRUE(follower->apply(with_config(1, "board")).ok());
  const auto retention = [](const metadata::Image& image) {
    return image.configs(metadata::ResourceType::kTopic, "board")->at("retention.ms");
  };
  follower->with_image([&](const metadata::Image& held) {
    ASSERT_TRUE(follower->apply(with_config(2, "board")).ok());
    EXPECT_EQ(held.index(), LogIndex{1});
    EXPECT_EQ(retention(held), "1");
    follower->with_image([&](const metadata::Image& next) { EXPECT_EQ(retention(next), "2"); });
  });
}

// The topics and their settings that the next image does not share, after a new partition and a
// new value.
size_t copied_by_a_change(int topics) {
  const auto random = seeded_random(1);
  std::vector<std::pair<std::string, Uuid>> named;
  named.reserve(static_cast<size_t>(topics));
  for (int i = 0; i < topics; ++i) named.emplace_back(std::to_string(i), Uuid::make(*random));
  const auto follower = make_follower();
  int64_t index = 2;
  EXPECT_TRUE(follower->apply(whole(with_topics(named), index)).ok());
  for (const auto& [name, id] : named)
    EXPECT_TRUE(follower->apply(with_config(++index, name)).ok());

  proto::Committed change = with_config(++index, "7");
  proto::Partition& partition = *change.mutable_decision()->add_records()->mutable_partition();
  partition.set_topic_id(named[8].second.bytes());
  partition.add_replicas(1);
  partition.add_directories(std::string(16, 'd'));
  partition.set_leader(-1);
  size_t copied = 0;
  follower->with_image([&](const metadata::Image& before) {
    EXPECT_TRUE(follower->apply(change).ok());
    follower->with_image([&](const metadata::Image& after) {
      constexpr auto kType = metadata::ResourceType::kTopic;
      for (const auto& [name, id] : named) {
        copied += before.topic(id) != after.topic(id);
        copied += before.configs(kType, name) != after.configs(kType, name);
      }
    });
  });
  return copied;
}

TEST(MetadataFollower, APublishedImageSharesAllThatAChangeHasLeftAlone) {
  EXPECT_EQ(copied_by_a_change(100), 2U);
  EXPECT_EQ(copied_by_a_change(1'000), 2U);
}

}  // namespace
}  // namespace barnabas::broker
