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

}  // namespace

Result<void> confirm(const Output& output, const std::string& action) {
  Problem refusal{client::ExitCode::kPrecondition, action, "not confirmed; nothing was changed",
                  "this cannot be undone, and stdin is not a terminal",
                  "repeat the command with --yes"};
  if (isatty(STDIN_FILENO) != 1) return refusal;
  output.out.flush();
  output.err << "Type yes to " << action << in_cluster(output) << ": " << std::flush;
  std::string line;
  std::getline(std::cin, line);
  if (absl::AsciiStrToLower(absl::StripAsciiWhitespace(line)) == "yes") return {};
  refusal.cause = "the reply was not yes";
  return refusal;
}

int run_destructive(const Output& output, const std::string& loss, absl::FunctionRef<int()> run) {
  if (loss.empty()) return run();
  // A shell makes a typed command the leader of the foreground job. A command in a script, or in
  // the background, has the same terminal but does not lead that job.
  const pid_t foreground = tcgetpgrp(STDIN_FILENO);
  const bool is_typed = foreground == getpid() && isatty(STDERR_FILENO) == 1;
  const bool asks = isatty(STDIN_FILENO) == 1 && (foreground <= 0 || is_typed);
  const std::string warning =
      asks || !output.quiet ? "warning: this " + escape_text(loss) + in_cluster(output) + '\n' : "";
  if (!asks && output.data()) {
    // Programs parse stderr after a failure.
    const int exit = run();
    if (exit == 0) output.err << warning;
    return exit;
  }
  output.err << warning;
  const auto confirmed = asks ? confirm(output, "continue") : Result<void>();
  TRY_OR_FAIL(output, confirmed);
  return run();
}

}  // namespace barnabas::cli
