#include "schema/json/pattern.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_split.h>
#include <re2/re2.h>

#include <algorithm>
#include <charconv>

#include "common/status.h"
#include "schema/json/location.h"

namespace barnabas::schema::json {
namespace {

// RE2's own limit applies only after it has parsed a pattern and expanded its Unicode classes and
// counted repetitions.
constexpr size_t kMaxPatternBytes = 16 << 10;
constexpr int kMaxUnicodeClasses = 16;
constexpr size_t kMaxRepetitions = 8000;
constexpr size_t kProgramBytes[] = {64 << 10, 1 << 20};

// RE2's \s is ASCII only. Both start and end with a class, so a "-" beside them forms no range.
constexpr char kSpaces[] = R"(\s\v\x{A0}\x{1680}\x{2000}-\x{200A}\x{2028}\x{2029}\x{202F}\x{205F})"
                           R"(\x{3000}\x{FEFF}\s)";
constexpr char kNotSpaces[] =
    R"(\d\x00-\x08\x0E-\x1F!-\x{9F}\x{A1}-\x{167F}\x{1681}-\x{1FFF}\x{200B}-\x{2027})"
    R"(\x{202A}-\x{202E}\x{2030}-\x{205E}\x{2060}-\x{2FFF}\x{3001}-\x{FEFE}\x{FF00}-\x{10FFFF}\d)";

// Rewrites the constructs that RE2 spells or reads differently.
class Translator {
 public:
  explicit Translator(std::string_view source) : rest_(source) {}

  absl::StatusOr<std::string> run() {
    if (rest_.size() > kMaxPatternBytes) return absl::UnimplementedError("it is too long");
    while (!rest_.empty()) {
      if (rest_.size() > 1 && skip("\\")) {
        RETURN_IF_ERROR(escape());
      } else if (in_class_) {
        in_class_ = rest_[0] != ']';
        if (rest_[0] == '[') out_ += '\\';  // RE2 would read [:alpha:]
        out_ += next();
      } else if (skip("[]")) {
        out_ += R"([^\x00-\x{10FFFF}])";
      } else if (skip("[^]")) {
        out_ += "(?s:.)";
      } else if (skip(".")) {
        out_ += R"([^\n\r\x{2028}\x{2029}])";
      } else if (rest_.starts_with("(?<=") || rest_.starts_with("(?<!")) {
        return absl::UnimplementedError("RE2 has no lookbehind");
      } else if (skip("(?<")) {
        out_ += "(?P<";
      } else {
        if (rest_[0] == '{') RETURN_IF_ERROR(count_repetition());
        in_class_ = rest_[0] == '[';
        out_ += next();
      }
    }
    return std::move(out_);
  }

  // At least the number of copies that counted repetitions make of any one character.
  size_t copies() const { return copies_; }
  size_t repetitions() const { return repetitions_; }

 private:
  absl::Status count_repetition() {
    const std::string_view counts = rest_.substr(0, rest_.find_first_not_of("0123456789,", 1));
    size_t most = 1;
    for (const absl::string_view text : absl::StrSplit(std::string(counts.substr(1)), ',')) {
      if (uint32_t count = 0; absl::SimpleAtoi(text, &count)) most = std::max<size_t>(most, count);
    }
    copies_ = std::min(copies_ * most, kMaxRepetitions);
    repetitions_ += most;
    if (repetitions_ <= kMaxRepetitions) return absl::OkStatus();
    return absl::UnimplementedError("its repetition counts are too high");
  }

  char next() {
    const char c = rest_[0];
    rest_.remove_prefix(1);
    return c;
  }
  bool skip(std::string_view prefix) {
    if (!rest_.starts_with(prefix)) return false;
    rest_.remove_prefix(prefix.size());
    return true;
  }
  // The value of the four hexadecimal digits behind `prefix`, or 0x10000 if they are missing.
  uint32_t code_unit(std::string_view prefix) const {
    if (!rest_.starts_with(prefix) || rest_.size() < prefix.size() + 4) return 0x10000;
    uint32_t unit = 0;
    const char* start = rest_.data() + prefix.size();
    return std::from_chars(start, start + 4, unit, 16).ptr == start + 4 ? unit : 0x10000;
  }

