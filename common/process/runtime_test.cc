// Logging and the process.

#include <glog/logging.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "common/log_limit.h"
#include "common/net/event_loop.h"
#include "common/process/logging.h"
#include "common/process/process.h"

namespace barnabas {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;
using testing::Not;

std::string fresh_directory(const std::string& name) {
  const std::string path = testing::TempDir() + "/" + name;
  fs::remove_all(path);
  return path;
}

size_t files_in(const std::string& directory) {
  return static_cast<size_t>(
      std::distance(fs::directory_iterator(directory), fs::directory_iterator()));
}

std::string all_text(const std::string& directory) {
  std::ostringstream out;
  for (const auto& entry : fs::directory_iterator(directory)) {
    out << std::ifstream(entry.path()).rdbuf();
  }
  return out.str();
}

TEST(Logging, FilesAreRolledAtTheirSizeAndOnlySoManyBytesAreKept) {
  LoggingOptions options;
  options.program = "rolling";
  options.directory = fresh_directory("logs");
  options.max_file_bytes = 20000;
  options.max_total_bytes = 70000;
  ASSERT_TRUE(start_logging(options).ok());
  for (int i = 0; i < 2000; ++i) LOG(INFO) << "line " << i << " " << std::string(80, 'x');
  LOG(INFO) << "the last line";
  EXPECT_GE(files_in(options.directory), 2u);
  EXPECT_LE(files_in(options.directory), 3u);
  for (const auto& entry : fs::directory_iterator(options.directory)) {
    EXPECT_LE(fs::file_size(entry), options.max_file_bytes + 20000);
  }
  const std::string text = all_text(options.directory);
  EXPECT_THAT(text, HasSubstr("the last line"));
  EXPECT_THAT(text, Not(HasSubstr("line 0 ")));
}

TEST(Logging, ACrashLoopKeepsTheEarlierLogsInABoundedNumberOfFiles) {
  LoggingOptions options;
  options.program = "crashing";
  options.directory = fresh_directory("crashing");
  options.max_files = 4;
  for (int start = 0; start < 20; ++start) {
    ASSERT_TRUE(start_logging(options).ok());
    LOG(INFO) << "start " << start << ".";
  }
  EXPECT_EQ(files_in(options.directory), 4u);
  const std::string text = all_text(options.directory);
  for (int start = 0; start < 20; ++start) {
    EXPECT_THAT(text, HasSubstr("start " + std::to_string(start) + "."));
  }
}

TEST(Logging, OldFilesOfThisProgramGoAndOthersStay) {
  LoggingOptions options;
  options.program = "aging";
  options.directory = fresh_directory("aging");
  fs::create_directories(options.directory);
  const auto old = fs::file_time_type::clock::now() - std::chrono::hours(24 * 30);
  for (const char* name : {"aging.1.log", "other.1.log", "aging.keep.txt"}) {
    std::ofstream(options.directory + "/" + name) << "x";
    fs::last_write_time(options.directory + "/" + name, old);
  }
  std::ofstream(options.directory + "/aging.2.log") << "current";
  EXPECT_EQ(delete_old_logs(options), 1u);
  EXPECT_FALSE(fs::exists(options.directory + "/aging.1.log"));
  EXPECT_EQ(files_in(options.directory), 3u);
}

TEST(Logging, OfFilesWithOneTimeTheHighestNumbersStay) {
  LoggingOptions options;
  options.program = "tied";
  options.directory = fresh_directory("tied");
  options.max_file_bytes = 1;
  options.max_total_bytes = 2;
  fs::create_directories(options.directory);
  const auto now = fs::file_time_type::clock::now();
  for (const char* name : {"tied.7.log", "tied.7-9.log", "tied.7-10.log", "tied.7-11.log"}) {
    std::ofstream(options.directory + "/" + name) << "x";
    fs::last_write_time(options.directory + "/" + name, now);
  }
  EXPECT_EQ(delete_old_logs(options), 2u);
  EXPECT_TRUE(fs::exists(options.directory + "/tied.7-10.log"));
  EXPECT_TRUE(fs::exists(options.directory + "/tied.7-11.log"));
}

TEST(Logging, LinesGoToStandardErrorTooOnlyWhereThatIsAskedFor) {
  LoggingOptions options;
  options.program = "both";
  options.directory = fresh_directory("both");
  for (const bool asked : {true, false}) {
    FLAGS_alsologtostderr = asked;
    ASSERT_TRUE(start_logging(options).ok());
    ::testing::internal::CaptureStderr();
    LOG(INFO) << "asked: " << asked;
    EXPECT_EQ(::testing::internal::GetCapturedStderr().empty(), !asked);
  }
  EXPECT_THAT(all_text(options.directory), HasSubstr("asked: 1"));
}

TEST(Logging, AnEntryIsOneLineWithoutControlCharacters) {
  LoggingOptions options;
  options.program = "escaped";
  options.directory = fresh_directory("escaped");
  FLAGS_alsologtostderr = true;
  ASSERT_TRUE(start_logging(options).ok());
  ::testing::internal::CaptureStderr();
  LOG(WARNING) << "group a\nE0101 b\x1b[2J\xe9 ends";
  const std::string expected = "] group a\\nE0101 b\\x1b[2J\\xe9 ends\n";
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), ::testing::EndsWith(expected));
  EXPECT_THAT(all_text(options.directory), ::testing::EndsWith(expected));
}

