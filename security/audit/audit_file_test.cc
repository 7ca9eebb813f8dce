#include "security/audit/audit_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "common/metrics/metrics.h"
#include "common/random.h"
#include "security/audit/audit_line.h"

namespace barnabas {
namespace {

using nlohmann::json;

class AuditFileTest : public testing::Test, public Clock {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(directory.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(directory); }
  Instant now() const override { return Instant(std::chrono::seconds(second.load())); }
  WallTime wall() const override { return WallTime(std::chrono::milliseconds(86'400'123)); }

  std::unique_ptr<AuditLog> open(const AuditLimits& limits = {}, const AuditConfig& config = {}) {
    return open_audit_log(config, directory, "broker-1", *this, limits);
  }
  std::string path() const { return directory + "/logs/audit.log"; }
  std::vector<json> lines(const std::string& suffix = "") const {
    std::vector<json> out;
    std::ifstream file(path() + suffix);
    for (std::string line; std::getline(file, line);) out.push_back(json::parse(line));
    return out;
  }

  std::string directory = testing::TempDir() + "audit-XXXXXX";
  std::atomic<int> second = 0;
};

TEST_F(AuditFileTest, WritesOneObjectPerEventToAPrivateFile) {
  open()->login_failed({"User:eve", "10.0.0.1", "CLIENT", "SaslAuthenticate"}, "PLAIN", "wrong");
  EXPECT_EQ(json(lines()), json::parse(R"([{"time": "1970-01-02T00:00:00.123Z", "node": "broker-1",
      "event": "login_failed", "principal": "User:eve", "host": "10.0.0.1", "listener": "CLIENT",
      "api": "SaslAuthenticate", "mechanism": "PLAIN", "reason": "wrong"}])"));
  struct stat file{};
  ASSERT_EQ(::stat(path().c_str(), &file), 0);
  EXPECT_EQ(file.st_mode & 0777, 0600U);
}

TEST_F(AuditFileTest, CreatesNoFileWithoutEventsOrWhenDisabled) {
  open().reset();
  open({}, {.enabled = false, .file = ""})->login_failed({}, "TLS", "expired");
  EXPECT_FALSE(std::filesystem::exists(directory + "/logs"));
}

TEST_F(AuditFileTest, LinesBeyondAUsersShareGoToASecondFileUntilItRefills) {
  {
    const auto log = open({.file_bytes = 4000});  // a share of 1,000 bytes
    const std::string text(300, 'x');
    const auto change = [&](const AuditSource& source) {
      log->record(AuditKind::kChange, source, {{"text", text}});
    };
    for (int i = 0; i < 5; ++i) change({"User:app"});
    change({"User:other"});
    for (int i = 0; i < 3; ++i) change({.principal = "User:admin", .is_privileged = true});
    second = 86'400;
    change({"User:app"});
  }
  EXPECT_EQ(lines().size(), 7U);
  EXPECT_EQ(lines(".excess").size(), 3U);
}

TEST_F(AuditFileTest, AFloodHidesNeitherOtherHostsNorChanges) {
  auto log = open();
  for (int i = 0; i < 1000; ++i) log->record(AuditKind::kDenied, {.host = "flood"}, {});
  log->record(AuditKind::kDenied, {.host = "quiet"}, {});
  for (int i = 0; i < 1000; ++i) log->record(AuditKind::kDenied, {.host = std::to_string(i)}, {});
  log->record(AuditKind::kChange, {.host = "flood"}, {});
  second = 1;
  log->record(AuditKind::kDenied, {.host = "flood"}, {});
  Exposition metrics;
  log->collect(metrics);
  EXPECT_THAT(metrics.text(), testing::HasSubstr("dropped_total{event=\"denied\"} 1801"));
  log.reset();
  std::map<std::string, int> counts;
  for (const json& line : lines()) {
    counts[line.value("event", "")] += line.value("count", 1);
    if (line["event"] == "denied") ++counts[line.value("host", "")];
  }
  EXPECT_EQ(counts["flood"], 21);
  EXPECT_EQ(counts["quiet"], 1);
  EXPECT_EQ(counts["denied"], 201);
  EXPECT_EQ(counts["dropped"], 1801);
  EXPECT_EQ(counts["change"], 1);
}

TEST_F(AuditFileTest, RotatesAndKeepsTheNewestFiles) {
  for (int i = 0; i < 5; ++i) {
    open({.file_bytes = 10, .old_files = 2})
        ->record(AuditKind::kChange, {.is_privileged = true}, {{"n", std::to_string(i), true}});
  }
  EXPECT_EQ(lines().at(0)["n"], 4);
  EXPECT_EQ(lines(".1").at(0)["n"], 3);
  EXPECT_EQ(lines(".2").at(0)["n"], 2);
  EXPECT_FALSE(std::filesystem::exists(path() + ".3"));
}

TEST(AuditLine, AnyBytesGiveOneLineOfValidJson) {
  const auto random = seeded_random(7);
  for (int round = 0; round < 300; ++round) {
    std::string text(round == 0 ? 3 * kMaxAuditTextBytes : random->below(30), ' ');
    for (char& c : text) c = static_cast<char>(random->below(256));
    const std::string line = audit_line({}, "n", "denied", {.principal = text}, {{"x", text}});
    EXPECT_EQ(line.find_first_of("\n\r\x1b"), line.size() - 1);
    EXPECT_LE(json::parse(line).value("x", "").size(), kMaxAuditTextBytes + 3);
  }
  const std::string forged = "a\"}\n{\"event\":\"\\\xc3\xa9";
  EXPECT_EQ(json::parse(audit_string(forged)), forged);
}

}  // namespace
}  // namespace barnabas
