#include "cli/kafka_tools/framework/tools.h"

#include <gtest/gtest.h>

#include <map>
#include <sstream>

namespace barnabas::cli::kafka_tools {
namespace {

TEST(ToolNames, AToolIsFoundByTheLastPartOfItsPathWithOrWithoutSh) {
  EXPECT_STREQ(find_tool("/usr/bin/kafka-topics.sh")->name, "kafka-topics");
  EXPECT_STREQ(find_tool("kafka-configs")->name, "kafka-configs");
  EXPECT_EQ(find_tool("/usr/bin/barnabas"), nullptr);
  EXPECT_EQ(find_tool("kafka-topics.py"), nullptr);
}

TEST(ToolNames, EachSaysWhatIsMissingAndWhatItsFlagsAre) {
  const std::map<std::string, std::string> local_tools = {{"kafka-storage", "--cluster-id"},
                                                          {"kafka-server-start", "--override"},
                                                          {"kafka-server-stop", "--node-id"},
                                                          {"kafka-dump-log", "--files"},
                                                          {"kafka-run-class", "GetOffsetShell"}};
  for (const Tool& tool : all_tools()) {
    std::istringstream in;
    std::ostringstream out, err;
    const auto local = local_tools.find(tool.name);
    const bool is_local = local != local_tools.end();
    // kafka-server-stop needs no argument.
    EXPECT_EQ(tool.run(std::vector<std::string>(is_local ? 1 : 0, "--help"), {in, out, err}), 1)
        << tool.name;
    EXPECT_NE(err.str().find(is_local ? local->second : "--bootstrap-server"), std::string::npos)
        << tool.name;
    EXPECT_EQ(out.str(), "") << tool.name;
    std::ostringstream version;
    EXPECT_EQ(tool.run({"--version"}, {in, version, err}), 0) << tool.name;
    EXPECT_EQ(version.str().substr(0, 9), "barnabas ") << tool.name;
  }
}

}  // namespace
}  // namespace barnabas::cli::kafka_tools
