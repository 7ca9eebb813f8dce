#include "schema/regex/translate.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <set>
#include <utility>

namespace barnabas::schema::regex {
namespace {

// RE2's limit on memory applies only after it has expanded repeats and Unicode properties.
constexpr size_t kMaxLinearCopies = 1000;  // RE2's own limit
constexpr size_t kMaxLinearRepetitions = 8000;
constexpr int kMaxLinearProperties = 16;

constexpr size_t kMaxTranslatedBytes = 256 << 10;
constexpr size_t kMaxGroups = 256;
// A compiled pattern has at most 64 KiB, and PCRE2 compiles a copy of a group for each count.
constexpr size_t kMaxCopiedBytes = 512;
constexpr uint32_t kMaxCopiedCalls = 1024;
constexpr uint32_t kMaxGroupCount = 256;
constexpr uint32_t kMaxEmptyRounds = 4096;  // that a search may make before it goes on
constexpr uint32_t kMaxCharacterCount = 32768;
// The characters, and the alternatives, between two callouts.
constexpr size_t kMaxUnmetered = 16;
constexpr size_t kMaxFixedLookbehind = 64;
constexpr char kCallout[] = "(?C)";

std::string count_text(uint32_t min, uint32_t max, bool is_lazy = false) {
  return absl::StrCat("{", min, ",", max == kUnbounded ? "" : absl::StrCat(max),
                      is_lazy ? "}?" : "}");
}

std::string with_case(const Term& term, const std::string& text) {
  return term.ignores_case ? "(?i)" + text + "(?-i)" : text;
}

std::string linear_text(const Term& term) {
  if (term.kind == Term::kAnchor && term.text.starts_with("(?")) {
    return term.text.starts_with("(?<") ? "(?m:^)" : "(?m:$)";
  }
  const std::string text = absl::StrReplaceAll(term.text, {{"{Script=", "{"}, {"{sc=", "{"}});
  return with_case(term, term.ignores_case ? absl::StrReplaceAll(text, {{"{L&}", "{Lu}"}}) : text);
}

// The repeats around `term` make `copies` of it.
void append_linear(const Term& term, size_t copies, LinearForm& form) {
  form.copies = std::max(form.copies, copies);
  if (term.kind == Term::kCharacter || term.kind == Term::kAnchor) {
    form.text += linear_text(term);
    form.width += 4 * copies;
    form.folded += term.folded;
    return;
  }
  const size_t count = term.max == kUnbounded ? term.min : term.max;
  if (count > 1) {
    form.repetitions += count;
    copies = std::min(copies * count, kMaxLinearCopies + 1);
  }
  form.text += "(?:";
  for (const Term& part : term.parts) {
    if (term.kind == Term::kChoice && &part != &term.parts[0]) form.text += '|';
    append_linear(part, copies, form);
  }
  form.text += ')';
  if (term.kind == Term::kRepeat) form.text += count_text(term.min, term.max);
}

// The fewest and the most characters that a term matches. Both saturate at kUnbounded.
std::pair<uint64_t, uint64_t> lengths_of(const Term& term) {
  if (term.kind == Term::kCharacter) return {1, 1};
  if (term.kind == Term::kBackreference) return {0, kUnbounded};
  if (term.kind == Term::kLookahead || term.kind == Term::kLookbehind) return {0, 0};
  const bool is_choice = term.kind == Term::kChoice;
  uint64_t min = is_choice ? kUnbounded : 0, max = 0;
  for (const Term& part : term.parts) {
    const auto [least, most] = lengths_of(part);
    min = is_choice ? std::min(min, least) : min + least;
    max = is_choice ? std::max(max, most) : max + most;
  }
  if (term.kind == Term::kRepeat) {
    min *= term.min;
    max *= term.max;
  }
  return {std::min<uint64_t>(min, kUnbounded), std::min<uint64_t>(max, kUnbounded)};
}

bool is_lookahead(const Term& term) { return term.kind == Term::kLookahead; }

template <class Predicate>
bool has_term(const Term& term, const Predicate& is_wanted) {
  return is_wanted(term) || std::ranges::any_of(term.parts, [&](const Term& part) {
           return has_term(part, is_wanted);
         });
}

class BacktrackingWriter {
 public:
  explicit BacktrackingWriter(const Syntax& syntax) : syntax_(syntax) {}

