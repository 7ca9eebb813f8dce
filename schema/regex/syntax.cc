#include "schema/regex/syntax.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <utility>

#include "common/utf8.h"
#include "schema/limits.h"
#include "schema/regex/character_set.h"

namespace barnabas::schema::regex {
namespace {

constexpr char kLineEnds[] = R"(\x{A}\x{D}\x{2028}\x{2029})";

struct Flags {
  bool ignores_case = false;
  bool is_multiline = false;
  bool dot_matches_all = false;
};

// After an error, the input is empty, so every loop ends.
class SyntaxParser {
 public:
  explicit SyntaxParser(std::string_view source) : rest_(source) {}

  absl::StatusOr<Syntax> run() && {
    syntax_.root = choice(0);
    if (!rest_.empty()) malformed("unexpected )");
    resolve_references(syntax_.root);
    if (!status_.ok()) return status_;
    return std::move(syntax_);
  }

 private:
  Term choice(int depth) {
    if (depth > kMaxGroupNesting) {
      unsupported(absl::StrCat("its groups are nested more than ", kMaxGroupNesting, " deep"));
    }
    Term all{Term::kChoice};
    do {
      Term& sequence = all.parts.emplace_back();
      while (!rest_.empty() && rest_[0] != '|' && rest_[0] != ')') {
        sequence.parts.push_back(repeated(atom(depth)));
      }
      if (sequence.parts.size() == 1) sequence = Term(std::move(sequence.parts[0]));
    } while (skip("|"));
    return all.parts.size() == 1 ? std::move(all.parts[0]) : std::move(all);
  }

  Term repeated(Term term) {
    Term repeat{Term::kRepeat};
    if (!quantifier(repeat)) return term;
    repeat.is_lazy = skip("?");
    if (Term next; quantifier(next)) unsupported("ECMA-262 has no possessive or nested quantifier");
    if (repeat.min > repeat.max) unsupported("a quantifier's numbers are out of order");
    // No text is that long.
    if (repeat.max > kMaxRecordJsonBytes) repeat.max = kUnbounded;
    repeat.parts.push_back(std::move(term));
    return repeat;
  }

  bool quantifier(Term& repeat) {
    const auto set = [&](uint32_t min, uint32_t max) {
      repeat.min = min;
      repeat.max = max;
      return true;
    };
    if (skip("*")) return set(0, kUnbounded);
    if (skip("+")) return set(1, kUnbounded);
    if (skip("?")) return set(0, 1);
    const std::string_view start = rest_;
    if (const std::optional<uint32_t> min = skip("{") ? number(10) : std::nullopt) {
      const uint32_t max = skip(",") ? number(10).value_or(kUnbounded) : *min;
      if (skip("}")) return set(*min, max);
    }
    rest_ = start;
    return false;
  }

  Term atom(int depth) {
    if (Term unused; quantifier(unused)) return malformed("nothing to repeat");
    if (skip("(")) return group(depth + 1);
    if (skip("[")) return character_class();
    if (skip("^")) return flags_.is_multiline ? line_anchor("(?<![^") : Term{Term::kAnchor, "\\A"};
    if (skip("$")) return flags_.is_multiline ? line_anchor("(?![^") : Term{Term::kAnchor, "\\z"};
    if (skip(".")) {
      return {Term::kCharacter, flags_.dot_matches_all ? CharacterSet().text(true)
                                                       : absl::StrCat("[^", kLineEnds, "]")};
    }
    for (const char* anchor : {"\\A", "\\z", "\\b", "\\B"}) {
      if (!skip(anchor)) continue;
      if (anchor[1] == 'B') syntax_.differs_in_re2 = true;
      return {Term::kAnchor, anchor};
    }
    if (skip("\\k<")) return backreference(0, std::string(take_until('>')));
    if (rest_.size() > 1 && rest_[0] == '\\' && rest_[1] >= '1' && rest_[1] <= '9') {
      skip("\\");
      return backreference(*number(10), "");
    }
    // These have every case already, and are slow to fold.
    const bool has_all_cases = rest_.starts_with("\\S") || rest_.starts_with("\\D");
    CharacterSet set;
    if (const std::optional<char32_t> one = character(set)) set.add(*one, *one);
    return term_of(set, false, flags_.ignores_case && !has_all_cases);
  }

