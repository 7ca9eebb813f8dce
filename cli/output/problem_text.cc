#include "cli/output/problem_text.h"

#include <absl/strings/str_cat.h>

#include "common/escape.h"

namespace barnabas::cli {

std::string to_text(const Problem& problem) {
  // A local error may have several lines. A broker's error may quote a client.
  const bool is_local = problem.error_code == ErrorCode::kNone && problem.registry_code == 0;
  const char* const keep = is_local ? "\n\t" : "";
  return absl::StrCat("barnabas: could not ", escape_text(problem.tried),
                      "\n  came back: ", escape_text(problem.came_back, keep),
                      "\n  cause:     ", escape_text(problem.cause, keep),
                      "\n  next:      ", escape_text(problem.next, keep), "\n");
}

}  // namespace barnabas::cli
