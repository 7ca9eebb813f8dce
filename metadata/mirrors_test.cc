#include "metadata/mirrors.h"

#include <gtest/gtest.h>

#include <string>

namespace barnabas::metadata {
namespace {

// The name of the ACL's copy; "-" if it has none. The only mirrored topic is orders.eu.
std::string name_of_copy(const MirrorLink& link, acl::Resource resource, const char* name,
                         acl::Pattern pattern = acl::Pattern::kLiteral) {
  const auto copy = MirrorSelection(link).copy_of(
      {resource, name, pattern, "User:a", "*", acl::Operation::kRead}, {"orders.eu"});
  if (!copy.has_value()) return "-";
  return copy->name + (copy->pattern == acl::Pattern::kPrefixed ? "..." : "");
}

TEST(MirrorSelectionTest, PatternsMatchWholeNames) {
  const MirrorSelection selection({.topics = "orders.*|__.*", .exclude = ".*tmp", .groups = "g"});
  EXPECT_TRUE(selection.has_topic("orders.tmp.eu"));
  EXPECT_FALSE(selection.has_topic("old.orders"));
  EXPECT_FALSE(selection.has_topic("orders.tmp"));
  EXPECT_FALSE(selection.has_topic("__consumer_offsets"));
  EXPECT_TRUE(selection.has_group("g"));
  EXPECT_FALSE(selection.has_group("gg"));
}

TEST(MirrorSelectionTest, AclsAreCopiedIfTheyCoverWhatIsMirrored) {
  const MirrorLink link{.topics = "orders.*", .groups = "g"};
  EXPECT_EQ(name_of_copy(link, acl::Resource::kTopic, "orders.eu"), "orders.eu");
  EXPECT_EQ(name_of_copy(link, acl::Resource::kTopic, "ord", acl::Pattern::kPrefixed), "ord...");
  EXPECT_EQ(name_of_copy(link, acl::Resource::kTopic, "ord"), "-");
  EXPECT_EQ(name_of_copy(link, acl::Resource::kGroup, "g"), "g");
  EXPECT_EQ(name_of_copy(link, acl::Resource::kGroup, "other"), "-");
  EXPECT_EQ(name_of_copy(link, acl::Resource::kCluster, "kafka-cluster"), "-");
}

TEST(MirrorSelectionTest, APrefixKeepsTopicAclsAwayFromLocalTopics) {
  const MirrorLink link{.prefix = "east."};
  EXPECT_EQ(name_of_copy(link, acl::Resource::kTopic, "orders.eu"), "east.orders.eu");
  EXPECT_EQ(name_of_copy(link, acl::Resource::kTopic, "*"), "east....");
}

}  // namespace
}  // namespace barnabas::metadata
