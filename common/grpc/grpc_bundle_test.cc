#include "common/grpc/grpc_bundle.h"

#include <gtest/gtest.h>

#include <vector>

namespace barnabas {
namespace {

std::vector<std::string> frames_of(const std::string& message) {
  std::deque<Buffer> frames;
  if (!take_apart(Buffer::copy(message), frames)) return {"none"};
  std::vector<std::string> out;
  for (const Buffer& frame : frames) out.emplace_back(frame.view());
  return out;
}

TEST(GrpcBundle, GivesBackTheFramesThatWentIntoItAlsoEmptyOnesAndThoseThatLookLikeBundles) {
  std::string inner;
  add_to_bundle(inner, "a bundle in a bundle");
  const std::vector<std::string> frames = {"one", "", std::string(70000, 'x'),
                                           std::string("\0\0\0", 3), inner};
  std::string bundle;
  for (const std::string& frame : frames) add_to_bundle(bundle, frame);
  EXPECT_EQ(frames_of(bundle), frames);
}

// Nodes of different versions talk to each other.
TEST(GrpcBundle, IsWrittenAsItWasFirst) {
  std::string bundle;
  for (const char* frame : {"xy", "z"}) add_to_bundle(bundle, frame);
  EXPECT_EQ(bundle, std::string("\0\0\0\0\2xy\0\0\0\1z", 12));
}

TEST(GrpcBundle, OfOneFrameIsLongerByTheOverhead) {
  std::string bundle;
  add_to_bundle(bundle, "frame");
  EXPECT_EQ(bundle.size(), 5 + kBundleOverhead);
}

TEST(GrpcBundle, WhatDoesNotBeginWithZeroIsNone) {
  EXPECT_FALSE(begins_like_bundle(""));
  EXPECT_FALSE(begins_like_bundle("\x0a\x01x"));
  EXPECT_EQ(frames_of("\x0a\x01x"), std::vector<std::string>{"none"});
}

TEST(GrpcBundle, OneThatIsCutAnywhereInAFrameIsRefusedWhole) {
  std::string bundle;
  add_to_bundle(bundle, "first");
  const size_t first = bundle.size();
  add_to_bundle(bundle, "second");
  for (size_t size = 2; size < bundle.size(); ++size) {
    if (size == first) continue;  // a bundle of one
    std::deque<Buffer> frames = {Buffer::borrow("before")};
    EXPECT_FALSE(take_apart(Buffer::copy(bundle.substr(0, size)), frames)) << size;
    EXPECT_EQ(frames.size(), 1U);
  }
}

TEST(GrpcBundle, ALengthBeyondTheMessageIsRefused) {
  EXPECT_EQ(frames_of(std::string("\0\xff\xff\xff\xffx", 6)), std::vector<std::string>{"none"});
}

}  // namespace
}  // namespace barnabas
