#include "cli/output/output.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdlib>
#include <iostream>

#include "cli/output/data_text.h"
#include "cli/output/duration.h"
#include "client/text/json.h"
#include "common/escape.h"

namespace barnabas::cli {

int Output::fail(const Problem& problem) const {
  if (!problem.missing_topic.empty() && nearest_topic) {
    Problem told = problem;
    told.missing_topic.clear();
    if (const std::string meant = nearest_topic(problem.missing_topic); !meant.empty()) {
      told.cause += "; perhaps " + meant + " was meant";
    }
    return fail(told);
  }
  err << (data() ? client::to_json(problem) + "\n" : to_text(problem)) << std::flush;
  return static_cast<int>(problem.exit);
}

void Output::print_data(const Json& data, const char* list) const {
  print_data(client::json_text(data), list);
}

void Output::print_data(const std::string& json, const char* list) const {
  if (format == Format::kYaml) {
    out << escape_json_controls(yaml_of(json));
  } else if (format == Format::kJsonl) {
    out << escape_json_controls(*list == '\0' ? json + '\n' : json_lines_of(json, list));
  } else {
    out << json << '\n';
  }
}

void Output::print(const Table& table) const {
  out << table.render(wide() ? 0 : width, colour, headers);
}

int Output::succeed(const Json& json, const std::string& line) const {
  if (data()) {
    print_data(json);
  } else if (!quiet) {
    out << line << '\n';
  }
  return 0;
}

std::string Output::size(int64_t bytes) const {
  return wide() ? std::to_string(bytes) : size_text(static_cast<uint64_t>(bytes));
}

void Output::note(const std::string& text) const {
  if (!quiet) err << escape_text(text, "\n\t") << std::endl;
}

std::string Output::painted(const std::string& text, const char* colour_code) const {
  const std::string safe = escape_text(text, "\n");
  return colour ? std::string("\033[") + colour_code + "m" + safe + "\033[0m" : safe;
}

Output terminal_output(Format format, bool quiet, bool headers) {
  Output output{std::cout, std::cerr, format, quiet};
  output.headers = headers;
  if (isatty(STDOUT_FILENO) == 1) {
    winsize size{};
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0) output.width = size.ws_col;
    const char* no_color = std::getenv("NO_COLOR");
    const char* term = std::getenv("TERM");
    output.colour = (no_color == nullptr || *no_color == '\0') && term != nullptr &&
                    std::string(term) != "dumb";
  }
  return output;
}

}  // namespace barnabas::cli