  absl::StatusOr<BacktrackingForm> run() && {
    form_.groups = syntax_.referenced_groups.size();
    check_captures(syntax_.root, false, false);
    form_.text = kCallout + write(searched_root()) + kCallout;
    if (!definitions_.empty()) absl::StrAppend(&form_.text, "(?(DEFINE)", definitions_, ")");
    check_size(form_.text.size());
    if (!status_.ok()) return status_;
    return std::move(form_);
  }

 private:
  // A search may start anywhere, so the optional rounds of a leading repeat only cost time.
  Term searched_root() const {
    Term root = syntax_.root;
    Term& first = root.kind == Term::kSequence && !root.parts.empty() ? root.parts[0] : root;
    if (first.kind == Term::kRepeat && !captures(first)) first.max = first.min;
    return root;
  }

  bool is_referenced(const Term& term) const {
    return term.kind == Term::kCapture && syntax_.referenced_groups.contains(term.group);
  }
  bool captures(const Term& term) const {
    return has_term(term, [this](const Term& part) { return is_referenced(part); });
  }

  // ECMA-262 forgets a capture when a loop around it starts over, and PCRE2 does not. That shows
  // if a round can skip the group, or reaches the reference first.
  void check_captures(const Term& term, bool is_in_loop, bool may_be_skipped) {
    if (term.kind == Term::kBackreference && !closed_.contains(term.group)) {
      refuse("a backreference comes before the end of its group");
    }
    if (is_referenced(term) && may_be_skipped) {
      refuse("a backreference names a group that a round of its loop can skip");
    }
    const bool is_repeat = term.kind == Term::kRepeat;
    may_be_skipped |= is_in_loop && (term.kind == Term::kChoice || (is_repeat && term.min == 0));
    // ECMA-262 also undoes an optional round that has matched nothing.
    may_be_skipped |= is_repeat && term.min != term.max && lengths_of(term.parts[0]).first == 0 &&
                      (term.max > 1 || has_term(term, is_lookahead));
    is_in_loop |= is_repeat && term.max > 1;
    for (const Term& part : term.parts) check_captures(part, is_in_loop, may_be_skipped);
    if (term.kind == Term::kCapture) closed_.insert(term.group);
  }

  std::string write(const Term& term) {
    if (!status_.ok()) return "";
    switch (term.kind) {
      case Term::kCharacter:
      case Term::kAnchor:
        form_.folded += term.folded;
        return with_case(term, term.text) + (++unmetered_ % kMaxUnmetered == 0 ? kCallout : "");
      case Term::kSequence:
        break;
      case Term::kChoice:
        return choice(term, [this](const Term& part) { return write(part); });
      case Term::kRepeat:
        return repeat(term);
      case Term::kCapture:
        if (!is_referenced(term)) break;
        return absl::StrCat("(?<g", term.group, ">", write(term.parts[0]), ")");
      case Term::kBackreference:
        return absl::StrCat("(?C", kBackreferenceCallout, ")",
                            with_case(term, absl::StrCat("\\k<g", term.group, ">")));
      case Term::kLookahead:
        return lookahead(term) + kCallout;
      case Term::kLookbehind:
        return lookbehind(term) + kCallout;
    }
    std::string out;
    for (const Term& part : term.parts) out += write(part);
    check_size(out.size());
    return out;
  }

  template <class WritePart>
  std::string choice(const Term& term, WritePart write_part) {
    std::string out = "(?:";
    for (size_t i = 0; i < term.parts.size() && check_size(out.size()); ++i) {
      absl::StrAppend(&out, i == 0 ? "" : "|", (i + 1) % kMaxUnmetered == 0 ? kCallout : "",
                      write_part(term.parts[i]));
    }
    return absl::StrCat(out, ")", kCallout);
  }

  // ---- Repeats ----

