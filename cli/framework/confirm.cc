#include "cli/framework/confirm.h"

#include <absl/strings/ascii.h>
#include <unistd.h>

#include <iostream>

#include "common/escape.h"

namespace barnabas::cli {
namespace {

std::string in_cluster(const Output& output) {
  return output.name_cluster ? " (" + output.name_cluster() + ")" : "";
}

Problem not_confirmed(const std::string& action, const std::string& cause) {
  return {ExitCode::kPrecondition, action, "not confirmed; nothing was changed", cause,
          "repeat the command with --yes"};
}

}  // namespace

Result<void> confirm(const Output& output, const std::string& action) {
  if (isatty(STDIN_FILENO) != 1) {
    return not_confirmed(action, "this cannot be undone, and stdin is not a terminal");
  }
  output.out.flush();
  output.err << "Type yes to " << action << in_cluster(output) << ": " << std::flush;
  std::string line;
  std::getline(std::cin, line);
  if (absl::AsciiStrToLower(absl::StripAsciiWhitespace(line)) == "yes") return {};
  return not_confirmed(action, "the reply was not yes");
}

Result<void> confirm_loss(const Output& output, const std::string& loss) {
  if (loss.empty()) return {};
  if (isatty(STDIN_FILENO) != 1) {
    return not_confirmed("continue", "this " + loss + in_cluster(output));
  }
  output.err << "warning: this " << escape_text(loss) << in_cluster(output) << '\n';
  return confirm(output, "continue");
}

}  // namespace barnabas::cli
