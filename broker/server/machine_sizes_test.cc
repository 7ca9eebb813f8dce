#include "broker/server/machine_sizes.h"

#include <gtest/gtest.h>

#include <string>

namespace barnabas::broker {
namespace {

MachineSizes sizes_on(int cores, size_t mebibytes, size_t files, const std::string& lines = "") {
  const auto properties = Properties::parse(
      "node.id=1\nlog.dirs=/d\ncontroller.quorum.voters=1@127.0.0.1:9640\n" + lines,
      "broker.properties");
  const auto config = parse_config(*properties, cores);
  EXPECT_TRUE(config.ok()) << config.status();
  return config.ok() ? machine_sizes(*config, mebibytes << 20, files) : MachineSizes{};
}

TEST(MachineSizes, ASmallContainerHasTheSmallestSizes) {
  const MachineSizes sizes = sizes_on(2, 512, 1 << 20);
  EXPECT_EQ(sizes.tail_cache_bytes, size_t{64} << 20);
  EXPECT_EQ(sizes.open_segment_files, 4096U);
  EXPECT_EQ(sizes.reserved_files, 8192U);
  EXPECT_EQ(sizes.reader_threads, 8U);
  EXPECT_EQ(sizes.active_logins, 1024U);
  EXPECT_EQ(sizes.active_handshakes, 256U);
}

TEST(MachineSizes, TheyGrowWithTheMachineUpToALimit) {
  const MachineSizes medium = sizes_on(16, 8 << 10, 100'000);
  EXPECT_EQ(medium.tail_cache_bytes, size_t{128} << 20);
  EXPECT_EQ(medium.open_segment_files, 12'500U);
  EXPECT_EQ(medium.reserved_files, 12'500U + 4096);
  EXPECT_EQ(medium.reader_threads, 16U);
  EXPECT_EQ(medium.active_logins, 8192U);
  EXPECT_EQ(medium.active_handshakes, 4096U);
  const MachineSizes huge = sizes_on(256, 1 << 20, 1 << 30);
  EXPECT_EQ(huge.tail_cache_bytes, size_t{2} << 30);
  EXPECT_EQ(huge.open_segment_files, 65'536U);
  EXPECT_EQ(huge.reader_threads, 64U);
  EXPECT_EQ(huge.active_logins, 16'384U);
  EXPECT_EQ(huge.active_handshakes, 16'384U);
}

TEST(MachineSizes, SegmentFilesLeaveRoomUnderALowFileLimit) {
  const MachineSizes sizes = sizes_on(16, 64 << 10, 4096);
  EXPECT_EQ(sizes.open_segment_files, 1024U);
  EXPECT_EQ(sizes.reserved_files, 2048U);
  EXPECT_EQ(sizes.client_files, 2048U);
}

TEST(MachineSizes, SettingsOverrideTheMachine) {
  const auto with = [](const std::string& line) { return sizes_on(64, 64 << 10, 1 << 20, line); };
  EXPECT_EQ(with("max.unauthenticated.connections=1024\n").active_logins, 1024U);
  EXPECT_EQ(with("max.unauthenticated.connections=1024\n").active_handshakes, 256U);
  EXPECT_EQ(with("num.network.threads=5\n").reader_threads, 10U);
  const MachineSizes lowered = with("client.memory.max.bytes=268435456\n");
  EXPECT_EQ(lowered.tail_cache_bytes, size_t{64} << 20);
  EXPECT_EQ(lowered.active_logins, 1024U);
}

}  // namespace
}  // namespace barnabas::broker
