#include "cli/kafka_tools/tools.h"

#include <gtest/gtest.h>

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
  for (const Tool& tool : all_tools()) {
    std::istringstream in;
    std::ostringstream out, err;
    EXPECT_EQ(tool.run({}, {in, out, err}), 1) << tool.name;
    EXPECT_NE(err.str().find("--bootstrap-server"), std::string::npos) << tool.name;
    EXPECT_EQ(out.str(), "") << tool.name;
    std::ostringstream version;
    EXPECT_EQ(tool.run({"--version"}, {in, version, err}), 0) << tool.name;
    EXPECT_EQ(version.str().substr(0, 9), "barnabas ") << tool.name;
  }
}

}  // namespace
}  // namespace barnabas::cli::kafka_tools
