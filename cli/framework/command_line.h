// From words to options. What cannot be understood is answered with the word that was probably
// meant; nothing is sent anywhere before all of it is understood.

#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/framework/command.h"
#include "cli/framework/options.h"
#include "cli/output/problem_text.h"

namespace barnabas::cli {

struct CommandLine {
  std::string path;  // "topic create"
  CommonOptions common;
  std::shared_ptr<Command> command;  // holds its parsed options
};

struct Parsed {
  std::optional<CommandLine> line;                      // absent: print and leave
  std::string help;                                     // for stdout, exit 0
  Result<void> result;                                  // a problem is for stderr
  int usage_exit = static_cast<int>(ExitCode::kUsage);  // 64 for status
};

using Environment = std::function<std::optional<std::string>(const std::string& name)>;
// This process's Environment. An empty variable counts as unset.
std::optional<std::string> environment_variable(const std::string& name);

// `words` without the program's name. BARNABAS_CONTROLLERS and BARNABAS_BROKERS stand in for
// --controllers and --bootstrap. `now_ms` (since 1970) is what "@-5m" counts from.
Parsed parse(CommandTable table, const std::vector<std::string>& words,
             const Environment& environment, int64_t now_ms);

inline constexpr const char* kDefaultControllers = "127.0.0.1:9640,127.0.0.1:9641,127.0.0.1:9642";

}  // namespace barnabas::cli
