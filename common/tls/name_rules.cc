#include "common/tls/name_rules.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "common/status.h"

namespace barnabas::tls {
namespace {

void skip_any_of(std::string_view& text, const char* characters) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

// Takes the text up to the next unescaped slash, and the slash.
std::optional<std::string> take_rule_part(std::string_view& text) {
  for (size_t i = 0; i < text.size(); i += text[i] == '\\' ? 2U : 1U) {
    if (text[i] != '/') continue;
    std::string part(text.substr(0, i));
    text.remove_prefix(i + 1);
    return part;
  }
  return std::nullopt;
}

// RE2 writes Java's (?<name>...) as (?P<name>...).
std::string with_re2_group_names(const std::string& pattern) {
  std::string out;
  for (size_t i = 0; i < pattern.size(); ++i) {
    out += pattern[i];
    if (pattern[i] == '\\' && i + 1 < pattern.size()) {
      out += pattern[++i];
    } else if (pattern.compare(i, 3, "(?<") == 0 &&
               absl::ascii_isalpha(static_cast<unsigned char>(pattern[i + 3]))) {
      out += "?P";
      ++i;
    }
  }
  return out;
}

// The group of a ${name} at `at`, which is moved to its last character.
std::optional<size_t> take_named_group(const std::string& replacement, size_t& at,
                                       const RE2& pattern) {
  const size_t end = replacement.find('}', at);
  if (replacement.compare(at, 2, "${") != 0 || end == std::string::npos) return std::nullopt;
  const auto& names = pattern.NamedCapturingGroups();
  const auto found = names.find(replacement.substr(at + 2, end - at - 2));
  if (found == names.end()) return std::nullopt;
  at = end;
  return static_cast<size_t>(found->second);
}

// As in Java, $12 is group 12 if that exists and otherwise group 1 followed by "2". As in Kafka, a
// reference to a group that does not exist stays as it is.
std::string expand_groups(const std::string& replacement, const RE2& pattern,
                          const std::vector<re2::StringPiece>& groups) {
  const auto group_at = [&](size_t at, size_t leading) -> std::optional<size_t> {
    if (at >= replacement.size() || replacement[at] < '0' || replacement[at] > '9') return {};
    const size_t number = leading * 10 + static_cast<size_t>(replacement[at] - '0');
    return number < groups.size() ? std::optional(number) : std::nullopt;
  };
  std::string out;
  for (size_t i = 0; i < replacement.size(); ++i) {
    if (const std::optional<size_t> named = take_named_group(replacement, i, pattern)) {
      out.append(groups[*named].begin(), groups[*named].end());
      continue;
    }
    std::optional<size_t> group = replacement[i] == '$' ? group_at(i + 1, 0) : std::nullopt;
    if (!group.has_value()) {
      if (replacement[i] == '\\' && i + 1 < replacement.size()) ++i;
      out += replacement[i];
      continue;
    }
    ++i;
    while (const std::optional<size_t> longer = group_at(i + 1, *group)) {
      group = longer;
      ++i;
    }
    out.append(groups[*group].begin(), groups[*group].end());
  }
  return out;
}

}  // namespace

absl::StatusOr<NameRules::Rule> NameRules::take_rule(std::string_view& text) {
  absl::Status malformed = absl::InvalidArgumentError(absl::StrCat(
      "expected DEFAULT or RULE:pattern/replacement/[LU] at \"", std::string(text), "\""));
  Rule rule;
  if (text.starts_with("DEFAULT")) {
    text.remove_prefix(7);
  } else {
    if (!text.starts_with("RULE:")) return malformed;
    text.remove_prefix(5);
    const std::optional<std::string> pattern = take_rule_part(text);
    const std::optional<std::string> replacement = take_rule_part(text);
    if (!pattern.has_value() || !replacement.has_value()) return malformed;
    rule.pattern = std::make_shared<RE2>(with_re2_group_names(*pattern), RE2::Quiet);
    if (!rule.pattern->ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat("bad pattern (", rule.pattern->error(),
                       "); look-around and back-references are not supported"));
    }
    rule.replacement = *replacement;
    if (text.starts_with('L') || text.starts_with('U')) {
      rule.letter_case = text.front();
      text.remove_prefix(1);
    }
  }
  skip_any_of(text, " \t\r\n");
  if (!text.empty() && text.front() != ',') return malformed;
  return rule;
}

absl::StatusOr<NameRules> NameRules::parse(std::string_view text) {
  NameRules parsed;
  for (;;) {
    skip_any_of(text, ", \t\r\n");
    if (text.empty()) return parsed;
    ASSIGN_OR_RETURN(Rule rule, take_rule(text));
    parsed.rules_.push_back(std::move(rule));
  }
}

std::optional<std::string> NameRules::apply(const std::string& subject) const {
  for (const Rule& rule : rules_) {
    if (rule.pattern == nullptr) return subject;
    const int count = rule.pattern->NumberOfCapturingGroups() + 1;
    std::vector<re2::StringPiece> groups(static_cast<size_t>(count));
    if (!rule.pattern->Match(subject, 0, subject.size(), RE2::ANCHOR_BOTH, groups.data(), count)) {
      continue;
    }
    std::string name = expand_groups(rule.replacement, *rule.pattern, groups);
    if (rule.letter_case == 'L') absl::AsciiStrToLower(&name);
    if (rule.letter_case == 'U') absl::AsciiStrToUpper(&name);
    return name;
  }
  return std::nullopt;
}

}  // namespace barnabas::tls
