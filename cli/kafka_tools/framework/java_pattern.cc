#include "cli/kafka_tools/framework/java_pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <pcre2.h>
#include <re2/re2.h>

#include <iostream>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/escape.h"

namespace barnabas::cli::kafka_tools {
namespace {

// Replaces each \Q...\E with escaped characters.
std::string expand_pattern_quotes(std::string_view pattern) {
  std::string out;
  bool quoted = false;
  for (size_t at = 0; at < pattern.size(); ++at) {
    const auto c = static_cast<unsigned char>(pattern[at]);
    if (pattern.substr(at, 2) == (quoted ? "\\E" : "\\Q")) {
      quoted = !quoted;
      ++at;
    } else if (quoted && absl::ascii_isascii(c)) {
      absl::StrAppend(&out, "\\x{", absl::Hex(c), "}");
    } else if (c == '\\') {
      out += pattern.substr(at++, 2);
    } else {
      out += pattern[at];
    }
  }
  return out;
}

// The contents of a PCRE2 class for Java's \p{name}.
std::string property_class(std::string name) {
  static const RE2 posix(
      "Lower|Upper|ASCII|Alpha|Digit|Alnum|Punct|Graph|Print|Blank|Cntrl|XDigit|Space");
  static const RE2 prefix("^(?:Is|java|gc=|general_category=)");
  static const std::map<std::string, std::string> names = {
      {"Digit", "\\p{Nd}"},       {"Letter", "\\p{L}"},         {"LetterOrDigit", "\\p{L}\\p{Nd}"},
      {"Alnum", "\\p{L}\\p{Nd}"}, {"Punctuation", "\\p{P}"},    {"Punct", "\\p{P}"},
      {"Control", "\\p{Cc}"},     {"InBasicLatin", "[:ascii:]"}};
  if (RE2::FullMatch(name, posix)) return "[:" + absl::AsciiStrToLower(name) + ":]";
  RE2::Replace(&name, prefix, "");
  const auto found = names.find(name);
  return found != names.end() ? found->second : "\\p{" + name + "}";
}

// Rewrites the constructs that differ, and rejects those that only PCRE2 has.
class PatternTranslator {
 public:
  explicit PatternTranslator(const std::string& pattern) : rest_(pattern) {}

  Result<std::string> translate() {
    static const RE2 repetition(R"((\{\d+(?:,\d*)?\}))");
    static const RE2 comment("#[^\n]*");
    std::string out;
    while (!rest_.empty()) {
      std::string text;
      if (comments_ && RE2::Consume(&rest_, comment)) continue;
      if (take("[")) {
        text = character_class(1);
      } else if (take("(?")) {
        text = group_start();
      } else if (take("(*")) {
        fail("dangling meta character '*'");
      } else if (rest_[0] == '{') {
        if (!RE2::Consume(&rest_, repetition, &text)) fail("illegal repetition");
      } else if (!predefined_class(text)) {
        text = character();
        // Java lets a quantifier follow an anchor.
        if (text == "^" || text == "$" || text == "\\b") text = "(?:" + text + ")";
      }
      out += text;
    }
    if (!error_.empty()) return input_error(error_);
    return unicode_classes_ ? "(*UCP)" + out : out;
  }

 private:
  bool take(re2::StringPiece prefix) {
    if (!rest_.starts_with(prefix)) return false;
    rest_.remove_prefix(prefix.size());
    return true;
  }

  std::string fail(const char* reason) {
    if (error_.empty()) error_ = reason;
    rest_ = "";
    return "";
  }

  std::string group_start() {
    static const RE2 kind("([=!>]|<[=!]|P?<[a-zA-Z][a-zA-Z0-9]*>)");
    static const RE2 flags("([idmsuxU]*)(-[idmsuxU]*)?([:)])");
    std::string on, off, end;
    if (RE2::Consume(&rest_, kind, &end)) return "(?" + end;
    if (!RE2::Consume(&rest_, flags, &on, &off, &end)) return fail("unknown inline modifier");
    unicode_classes_ |= on.find('U') != std::string::npos;
    comments_ =
        (comments_ || on.find('x') != std::string::npos) && off.find('x') == std::string::npos;
    std::string out = "(?" + on + off + end;
    std::erase_if(out, [](char flag) { return flag == 'd' || flag == 'u' || flag == 'U'; });
    return out;
  }

  bool predefined_class(std::string& out) {
    static const RE2 simple(R"((\\[dDsSwWhHvV]))");
    static const RE2 property(R"(\\([pP])(?:\{([\w= ]+)\}|([A-Z])))");
    if (RE2::Consume(&rest_, simple, &out)) return true;
    std::string sign, name, letter;
    if (!RE2::Consume(&rest_, property, &sign, &name, &letter)) return false;
    out = absl::StrCat(sign == "P" ? "[^" : "[", property_class(name + letter), "]");
    return true;
  }

  // One character or escape sequence.
  std::string character() {
    static const RE2 same(
        R"(([^\\]|\\(?:x[[:xdigit:]]{2}|x\{[[:xdigit:]]+\}|c.|[abefknrtzABGRXZ]|[^a-zA-Z0])))");
    static const RE2 unicode(R"(\\u([[:xdigit:]]{4}))");
    static const RE2 octal(R"(\\0([0-3][0-7]{2}|[0-7]{1,2}))");
    std::string text;
    if (RE2::Consume(&rest_, same, &text)) return text;
    if (RE2::Consume(&rest_, unicode, &text)) return "\\x{" + text + "}";
    if (RE2::Consume(&rest_, octal, &text)) return "\\o{" + text + "}";
    return fail("illegal escape sequence or character");
  }