  std::string repeat(const Term& term) {
    const Term* body = &term.parts[0];
    while ((body->kind == Term::kSequence || body->kind == Term::kCapture) &&
           body->parts.size() == 1 && !is_referenced(*body)) {
      body = &body->parts[0];
    }
    const bool is_character = body->kind == Term::kCharacter;
    const Unit unit = is_character ? Unit{body->text, body}
                                   : Unit{absl::StrCat("(?:", kCallout, write(*body), ")")};
    const uint64_t copies = term.max == kUnbounded ? term.min : term.max;
    // A subroutine forgets its captures when it returns.
    if (is_character
            ? copies <= kMaxCharacterCount
            : copies <= 1 || copies * unit.text.size() <= kMaxCopiedBytes || captures(*body)) {
      return kCallout + counted(unit, term.min, term.max, term.is_lazy);
    }
    const Unit called = is_character ? unit : define(unit.text);
    if (copies <= kMaxCopiedCalls)
      return kCallout + counted(called, term.min, term.max, term.is_lazy);
    // Only the captures of a lookahead show in which order the counts are tried.
    if (is_in_capturing_lookahead_) refuse("a lookahead has both a long repeat and a capture");
    const std::string required = kCallout + exactly(called, term.min);
    if (term.max == kUnbounded) return required + counted(called, 0, kUnbounded);
    const uint32_t optional = term.max - term.min;
    const std::string any_count = up_to(called, optional);
    if (is_character || optional <= kMaxGroupCount ||
        (lengths_of(*body).first == 0 && optional > kMaxEmptyRounds)) {
      return required + any_count;
    }
    return absl::StrCat(required, "(?:", greedily(called, optional), "|", kCallout, any_count, ")");
  }

  // Text that a count may follow.
  struct Unit {
    std::string text;
    const Term* character = nullptr;  // then a count neither copies it nor takes memory

    uint32_t max_count() const { return character ? kMaxCharacterCount : kMaxGroupCount; }
  };

  std::string counted(const Unit& unit, uint32_t min, uint32_t max, bool is_lazy = false) {
    const std::string text = unit.text + count_text(min, max, is_lazy);
    if (unit.character == nullptr) return text + kCallout;
    // A scan that ends before its minimum reaches no callout, so a lookahead measures it first.
    const std::string measured =
        min <= kMaxUnmetered
            ? ""
            : absl::StrCat("(?=", unit.text, count_text(0, min), "+", kCallout, ")");
    form_.folded += unit.character->folded * (measured.empty() ? 1 : 2);
    return with_case(*unit.character, measured + text) + kCallout;
  }

  // Larger counts are written as digits: 3000 rounds are 11 blocks of 256, and 184 more.
  Unit block_of(const Unit& unit) {
    return define(kCallout + counted(unit, unit.max_count(), unit.max_count()));
  }

  std::string exactly(const Unit& unit, uint32_t count) {
    const uint32_t base = unit.max_count();
    if (count == 0) return "";
    if (count <= base) return counted(unit, count, count);
    return exactly(block_of(unit), count / base) + exactly(unit, count % base);
  }

  // Blocks are tried last: finding out that one is incomplete can take exponential time.
  std::string up_to(const Unit& unit, uint32_t count, bool is_block = false) {
    const uint32_t base = unit.max_count();
    if (count == 0) return "";
    if (count <= base) return counted(unit, 0, count, is_block);
    const Unit block = block_of(unit);
    const std::string fewer =
        up_to(block, count / base - 1, true) + up_to(unit, base - 1, is_block);
    const std::string more = exactly(block, count / base) + up_to(unit, count % base, is_block);
    return absl::StrCat("(?:", fewer, "|", kCallout, more, ")");
  }

  // The ways to match that a plain greedy loop tries first. up_to() reaches them only after all
  // ways with fewer blocks, of which (\S+\s*) has exponentially many. Here a round inside a block
  // never backtracks, so an incomplete block fails in linear time.
  std::string greedily(const Unit& unit, uint32_t count) {
    const Unit block = block_of(define(absl::StrCat("(?!\\z)(?>", unit.text, ")")));
    const uint32_t blocks = std::min(count / kMaxGroupCount - 1, kMaxGroupCount);
    return (blocks == 0 ? "" : counted(block, 0, blocks)) +
           counted(unit, 0, kMaxGroupCount + count % kMaxGroupCount);
  }

  Unit define(const std::string& text) { return define(++form_.groups, text); }
  Unit define(size_t number, const std::string& text) {
    if (check_size(text.size())) absl::StrAppend(&definitions_, "(?<d", number, ">", text, ")");
    return {call(number)};
  }
  static std::string call(size_t number) { return absl::StrCat("(?&d", number, ")"); }

  // ---- Lookarounds ----

  std::string lookahead(const Term& term) {
    const bool outer =
        std::exchange(is_in_capturing_lookahead_, !term.is_negated && captures(term));
    const std::string body = write(term.parts[0]);
    is_in_capturing_lookahead_ = outer;
    return absl::StrCat(term.is_negated ? "(?!" : "(?=", body, ")");
  }