  Term line_anchor(const char* opening) {
    syntax_.differs_in_re2 = true;
    return {Term::kAnchor, absl::StrCat(opening, kLineEnds, "])")};
  }

  Term backreference(uint32_t group, std::string name) {
    syntax_.is_regular = false;
    return {.kind = Term::kBackreference,
            .text = std::move(name),
            .group = group,
            .ignores_case = flags_.ignores_case};
  }

  // A reference may come before its group.
  void resolve_references(Term& term) {
    for (Term& part : term.parts) resolve_references(part);
    if (term.kind != Term::kBackreference) return;
    if (const auto named = names_.find(term.text); named != names_.end()) {
      term.group = named->second;
    }
    if (term.group == 0 || term.group > groups_) {
      unsupported("a backreference does not name exactly one group");
    }
    syntax_.referenced_groups.insert(term.group);
  }

  Term group(int depth) {
    const Flags outer = flags_;
    Term term;
    if (const bool is_ahead = rest_.starts_with("?=") || rest_.starts_with("?!");
        is_ahead || rest_.starts_with("?<=") || rest_.starts_with("?<!")) {
      rest_.remove_prefix(is_ahead ? 1 : 2);
      term = {.kind = is_ahead ? Term::kLookahead : Term::kLookbehind, .is_negated = take() == '!'};
      syntax_.is_regular = false;
    } else if (skip("?<") || skip("?P<")) {
      term = {.kind = Term::kCapture, .group = ++groups_};
      const auto [entry, is_new] = names_.emplace(take_until('>'), term.group);
      if (entry->first.empty()) unsupported("a group's name is empty");
      if (!is_new) entry->second = 0;
    } else if (!skip("?")) {
      term = {.kind = Term::kCapture, .group = ++groups_};
    } else {
      read_flags();
      if (skip(")")) return term;  // they last until the enclosing group ends
      if (!skip(":")) unsupported("ECMA-262 has no such group");
    }
    term.parts.push_back(choice(depth));
    if (!skip(")")) malformed("missing )");
    flags_ = outer;
    return term;
  }

  void read_flags() {
    for (bool value = true;;) {
      if (skip("i")) {
        flags_.ignores_case = value;
      } else if (skip("m")) {
        flags_.is_multiline = value;
      } else if (skip("s")) {
        flags_.dot_matches_all = value;
      } else if (value && skip("-")) {
        value = false;
      } else {
        return;
      }
    }
  }

  Term character_class() {
    const bool is_negated = skip("^");
    CharacterSet set;
    const auto member = [&] { return skip("\\b") ? U'\b' : character(set); };
    while (!skip("]")) {
      if (rest_.empty()) return malformed("missing ]");
      const std::optional<char32_t> first = member();
      std::optional<char32_t> last;
      if (rest_.size() > 1 && rest_[1] != ']' && skip("-")) {
        last = member();
        if (!first || !last) set.add('-', '-');  // as in [\w-.]
      }
      if (first && last && *first > *last) unsupported("a range of characters is out of order");
      if (first || last) set.add(first ? *first : *last, last ? *last : *first);
    }
    return term_of(set, is_negated, flags_.ignores_case);
  }

  Term term_of(const CharacterSet& set, bool is_negated, bool ignores_case) {
    syntax_.largest_set = std::max(syntax_.largest_set, set.size());
    return {.kind = Term::kCharacter,
            .text = set.text(is_negated),
            .ignores_case = ignores_case,
            .folded = ignores_case ? set.span() : 0};
  }

