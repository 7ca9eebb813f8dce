#include "client/operations/arguments.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/time/time.h>

#include <algorithm>
#include <cmath>

namespace barnabas::client {

namespace {

constexpr double kLargestRate = 1e18;

absl::string_view absl_view(std::string_view text) { return {text.data(), text.size()}; }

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
  if (!absl::SimpleAtoi(absl_view(text), &number)) return std::nullopt;
  if (text.front() == '-') return Position{Position::Kind::kLast, -number};
  return Position{Position::Kind::kOffset, number};
}

std::optional<std::pair<std::string, std::string>> key_value(const std::string& text) {
  const size_t at = text.find('=');
  if (at == 0 || at == std::string::npos) return std::nullopt;
  return std::make_pair(text.substr(0, at), text.substr(at + 1));
}

Problem usage_problem(std::string came_back, std::string cause, std::string next) {
  return {ExitCode::kUsage, kUsageTried, std::move(came_back), std::move(cause), std::move(next)};
}

Result<void> parse_pairs(const char* flag, const std::vector<std::string>& words, KeyValues& out) {
  for (const std::string& word : words) {
    auto pair = key_value(word);
    if (!pair) {
      return usage_problem(absl::StrCat(flag, *flag == '\0' ? "" : " ", word, " is not key=value"),
                           "a key and its value form one argument, joined by =",
                           absl::StrCat(flag, *flag == '\0' ? "" : " ", "key=value"));
    }
    out.push_back(std::move(*pair));
  }
  return {};
}

Result<void> parse_place(const char* flag, const std::string& word, int64_t now_ms, bool shifts,
                         Position& out) {
  auto found = parse_position(word, now_ms);
  if (!found.has_value()) {
    return usage_problem(absl::StrCat(flag, " ", word, " is not a position in a topic"),
                         "a position is start, end, an offset, a number of records, or a time",
                         absl::StrCat(flag, " start, ", flag, " end, ", flag, " -10, ", flag,
                                      " 1200, ", flag, " @2026-11-20T14:00, ", flag, " @-5m"));
  }
  if (shifts && found->kind == Position::Kind::kLast) {
    *found = {Position::Kind::kShift, -found->value};
  } else if (shifts && word.front() == '+') {
    found->kind = Position::Kind::kShift;
  }
  out = *found;
  return {};
}

Result<void> parse_choice(const std::string& word, TopicChoice& out) {
  auto choice = choice_of(word);
  if (!choice.has_value()) {
    return usage_problem(absl::StrCat(word, " is neither TOPIC nor TOPIC:PARTITION,..."),
                         "a topic is given by name, and its partitions by numbers from 0",
                         "--topic board   or   --topic board:0,3");
  }
  out = std::move(*choice);
  return {};
}

Result<void> parse_choices(const std::vector<std::string>& words, std::vector<TopicChoice>& out) {
  for (const std::string& word : words) {
    TRY(parse_choice(word, out.emplace_back()));
  }
  return {};
}

std::optional<std::chrono::milliseconds> parse_duration(std::string_view text) {
  struct Unit {
    std::string_view suffix;
    double milliseconds;
  };
  // "ms" before "s": the longer suffix first.
  static constexpr Unit kUnits[] = {{"ms", 1},        {"s", 1000},       {"m", 60'000},
                                    {"h", 3'600'000}, {"d", 86'400'000}, {"", 1000}};
  for (const Unit& unit : kUnits) {
    if (!text.ends_with(unit.suffix)) continue;
    const std::string_view number = text.substr(0, text.size() - unit.suffix.size());
    double value = 0;
    if (number.empty() || number.find_first_not_of("0123456789.") != std::string_view::npos ||
        !absl::SimpleAtod(absl_view(number), &value) || value * unit.milliseconds > 1e14) {
      return std::nullopt;
    }
    return std::chrono::milliseconds(static_cast<int64_t>(value * unit.milliseconds));
  }
  return std::nullopt;
}

std::optional<int64_t> parse_time(std::string_view text, int64_t now_ms) {
  int64_t number = 0;
  if (!text.empty() && text.front() == '-') {
    const auto before = parse_duration(text.substr(1));
    if (!before.has_value()) return std::nullopt;
    return now_ms - before->count();
  }
  if (absl::SimpleAtoi(absl_view(text), &number)) return number;
  for (const char* form : {"%Y-%m-%dT%H:%M:%S", "%Y-%m-%dT%H:%M", "%Y-%m-%d"}) {
    absl::Time time;
    std::string error;
    if (absl::ParseTime(form, absl_view(text), &time, &error)) return absl::ToUnixMillis(time);
  }
  return std::nullopt;
}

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
  const size_t power = word.empty() ? 0 : std::string_view("kmgt").find(word.back()) + 1;
  if (power > 0) word.pop_back();
  double number = 0;
  if ((binary && power == 0) || !absl::SimpleAtod(word, &number)) return std::nullopt;
  number *= std::pow(binary ? 1024 : 1000, power);
  if (number != 0 && !(number >= 1 && number <= kLargestRate)) return std::nullopt;
  // 4.1 has no exact double, and would lose a byte.
  return static_cast<int64_t>(number + 0.01);
}

std::string without_unit(std::string_view key, const std::string& value) {
  const auto is_digit = [](char c) { return absl::ascii_isdigit(static_cast<unsigned char>(c)); };
  if (value.empty() || !is_digit(value.front()) || is_digit(value.back())) return value;
  if (key.ends_with(".ms")) {
    const auto time = value.back() == '.' ? std::nullopt : parse_duration(value);
    return time.has_value() ? std::to_string(time->count()) : value;
  }
  const bool counts_bytes = key.ends_with(".bytes") || key.ends_with(".bytes.per.second") ||
                            key.ends_with(".throttled.rate") || key.ends_with("_byte_rate");
  const auto bytes = counts_bytes ? parse_rate(value) : std::nullopt;
  return bytes.has_value() ? std::to_string(*bytes) : value;
}

void remove_units(KeyValues& settings) {
  for (auto& [key, value] : settings) value = without_unit(key, value);
}

Result<void> parse_throttle(const std::optional<std::string>& word, std::optional<int64_t>& out) {
  if (!word.has_value()) return {};
  out = parse_rate(*word);
  if (out.has_value()) return {};
  return usage_problem(
      absl::StrCat("--throttle ", *word, " is not a rate"),
      "it is in bytes per second, with an optional unit: kB, MB, GB, KiB, MiB or GiB",
      "--throttle 50MB");
}

Result<void> parse_broker_ids(const std::vector<std::string>& words, std::vector<int32_t>& out) {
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
  return {};
}

}  // namespace barnabas::client