TEST(Logging, ADirectoryThatCannotBeMadeIsAnErrorWithItsName) {
  LoggingOptions options;
  options.program = "none";
  options.directory = "/proc/no/such";
  EXPECT_THAT(std::string(start_logging(options).message()), HasSubstr("/proc/no/such"));
}

TEST(LogLimit, AdmitsOneLinePerIntervalAndCountsTheRest) {
  LogLimit limit(std::chrono::seconds(1));
  const Instant start = Instant(std::chrono::hours(1));
  EXPECT_EQ(limit.admit(start), 0u);
  for (int i = 0; i < 5; ++i) EXPECT_EQ(limit.admit(start), std::nullopt);
  EXPECT_EQ(limit.admit(start + std::chrono::seconds(1)), 5u);
  EXPECT_EQ(limit.admit(start + std::chrono::seconds(3)), 0u);
}

TEST(Process, KnowsItsSizeAndItsTime) {
  EXPECT_GT(resident_bytes(), 1024u * 1024);
  volatile uint64_t sum = 0;
  while (cpu_time() < std::chrono::milliseconds(5)) sum = sum + 1;
  EXPECT_GE(cpu_time(), std::chrono::milliseconds(5));
}

TEST(Process, ItsMachineIsNamedByTheVariableOrByTheKernel) {
  ::setenv("BARNABAS_MACHINE", "node\n1\xff", 1);
  EXPECT_EQ(machine_name(), "node\\n1\\xff");
  ::setenv("BARNABAS_MACHINE", std::string(1000, 'x').c_str(), 1);
  EXPECT_EQ(machine_name().size(), 253u);
  ::unsetenv("BARNABAS_MACHINE");
  EXPECT_THAT(machine_name(), testing::MatchesRegex("boot-[0-9a-f]{12}"));
}

TEST(Process, MayOpenAsManyFilesAsItIsAllowed) {
  rlimit limit{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &limit), 0);
  limit.rlim_cur = 64;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &limit), 0);
  EXPECT_EQ(raise_file_limit(), limit.rlim_max);
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &limit), 0);
  EXPECT_EQ(limit.rlim_cur, limit.rlim_max);
}

TEST(Process, ASignalToStopIsPostedToTheLoop) {
  block_stop_signals();
  EventLoop loop;
  bool stopped = false;
  {
    StopSignals signals(loop, [&] { stopped = true; });
    ::kill(::getpid(), SIGTERM);
    EXPECT_TRUE(loop.run_until([&] { return stopped; }, loop.now() + std::chrono::seconds(10)));
  }
  EXPECT_TRUE(stopped);
}

}  // namespace
}  // namespace barnabas
