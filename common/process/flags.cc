#include "common/process/flags.h"

#include <absl/strings/substitute.h>
#include <gflags/gflags.h>

#include <cstdlib>
#include <iostream>

#include "common/version.h"

DEFINE_string(config, "", "Path to the properties file.");
DECLARE_bool(help);
DECLARE_bool(version);

namespace barnabas {

void parse_daemon_flags(const std::string& role, int argc, char** argv) {
  const std::string usage = absl::Substitute("Runs a $0\nUsage: barnabas-$0 --config=FILE", role);
  gflags::SetUsageMessage(usage);
  gflags::ParseCommandLineNonHelpFlags(&argc, &argv, /*remove_flags=*/true);
  if (FLAGS_help) {
    std::cout << usage << R"(

Options:
  --config=FILE               Properties file. KAFKA_* variables override it
  --alsologtostderr           Copy the whole log to stderr
  --version                   Show the version
  --help                      Show this help
  --helpfull                  Also list the flags of glog and gflags
)";
  } else if (FLAGS_version) {
    std::cout << "barnabas-" << role << ' ' << kVersion << '\n';
  } else {
    return gflags::HandleCommandLineHelpFlags();
  }
  std::exit(0);
}

}  // namespace barnabas