  std::string class_range() {
    const auto literal = [this] {
      const std::string text = character();
      return text.size() == 1 ? RE2::QuoteMeta(text) : text;
    };
    std::string out = literal();
    if (!rest_.starts_with("-]") && !rest_.starts_with("-[") && take("-")) out += "-" + literal();
    return out;
  }

  // PCRE2 has no nested classes and no intersections: [a-z&&[^b]] becomes (?=[a-z])[^b].
  std::string character_class(int depth) {
    if (depth > kMaxPatternClassDepth) return fail("character classes are nested too deeply");
    const bool negated = take("^");
    std::string all, ranges;
    std::vector<std::string> choices;
    const auto end_operand = [&] {
      if (!ranges.empty()) choices.push_back("[" + std::exchange(ranges, "") + "]");
      if (choices.empty()) return;
      all = absl::StrCat(all.empty() ? "" : "(?=" + all + ")", "(?>",
                         absl::StrJoin(std::exchange(choices, {}), "|"), ")");
    };
    for (bool first = true; first || !take("]"); first = false) {
      if (rest_.empty()) return fail("unclosed character class");
      if (std::string text; predefined_class(text)) {
        choices.push_back(text);
      } else if (take("[")) {
        choices.push_back(character_class(depth + 1));
      } else if (take("&&")) {
        end_operand();
      } else if (!comments_ || !take(" ")) {
        ranges += class_range();
      }
    }
    end_operand();
    if (all.empty()) return fail("bad class syntax");
    return negated ? "(?:(?!" + all + ")(?s:.))" : "(?:" + all + ")";
  }

  re2::StringPiece rest_;
  std::string error_;
  bool comments_ = false;
  bool unicode_classes_ = false;
};

struct PatternMatch {
  int result;  // negative: PCRE2's error
  size_t start = 0, end = 0;
};

PatternMatch find_match(const pcre2_code* code, std::string_view text, size_t from,
                        uint32_t flags) {
  const std::unique_ptr<pcre2_match_data, decltype(&pcre2_match_data_free)> data(
      pcre2_match_data_create(1, nullptr), pcre2_match_data_free);
  const std::unique_ptr<pcre2_match_context, decltype(&pcre2_match_context_free)> limits(
      pcre2_match_context_create(nullptr), pcre2_match_context_free);
  pcre2_set_match_limit(limits.get(), kMaxPatternSteps);
  const int result = pcre2_match(code, reinterpret_cast<PCRE2_SPTR>(text.data()), text.size(), from,
                                 flags, data.get(), limits.get());
  if (result < 0) return {result};
  const size_t* range = pcre2_get_ovector_pointer(data.get());
  return {result, range[0], range[1]};
}

}  // namespace

Result<JavaPattern> JavaPattern::compile(std::string_view pattern) {
  const auto invalid = [&](absl::string_view reason) {
    return input_error(absl::StrCat(std::string(pattern), " is an invalid regex: ", reason));
  };
  if (pattern.size() > kMaxPatternBytes) return invalid("it is too long");
  const std::string unquoted = expand_pattern_quotes(pattern);
  const auto text = PatternTranslator(unquoted).translate();
  if (!text) return invalid(message_of(text.error()));
  int error = 0;
  size_t offset = 0;
  JavaPattern out;
  out.code_.reset(pcre2_compile(reinterpret_cast<PCRE2_SPTR>(text->data()), text->size(), PCRE2_UTF,
                                &error, &offset, nullptr),
                  pcre2_code_free);
  if (out.code_ != nullptr) return out;
  PCRE2_UCHAR reason[256];
  pcre2_get_error_message(error, reason, sizeof reason);
  return invalid(reinterpret_cast<const char*>(reason));
}

bool JavaPattern::matches(std::string_view text) const {
  const int result = find_match(code_.get(), text, 0, PCRE2_ANCHORED | PCRE2_ENDANCHORED).result;
  if (result == PCRE2_ERROR_MATCHLIMIT || result == PCRE2_ERROR_DEPTHLIMIT) {
    std::cerr << "Warning: skipped " << escape_text(text) << ": the pattern backtracks too much\n";
  }
  return result >= 0;
}

Result<std::vector<std::string>> JavaPattern::split(std::string_view text) const {
  std::vector<std::string> pieces;
  for (size_t at = 0;;) {
    // The first search checks the encoding of the whole text.
    const PatternMatch match =
        find_match(code_.get(), text, at, PCRE2_NOTEMPTY | (at > 0 ? PCRE2_NO_UTF_CHECK : 0));
    if (match.result == PCRE2_ERROR_NOMATCH) {
      pieces.emplace_back(text.substr(at));
      return pieces;
    }
    if (match.result < 0)
      return input_error("the text is not UTF-8, or the pattern backtracks too much");
    pieces.emplace_back(text.substr(at, match.start - at));
    at = match.end;
  }
}

}  // namespace barnabas::cli::kafka_tools
