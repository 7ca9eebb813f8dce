#include "broker/registry/state/names.h"

#include <gtest/gtest.h>

namespace barnabas::registry {
namespace {

TEST(Names, EverySpellingOfASubjectHasOneQualifiedName) {
  EXPECT_EQ(qualify(".", "s"), "s");
  EXPECT_EQ(qualify(".", ":.:s"), "s");
  EXPECT_EQ(qualify(".a", "s"), ":.a:s");
  EXPECT_EQ(qualify(".a", ":.b:s"), ":.b:s");
  EXPECT_EQ(qualify(".a", ":.:s"), "s");
  EXPECT_EQ(qualify(".", ":.::.:s"), "s");
}

TEST(Names, AContextAloneHasAnEmptyLocalName) {
  EXPECT_EQ(qualify(".", ":.a"), ":.a:");
  for (const char* name : {"", ":.", ":.:", ":.::."}) EXPECT_EQ(qualify(".", name), "") << name;
  EXPECT_TRUE(is_context(":.a:"));
  EXPECT_EQ(context_of(":.a:"), ".a");
}

TEST(Names, ALocalNameMayHaveColons) {
  EXPECT_EQ(context_of(":.a:b:c"), ".a");
  EXPECT_EQ(local_name(":.a:b:c"), "b:c");
  EXPECT_EQ(context_of(":a:b"), ".");
}

}  // namespace
}  // namespace barnabas::registry
