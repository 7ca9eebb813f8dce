#include "metadata/settings/discarded_offsets.h"

#include <gtest/gtest.h>

#include "metadata/settings/config_keys.h"

namespace barnabas::metadata {
namespace {

TEST(DiscardedOffsets, TheAdvisedCommandParses) {
  const std::vector<DiscardedOffsets> ranges = {{PartitionIndex{0}, Offset{5}, Offset{5}},
                                                {PartitionIndex{12}, Offset{0}, Offset{INT64_MAX}}};
  const std::string command = discard_command("t", ranges);
  EXPECT_EQ(*parse_discarded_offsets(command.substr(command.find('=') + 1)), ranges);
  EXPECT_TRUE(parse_discarded_offsets("")->empty());
}

TEST(DiscardedOffsets, MalformedRangesAreRejected) {
  for (const char* text : {"true", "5-9", "0:5", "0:9-5", "-1:5-9", "0:-5-9", "0:5-9;1:2-3"}) {
    EXPECT_FALSE(check_topic_config(kDiscardDamagedOffsets, text).ok()) << text;
  }
}

}  // namespace
}  // namespace barnabas::metadata
