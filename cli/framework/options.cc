#include "cli/framework/options.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "cli/output/duration.h"

namespace barnabas::cli {

namespace {

// "board", "board:0,3"
std::optional<TopicChoice> choice_of(const std::string& word) {
  const size_t colon = word.rfind(':');
  TopicChoice choice{word.substr(0, colon), {}};
  if (choice.topic.empty()) return std::nullopt;
  if (colon == std::string::npos) return choice;
  for (const auto& text : absl::StrSplit(word.substr(colon + 1), ',')) {
    int32_t partition = 0;
    if (!absl::SimpleAtoi(text, &partition) || partition < 0) return std::nullopt;
    choice.partitions.push_back(partition);
  }
  return choice;
}

}  // namespace

std::optional<Position> parse_position(std::string_view text, int64_t now_ms) {
  if (text == "start" || text == "beginning") return Position{Position::Kind::kStart, 0};
  if (text == "end") return Position{Position::Kind::kEnd, 0};
  if (!text.empty() && text.front() == '@') {
    const auto time = parse_time(text.substr(1), now_ms);
    if (!time.has_value()) return std::nullopt;
    return Position{Position::Kind::kTime, *time};
  }
  int64_t number = 0;
  if (!absl::SimpleAtoi(absl::string_view(text.data(), text.size()), &number)) return std::nullopt;
  if (text.front() == '-') return Position{Position::Kind::kLast, -number};
  return Position{Position::Kind::kOffset, number};
}

std::optional<std::pair<std::string, std::string>> key_value(const std::string& text) {
  const size_t at = text.find('=');
  if (at == 0 || at == std::string::npos) return std::nullopt;
  return std::make_pair(text.substr(0, at), text.substr(at + 1));
}

Problem usage_problem(std::string came_back, std::string cause, std::string next) {
  return {ExitCode::kUsage, "understand the command line", std::move(came_back), std::move(cause),
          std::move(next)};
}

std::optional<Problem> parse_pairs(const char* flag, const std::vector<std::string>& words,
                                   std::vector<std::pair<std::string, std::string>>& out) {
  for (const std::string& word : words) {
    auto pair = key_value(word);
    if (!pair) {
      return usage_problem(absl::StrCat(flag, *flag == '\0' ? "" : " ", word, " is not key=value"),
                           "a key and its value are one word, with = between them",
                           absl::StrCat(flag, *flag == '\0' ? "" : " ", "key=value"));
    }
    out.push_back(std::move(*pair));
  }
  return std::nullopt;
}

std::optional<Problem> parse_place(const char* flag, const std::string& word, int64_t now_ms,
                                   bool shifts, Position& out) {
  auto found = parse_position(word, now_ms);
  if (!found.has_value()) {
    return usage_problem(absl::StrCat(flag, " ", word, " is not a place in a topic"),
                         "a place is one of the ends, an offset, so many records, or a time",
                         absl::StrCat(flag, " start, ", flag, " end, ", flag, " -10, ", flag,
                                      " 1200, ", flag, " @2026-11-20T14:00, ", flag, " @-5m"));
  }
  if (shifts && found->kind == Position::Kind::kLast) {
    *found = {Position::Kind::kShift, -found->value};
  } else if (shifts && word.front() == '+') {
    found->kind = Position::Kind::kShift;
  }
  out = *found;
  return std::nullopt;
}

std::optional<Problem> parse_choice(const std::string& word, TopicChoice& out) {
  auto choice = choice_of(word);
  if (!choice.has_value()) {
    return usage_problem(absl::StrCat(word, " is neither TOPIC nor TOPIC:PARTITION,..."),
                         "a topic has a name, its partitions are numbers from 0 on",
                         "--topic board   or   --topic board:0,3");
  }
  out = std::move(*choice);
  return std::nullopt;
}

}  // namespace barnabas::cli