  absl::Status escape() {
    if (uint32_t code = code_unit("u"); code < 0x10000) {
      rest_.remove_prefix(5);
      if (const uint32_t low = code_unit("\\u"); code >> 10 == 0x36 && low >> 10 == 0x37) {
        rest_.remove_prefix(6);
        code = 0x10000 + ((code & 0x3FF) << 10) + (low & 0x3FF);
      }
      absl::StrAppendFormat(&out_, "\\x{%X}", code);
      return absl::OkStatus();
    }
    const char c = next();
    if ((c >= '1' && c <= '9') || c == 'k') {
      return absl::UnimplementedError("RE2 has no backreferences");
    }
    if (c == 'Q' || c == 'C') return absl::UnimplementedError(R"(ECMA-262 has no \Q or \C)");
    if ((c == 'p' || c == 'P') && ++unicode_classes_ > kMaxUnicodeClasses) {
      return absl::UnimplementedError("it has too many Unicode classes");
    }
    if (c == 's' || c == 'S') {
      absl::StrAppend(&out_, in_class_ ? "" : "[", c == 's' ? kSpaces : kNotSpaces,
                      in_class_ ? "" : "]");
    } else if (c == 'u' && skip("{")) {
      out_ += "\\x{";
    } else if (c == 'b' && in_class_) {
      out_ += "\\x08";
    } else if (c == 'c' && !rest_.empty() && absl::ascii_isalpha(rest_[0])) {
      absl::StrAppendFormat(&out_, "\\x%02X", next() % 32);
    } else if ((c == 'p' || c == 'P') && (skip("{Script=") || skip("{sc="))) {
      out_ += {'\\', c, '{'};
    } else {
      out_ += {'\\', c};
    }
    return absl::OkStatus();
  }

  std::string_view rest_;
  std::string out_;
  bool in_class_ = false;
  int unicode_classes_ = 0;
  size_t repetitions_ = 0;
  size_t copies_ = 1;
};

absl::Status status_of(const RE2& program) {
  switch (program.error_code()) {
    case RE2::NoError:
      return absl::OkStatus();
    case RE2::ErrorMissingBracket:
    case RE2::ErrorMissingParen:
    case RE2::ErrorUnexpectedParen:
    case RE2::ErrorTrailingBackslash:
    case RE2::ErrorRepeatArgument:
      return absl::InvalidArgumentError(excerpt(program.error()));
    default:
      return absl::UnimplementedError("RE2 reports " + excerpt(program.error()));
  }
}

}  // namespace

Pattern::Pattern(std::string_view source, StepBudget& memory) {
  Translator translator(source);
  absl::StatusOr<std::string> translated = translator.run();
  status_ = translated.status();
  if (!status_.ok()) return;
  translated_ = *std::move(translated);
  // RE2 takes quadratic time to compile x{0,n}, so the same budget pays for that.
  const size_t surcharge = translator.repetitions() * translator.repetitions() / 8;
  for (const size_t bytes : kProgramBytes) {
    if (!memory.take(bytes + surcharge)) {
      status_ = absl::ResourceExhaustedError("the schema has too many or too large patterns");
      return;
    }
    max_bytes_ = bytes;
    const std::unique_ptr<RE2> program = build();
    status_ = status_of(*program);
    width_ = std::min<size_t>(program->ProgramSize(), source.size() * translator.copies());
    if (program->error_code() != RE2::ErrorPatternTooLarge) return;
  }
}

Pattern::~Pattern() = default;

std::unique_ptr<RE2> Pattern::build() const {
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(static_cast<int64_t>(max_bytes_));
  options.set_never_capture(true);
  return std::make_unique<RE2>(translated_, options);
}

std::optional<bool> Pattern::search(const std::string& text, StepBudget& budget) const {
  const size_t steps = 1 + text.size() * (4 + std::min(width_, text.size())) / 32;
  if (!status_.ok() || !budget.take(steps)) return std::nullopt;
  std::call_once(once_, [this] { program_ = build(); });
  return RE2::PartialMatch(text, *program_);
}

}  // namespace barnabas::schema::json
