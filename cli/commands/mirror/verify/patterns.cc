#include "cli/commands/mirror/verify/patterns.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <string_view>

namespace barnabas::cli::verify {
namespace {

absl::string_view without_anchors(absl::string_view pattern) {
  return absl::StripSuffix(absl::StripPrefix(pattern, "^"), "$");
}

// A lone dot counts as itself, since many names have dots and few users escape them.
std::optional<std::string> literal_text(absl::string_view pattern) {
  constexpr std::string_view kOperators = "^$*+?()[]{}|";
  std::string text;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (kOperators.find(pattern[i]) != std::string_view::npos) return std::nullopt;
    if (pattern[i] == '\\' &&
        (++i == pattern.size() || !absl::ascii_ispunct(static_cast<unsigned char>(pattern[i])))) {
      return std::nullopt;
    }
    text.push_back(pattern[i]);
  }
  return text;
}

}  // namespace

bool selects_all(const std::string& pattern) {
  const absl::string_view bare = without_anchors(pattern);
  return pattern.empty() || bare == ".*" || bare == ".+";
}

std::optional<std::set<std::string>> listed_names(const std::string& pattern) {
  if (pattern.empty()) return std::nullopt;
  absl::string_view list = without_anchors(pattern);
  if (absl::ConsumePrefix(&list, "(") && !absl::ConsumeSuffix(&list, ")")) return std::nullopt;
  std::set<std::string> names;
  for (const absl::string_view one : absl::StrSplit(list, '|')) {
    const std::optional<std::string> name = literal_text(without_anchors(one));
    if (!name.has_value()) return std::nullopt;
    if (!name->empty()) names.insert(*name);
  }
  return names;
}

std::string probe_name(const std::string& pattern) {
  absl::string_view prefix = without_anchors(pattern);
  const bool is_open = absl::ConsumeSuffix(&prefix, ".*") || absl::ConsumeSuffix(&prefix, ".+");
  return (is_open ? literal_text(prefix).value_or("") : "") + "barnabas-verify";
}

std::string with_bars_for_commas(const std::string& pattern) {
  if (pattern.find(',') == std::string::npos || pattern.find('{') != std::string::npos) return "";
  return absl::StrReplaceAll(pattern, {{", ", "|"}, {",", "|"}});
}

bool is_misspelling(const std::string& a, const std::string& b) {
  std::string x = absl::AsciiStrToLower(a), y = absl::AsciiStrToLower(b);
  while (!x.empty() && !y.empty() && x.back() == y.back()) {
    x.pop_back();
    y.pop_back();
  }
  const auto [in_x, in_y] = std::ranges::mismatch(x, y);
  x.erase(x.begin(), in_x);
  y.erase(y.begin(), in_y);
  if ((x + y).find_first_of("0123456789") != std::string::npos) return false;
  return (x.size() <= 1 && y.size() <= 1) || (x.size() == 2 && y == std::string{x[1], x[0]});
}

std::string quote_pattern(const std::string& pattern) {
  const std::string meant = with_bars_for_commas(pattern);
  return "'" + pattern + "'" + (meant.empty() ? "" : " (is '" + meant + "' meant?)");
}

}  // namespace barnabas::cli::verify
