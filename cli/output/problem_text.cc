#include "cli/output/problem_text.h"

#include <absl/strings/str_cat.h>

#include "cli/output/json_text.h"
#include "common/escape.h"

namespace barnabas::cli {

std::string to_text(const Problem& problem) {
  // A local error may have several lines. A broker's error may quote a client.
  const char* const keep = problem.error_code == 0 ? "\n\t" : "";
  return absl::StrCat("barnabas: could not ", escape_text(problem.tried),
                      "\n  came back: ", escape_text(problem.came_back, keep),
                      "\n  cause:     ", escape_text(problem.cause, keep),
                      "\n  next:      ", escape_text(problem.next, keep), "\n");
}

std::string to_json(const Problem& problem) {
  return absl::StrCat(
      "{\"error\":{\"exit\":", static_cast<int>(problem.exit),
      ",\"tried\":", json_string(problem.tried), ",\"came_back\":", json_string(problem.came_back),
      ",\"cause\":", json_string(problem.cause), ",\"next\":", json_string(problem.next), "}}");
}

}  // namespace barnabas::cli
