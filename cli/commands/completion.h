// Shell completion: a script for each shell, and the hidden subcommand `__complete`. The scripts
// call it on each key press, so it must be fast and print no errors.

#pragma once

#include <chrono>
#include <string>

#include "cli/framework/client_names.h"
#include "cli/framework/completion_words.h"
#include "cli/framework/shell_line.h"
#include "cli/output/output.h"

namespace barnabas::cli {

// How long live names may take. A TLS handshake and a login at a distant cluster must fit.
inline constexpr std::chrono::milliseconds kCompletionTime{1000};

struct CompletionRequest {
  std::string shell;
  ShellLine line;
  std::string replaced;  // the end of the line that bash replaces with a candidate
  Completion wanted;
};

// Prints what may stand in the place of the unfinished word, a line each. Always exits with 0.
int complete(AdminClient& client, ClusterPort& brokers, const Output& output,
             const CompletionRequest& request);

}  // namespace barnabas::cli
