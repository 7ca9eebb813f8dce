#include "cli/output/problem_text.h"

#include <absl/strings/str_cat.h>

#include "cli/output/json_text.h"
#include "common/utf8.h"

namespace barnabas::cli {

std::string to_text(const Problem& problem) {
  return printable_utf8(
      absl::StrCat("barnabas: could not ", problem.tried, "\n  came back: ", problem.came_back,
                   "\n  cause:     ", problem.cause, "\n  next:      ", problem.next, "\n"),
      "\n\t");
}

std::string to_json(const Problem& problem) {
  return absl::StrCat(
      "{\"error\":{\"exit\":", static_cast<int>(problem.exit),
      ",\"tried\":", json_string(problem.tried), ",\"came_back\":", json_string(problem.came_back),
      ",\"cause\":", json_string(problem.cause), ",\"next\":", json_string(problem.next), "}}");
}

}  // namespace barnabas::cli