  // Returns one character, or else adds a class such as \d to `set`.
  std::optional<char32_t> character(CharacterSet& set) {
    constexpr std::u32string_view kLetters = U"afnrtv", kControls = U"\a\f\n\r\t\v";
    if (!skip("\\")) return take();
    if (rest_.empty()) malformed("trailing \\");
    const char32_t letter = take();
    if (letter >= 0x80 || !absl::ascii_isalnum(letter)) return letter;
    if (const size_t at = kLetters.find(letter); at != kLetters.npos) return kControls[at];
    if (std::u32string_view(U"dDsSwW").find(letter) != std::u32string_view::npos) {
      set.add_predefined(static_cast<char>(letter));
      return std::nullopt;
    }
    if (letter == 'p' || letter == 'P') {
      syntax_.differs_in_re2 = true;
      const std::string_view name = skip("{") ? take_until('}') : take_bytes(1);
      if (!set.add_property(name, letter == 'P', flags_.ignores_case))
        unsupported("a Unicode property is malformed");
      return std::nullopt;
    }
    const std::optional<char32_t> code = coded_character(letter);
    if (code && *code <= kLastCharacter) return code;
    unsupported(absl::StrCat("ECMA-262 has no such \\", std::string(1, static_cast<char>(letter))));
    return std::nullopt;
  }

  std::optional<char32_t> coded_character(char32_t letter) {
    if (letter == '0') return number(8, 2).value_or(0);
    if (letter == 'c' && !rest_.empty() && absl::ascii_isalpha(rest_[0])) return take() % 32;
    if (letter != 'x' && letter != 'u') return std::nullopt;
    if (skip("{")) {
      const std::optional<uint32_t> code = number(16);
      return skip("}") ? code : std::nullopt;
    }
    const std::optional<uint32_t> code = hex_digits(letter == 'x' ? 2 : 4);
    if (!code || *code >> 10 != 0x36) return code;
    const std::string_view after_high = rest_;
    const uint32_t low = skip("\\u") ? hex_digits(4).value_or(0) : 0;
    if (low >> 10 == 0x37) return 0x10000 + ((*code & 0x3FF) << 10) + (low & 0x3FF);
    rest_ = after_high;
    return code;
  }

  std::optional<uint32_t> hex_digits(size_t count) {
    const size_t before = rest_.size();
    const std::optional<uint32_t> value = number(16, count);
    return before - rest_.size() == count ? value : std::nullopt;
  }

  // Saturates.
  std::optional<uint32_t> number(int base, size_t max_digits = kMaxPatternBytes) {
    const std::string_view digits = rest_.substr(0, max_digits);
    uint32_t value = kUnbounded - 1;
    const char* end =
        std::from_chars(digits.data(), digits.data() + digits.size(), value, base).ptr;
    return take_bytes(end - digits.data()).empty() ? std::nullopt : std::optional(value);
  }

  bool skip(std::string_view prefix) {
    if (!rest_.starts_with(prefix)) return false;
    rest_.remove_prefix(prefix.size());
    return true;
  }
  std::string_view take_bytes(size_t count) {
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  char32_t take() {
    if (rest_.empty()) return 0;
    const CodePoint point = first_code_point(rest_);
    rest_.remove_prefix(point.size);
    return point.value;
  }
  std::string_view take_until(char end) {
    const std::string_view taken = take_bytes(rest_.find(end));
    if (take_bytes(1).empty()) unsupported(absl::StrCat("missing ", std::string(1, end)));
    return taken;
  }

  Term malformed(const char* cause) { return fail(absl::InvalidArgumentError(cause)); }
  void unsupported(const std::string& cause) { fail(absl::UnimplementedError(cause)); }
  Term fail(const absl::Status& status) {
    status_.Update(status);
    rest_ = "";
    return {};
  }

  std::string_view rest_;
  Syntax syntax_;
  Flags flags_;
  uint32_t groups_ = 0;
  std::map<std::string, uint32_t, std::less<>> names_;  // 0 for a name of several groups
  absl::Status status_;
};

}  // namespace

absl::StatusOr<Syntax> parse_syntax(std::string_view source) {
  if (source.size() <= kMaxPatternBytes) return SyntaxParser(source).run();
  return absl::UnimplementedError(absl::StrCat("it is longer than ", kMaxPatternBytes, " bytes"));
}

}  // namespace barnabas::schema::regex
