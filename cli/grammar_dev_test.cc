// The words of dev, doctor and config check.

#include <gtest/gtest.h>

#include "cli/commands/config/config_check.h"
#include "cli/commands/dev/dev.h"
#include "cli/commands/doctor/doctor.h"
#include "cli/commands/table.h"
#include "cli/framework/command_line.h"

namespace barnabas::cli {
namespace {

Parsed parse_local(const std::vector<std::string>& words, const std::string& brokers = "") {
  return parse(
      kCommands, words,
      [&](const std::string& name) -> std::optional<std::string> {
        if (name == "BARNABAS_BROKERS" && !brokers.empty()) return brokers;
        return std::nullopt;
      },
      0);
}

TEST(DevWords, NothingHasToBeSaid) {
  const Parsed none = parse_local({"dev"});
  ASSERT_TRUE(none.line.has_value());
  EXPECT_EQ(none.line->path, "dev");
  EXPECT_FALSE(none.line->command->stored<DevOptions>().nodes.has_value());
  EXPECT_FALSE(none.line->command->stored<DevOptions>().command.has_value());
  EXPECT_TRUE(none.line->command->stored<DevOptions>().directory.empty());
}

TEST(DevWords, EverythingCanBeSaid) {
  const Parsed all = parse_local({"dev", "--nodes", "3", "--exec", "pytest -q", "--dir", "/d",
                                  "--fresh", "--any-port", "--kafka-port", "19092",
                                  "--controller-port", "19640", "-X", "broker.rack=a"});
  ASSERT_TRUE(all.line.has_value());
  const DevOptions& options = all.line->command->stored<DevOptions>();
  EXPECT_EQ(options.nodes, 3);
  EXPECT_EQ(options.command, "pytest -q");
  EXPECT_EQ(options.directory, "/d");
  EXPECT_TRUE(options.fresh);
  EXPECT_TRUE(options.any_port);
  EXPECT_EQ(options.kafka_port, 19092);
  EXPECT_EQ(options.controller_port, 19640);
  EXPECT_EQ(options.settings.size(), 1u);
}

TEST(DevWords, APortIsAPort) {
  EXPECT_FALSE(parse_local({"dev", "--kafka-port", "0"}).result.has_value());
  EXPECT_FALSE(parse_local({"dev", "--kafka-port", "70000"}).result.has_value());
  EXPECT_FALSE(parse_local({"dev", "--nodes", "many"}).result.has_value());
}

TEST(DoctorWords, AnAddressIsTypedOrInTheEnvironmentOrTheUsualOne) {
  EXPECT_EQ(
      parse_local({"doctor", "h:1"}).line->command->stored<DoctorOptions>().connection.bootstrap,
      "h:1");
  EXPECT_EQ(parse_local({"doctor", "h:1"}, "e:2")
                .line->command->stored<DoctorOptions>()
                .connection.bootstrap,
            "h:1");
  EXPECT_EQ(
      parse_local({"doctor"}, "e:2").line->command->stored<DoctorOptions>().connection.bootstrap,
      "e:2");
  EXPECT_EQ(parse_local({"doctor"}).line->command->stored<DoctorOptions>().connection.bootstrap,
            "localhost:9092");
  EXPECT_EQ(parse_local({"doctor", "--timeout", "1s"})
                .line->command->stored<DoctorOptions>()
                .timeout.count(),
            1000);
}

TEST(ConfigCheckWords, AFileIsNeededAndARoleIsOneOfTwo) {
  EXPECT_EQ(parse_local({"config", "check", "f"}).line->command->stored<ConfigCheckOptions>().file,
            "f");
  EXPECT_EQ(parse_local({"config", "check", "f", "--role", "controller"})
                .line->command->stored<ConfigCheckOptions>()
                .role,
            "controller");
  EXPECT_TRUE(parse_local({"config", "check"}).result.has_value());
  EXPECT_FALSE(parse_local({"config", "check", "f", "--role", "king"}).result.has_value());
}

}  // namespace
}  // namespace barnabas::cli
