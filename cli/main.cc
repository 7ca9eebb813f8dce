// The `barnabas` command: a composition root. Parses, connects, hands over, leaves.

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <iostream>

#include "broker/server/daemon.h"
#include "cli/commands/table.h"
#include "cli/framework/command_line.h"
#include "cli/framework/run_verb.h"
#include "cli/kafka_tools/framework/tools.h"
#include "cli/kafka_tools/share/share_tools.h"
#include "cli/output/escaping_stream.h"
#include "common/process/process.h"
#include "controller/server/daemon.h"

namespace barnabas::cli {
namespace {

int run_kafka_tool(const kafka_tools::Tool& tool, const std::vector<std::string>& words) {
  EscapingStream out(std::cout);
  EscapingStream err(std::cerr);
  // Records that go to a pipe or a file keep their bytes.
  const bool exact = (tool.run == kafka_tools::console_consumer ||
                      tool.run == kafka_tools::console_share_consumer) &&
                     isatty(STDOUT_FILENO) != 1;
  return tool.run(words, {std::cin, exact ? std::cout : out, err});
}

// Called by the name of one of Kafka's own tools, or with that name as the first word.
std::optional<int> kafka_tool(int argc, char** argv) {
  if (const auto* tool = kafka_tools::find_tool(argv[0])) {
    return run_kafka_tool(*tool, {argv + 1, argv + argc});
  }
  if (argc < 2) return std::nullopt;
  const auto* const tool = kafka_tools::find_tool(argv[1]);
  if (tool == nullptr) return std::nullopt;
  return run_kafka_tool(*tool, {argv + 2, argv + argc});
}

// In a line that was not understood as a whole.
Format format_wanted(int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    std::string word = argv[i];
    if (word == "--format" && i + 1 < argc) word += std::string("=") + argv[i + 1];
    if (word == "--format=json" || word == "--format=jsonl" || word == "--format=yaml") {
      return Format::kJson;
    }
  }
  return Format::kTable;
}

int start(int argc, char** argv) {
  std::ios::sync_with_stdio(false);
  signal(SIGPIPE, SIG_IGN);
  if (const auto code = kafka_tool(argc, argv)) return *code;
  const int64_t now_ms = wall_ms();
  Parsed parsed = parse(kCommands, {argv + 1, argv + argc}, environment_variable, now_ms);
  if (parsed.line.has_value()) return run_verb(*parsed.line, now_ms);
  if (parsed.result) {
    std::cout << parsed.help;
    return 0;
  }
  terminal_output(format_wanted(argc, argv), false).fail(parsed.result.error());
  return parsed.usage_exit;
}

// A command fails if its output could not be written, unless the reader closed the pipe.
int told(int code, int argc, char** argv) {
  std::cout.flush();
  pollfd out{STDOUT_FILENO, 0, 0};
  if (std::cout.good() || (poll(&out, 1, 0) == 1 && (out.revents & (POLLERR | POLLHUP)) != 0)) {
    return code;
  }
  const int failed =
      terminal_output(format_wanted(argc, argv), false)
          .fail({ExitCode::kFailed, "print the whole output", "a write to stdout failed",
                 "stdout is closed, or its disk is full", "check df, then retry"});
  return code == 0 ? failed : code;
}

}  // namespace
}  // namespace barnabas::cli

int main(int argc, char** argv) {
  // In the archive, the daemons are hard links to this program. The file's name is right behind a
  // symbolic link of any name, and argv[0] when the loader was run by hand.
  std::error_code no_proc;
  for (const std::filesystem::path& path :
       {std::filesystem::read_symlink("/proc/self/exe", no_proc), std::filesystem::path(argv[0])}) {
    const std::string name = path.filename();
    if (name.starts_with("barnabas-broker")) return barnabas::broker::run_daemon(argc, argv);
    if (name.starts_with("barnabas-controller"))
      return barnabas::controller::run_daemon(argc, argv);
  }
  barnabas::occupy_standard_files();
  const int code = barnabas::cli::told(barnabas::cli::start(argc, argv), argc, argv);
  std::cerr.flush();
  // gRPC's orderly end takes longer than the call it was made for, and has nothing to save.
  _exit(code);
}