  std::string lookbehind(const Term& term) {
    const Term& body = term.parts[0];
    // ECMA-262 matches from right to left here, which only captures can show.
    if (captures(body) ||
        has_term(body, [](const Term& part) { return part.kind == Term::kBackreference; })) {
      refuse("a lookbehind has a backreference, or the group of one");
    }
    const auto varies = [](const Term& part) {
      const auto [least, most] = lengths_of(part);
      return least != most || (part.kind == Term::kRepeat && part.min != part.max);
    };
    if (lengths_of(body).second <= kMaxFixedLookbehind && !has_term(body, varies)) {
      return absl::StrCat(term.is_negated ? "(?<!" : "(?<=", write(body), ")");
    }
    form_.steps_back = true;
    return absl::StrCat(term.is_negated ? "(?!" : "(?=", backwards(body, ""), ")");
  }

  // PCRE2 looks behind only by a fixed length. This text matches no character. It asserts that
  // `term` ends here, and that the assertion `before` holds where it starts.
  std::string backwards(const Term& term, std::string before) {
    if (!check_size(before.size())) return "";
    switch (term.kind) {
      case Term::kCharacter:
        if (before.empty()) return absl::StrCat("(?<=", write(term), ")");
        return absl::StrCat("(?<=(?=", kCallout, write(term), ")(?=", shared(before), ")(?s:.))");
      case Term::kSequence:
      case Term::kCapture:
        for (const Term& part : term.parts) before = backwards(part, std::move(before));
        return before;
      case Term::kChoice:
        before = shared(before);
        return choice(term, [&](const Term& part) { return backwards(part, before); });
      case Term::kRepeat:
        return repeat_backwards(term, std::move(before));
      default:
        return write(term) + before;
    }
  }

  std::string repeat_backwards(const Term& term, std::string before) {
    const Term& body = term.parts[0];
    if (lengths_of(body).first == 0 && term.max > 1) refuse("a lookbehind repeats empty text");
    // With nothing before it, the fewest rounds decide.
    if (!before.empty() && term.max == kUnbounded) {
      const size_t loop = ++form_.groups;
      const std::string round = backwards(body, call(loop));
      before = define(loop, absl::StrCat(kCallout, "(?:", before, "|", round, ")")).text;
    } else if (!before.empty()) {
      const std::string stop = before = shared(before);
      for (uint32_t count = term.min; count < term.max && status_.ok(); ++count) {
        before = absl::StrCat("(?:", stop, "|", backwards(body, before), ")", kCallout);
      }
    }
    for (uint32_t count = 0; count < term.min && status_.ok(); ++count) {
      before = backwards(body, std::move(before));
    }
    return before;
  }

  // Text that is short, and nests no groups.
  std::string shared(const std::string& text) {
    const bool is_call = text.starts_with("(?&") && text.find(')') + 1 == text.size();
    return text.empty() || is_call ? text : define(text).text;
  }

  bool check_size(size_t bytes) {
    if (bytes + definitions_.size() > kMaxTranslatedBytes || form_.groups > kMaxGroups) {
      refuse("it is too large");
    }
    return status_.ok();
  }
  void refuse(const char* cause) { status_.Update(absl::UnimplementedError(cause)); }

  const Syntax& syntax_;
  BacktrackingForm form_;
  std::string definitions_;
  std::set<uint32_t> closed_;
  size_t unmetered_ = 0;
  bool is_in_capturing_lookahead_ = false;
  absl::Status status_;
};

}  // namespace

std::optional<LinearForm> linear_form(const Syntax& syntax) {
  if (!syntax.is_regular) return std::nullopt;
  LinearForm form{.text = "", .width = syntax.largest_set};
  append_linear(syntax.root, 1, form);
  // A literal backslash is spelled as a number.
  int properties = 0;
  for (size_t i = 1; i < form.text.size(); ++i) {
    if (form.text[i - 1] == '\\' && (form.text[i] == 'p' || form.text[i] == 'P')) ++properties;
  }
  if (form.copies > kMaxLinearCopies || form.repetitions > kMaxLinearRepetitions ||
      properties > kMaxLinearProperties) {
    return std::nullopt;
  }
  return form;
}

absl::StatusOr<BacktrackingForm> backtracking_form(const Syntax& syntax) {
  return BacktrackingWriter(syntax).run();
}

}  // namespace barnabas::schema::regex
