#include "cli/commands/moves/move_options.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <cmath>

namespace barnabas::cli {
namespace {

constexpr double kLargestRate = 1e18;

}  // namespace

std::optional<int64_t> parse_rate(std::string_view text) {
  std::string word = absl::AsciiStrToLower(std::string(text));
  if (word == "off") return 0;
  const auto remove = [&word](std::string_view suffix) {
    const bool found = word.ends_with(suffix);
    if (found) word.resize(word.size() - suffix.size());
    return found;
  };
  remove("/s");
  remove("b");
  const bool binary = remove("i");
  const size_t power = word.empty() ? 0 : std::string_view("kmg").find(word.back()) + 1;
  if (power > 0) word.pop_back();
  double number = 0;
  if ((binary && power == 0) || !absl::SimpleAtod(word, &number)) return std::nullopt;
  number *= std::pow(binary ? 1024 : 1000, power);
  if (number != 0 && !(number >= 1 && number <= kLargestRate)) return std::nullopt;
  return static_cast<int64_t>(number);
}

std::optional<Problem> parse_broker_ids(const std::vector<std::string>& words,
                                        std::vector<int32_t>& out) {
  for (const std::string& word : words) {
    for (const absl::string_view part : absl::StrSplit(word, ',')) {
      int32_t id = 0;
      if (!absl::SimpleAtoi(part, &id) || id < 0) {
        return usage_problem(absl::StrCat("'", part, "' is not a broker ID"),
                             "brokers are named by number, such as 4 or 4,5,6",
                             "barnabas node list");
      }
      if (std::find(out.begin(), out.end(), id) != out.end()) {
        return usage_problem(absl::StrCat("broker ", id, " is named twice"),
                             "each broker may be named once", "barnabas node list");
      }
      out.push_back(id);
    }
  }
  return std::nullopt;
}

MoveOptions& move_options(Command& command, const char* cancel_help) {
  auto& options = command.store<MoveOptions>();
  auto& throttle = command.store<std::optional<std::string>>();
  command.default_timeout = std::chrono::seconds(30);
  command.reports_progress = true;
  command.option("--throttle", throttle,
                 "Limit per broker and second, such as 50MB or 10MiB; off removes it");
  command.option("--no-wait", options.no_wait, "Do not wait until the partitions have moved");
  command.option("--cancel", options.cancel, cancel_help).excludes("--throttle");
  command.validate([&](const Input&) -> std::optional<Problem> {
    if (!throttle.has_value()) return std::nullopt;
    options.throttle = parse_rate(*throttle);
    if (options.throttle.has_value()) return std::nullopt;
    return usage_problem(absl::StrCat("--throttle ", *throttle, " is not a rate"),
                         "it is in bytes per second, with an optional unit: kB, MB, GB, KiB, MiB "
                         "or GiB",
                         "--throttle 50MB");
  });
  return options;
}

}  // namespace barnabas::cli
