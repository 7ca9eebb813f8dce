#include <gtest/gtest.h>

#include <string>

#include "kafka/messages/offset_fetch.h"
#include "kafka/wire/message_reader.h"
#include "kafka/wire/message_writer.h"

namespace barnabas::kafka {
namespace {

// Reads a request with ten partitions of each topic.
EntryCount count_entries(const std::vector<std::string>& topics, size_t limit) {
  OffsetFetchRequest request;
  request.topics.emplace();
  for (const std::string& name : topics) {
    request.topics->emplace_back().name = name;
    request.topics->back().partition_indexes.resize(10);
  }
  MessageWriter out;
  EXPECT_TRUE(request.write(out, 7).ok());
  const std::string bytes = flatten(out.finish());
  EntryCount entries{.limit = limit};
  ByteReader in(bytes, &entries);
  const bool is_read = request.read(in, 7).ok();
  EXPECT_NE(is_read, entries.is_exceeded());
  return entries;
}

TEST(Entries, AllArraysCountTowardsOneLimit) {
  EXPECT_EQ(count_entries({"a", "b"}, 22).taken, 22U);
  EXPECT_TRUE(count_entries({"a", "b"}, 21).is_exceeded());
}

TEST(Entries, ALongNameWeighsOnItsOwnEntriesOnly) {
  EXPECT_EQ(count_entries({std::string(2 * kTextBytesPerEntry, 'x'), "b"}, 100).taken, 42U);
}

}  // namespace
}  // namespace barnabas::kafka
