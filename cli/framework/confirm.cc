#include "cli/framework/confirm.h"

#include <absl/strings/ascii.h>
#include <unistd.h>

#include <iostream>

namespace barnabas::cli {

std::optional<Problem> confirm(const Output& output, const std::string& action) {
  Problem refusal{client::ExitCode::kPrecondition, action, "not confirmed; nothing was changed",
                  "this cannot be undone, and stdin is not a terminal", "the same with --yes"};
  if (isatty(STDIN_FILENO) != 1) return refusal;
  output.out.flush();
  output.err << "Type yes to " << action << ": " << std::flush;
  std::string line;
  std::getline(std::cin, line);
  if (absl::AsciiStrToLower(absl::StripAsciiWhitespace(line)) == "yes") return std::nullopt;
  refusal.cause = "the reply was not yes";
  return refusal;
}

}  // namespace barnabas::cli
