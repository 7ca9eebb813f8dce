#include "schema/regex/pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8

#include <absl/strings/str_cat.h>
#include <pcre2.h>
#include <re2/re2.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "common/status.h"
#include "schema/regex/syntax.h"
#include "schema/regex/translate.h"

namespace barnabas::schema::regex {
namespace {

// RE2's program and the states that it caches. A pattern gets the first size that is enough.
constexpr size_t kLinearProgramBytes[] = {64 << 10, 1 << 20};
// Under (?i), PCRE2 looks up each code point of a range, and RE2 each run in its table of cases.
constexpr size_t kFoldedPerByte = 8, kLinearFoldedPerByte = 32;
constexpr size_t kMaxCompiledBytes = 64 << 10;  // PCRE2's own limit
// A call of a subroutine takes time for each one that is open.
constexpr uint32_t kMaxStepBackDepth = 4000;

// PCRE2's work is counted in ticks. One is about the time to match one character.
constexpr size_t kTicksPerStep = 16;
constexpr size_t kMinTrialSteps = 32;  // enough for a short search
constexpr size_t kTicksPerCallout = 8;
constexpr size_t kComparedBytesPerTick = 4;

absl::Status too_many_patterns() {
  return absl::ResourceExhaustedError("the schema has too many or too large patterns");
}

template <auto kFree>
struct FreeWith {
  void operator()(auto* pointer) const { kFree(pointer); }
};

struct Meter {
  StepBudget& budget;
  size_t ticks_per_callout, ticks_per_byte;
  size_t position = 0;
  size_t ticks = 0;  // that are not yet taken

  static int count(pcre2_callout_block* block, void* self) {
    Meter& meter = *static_cast<Meter*>(self);
    const size_t before = std::exchange(meter.position, block->current_position);
    meter.ticks += meter.ticks_per_callout +
                   meter.ticks_per_byte * (meter.position - std::min(before, meter.position));
    if (block->callout_number == kBackreferenceCallout) {
      for (size_t group = 1; group < block->capture_top; ++group) {
        const size_t* range = block->offset_vector + 2 * group;
        if (range[0] != PCRE2_UNSET) meter.ticks += (range[1] - range[0]) / kComparedBytesPerTick;
      }
    }
    const bool goes_on = meter.budget.take(meter.ticks / kTicksPerStep);
    meter.ticks %= kTicksPerStep;
    return goes_on ? 0 : PCRE2_ERROR_CALLOUT;
  }
};

class Backtracker {
 public:
  // Takes the program's size from `memory`, also for a failure, which has taken as long.
  static absl::StatusOr<Backtracker> compile(const Syntax& syntax, StepBudget& memory) {
    Backtracker program;
    const absl::StatusOr<BacktrackingForm> form = backtracking_form(syntax);
    if (form.ok() && !memory.take(form->folded / kFoldedPerByte)) return too_many_patterns();
    const absl::Status status = form.ok() ? program.build(syntax, *form) : form.status();
    if (!memory.take(status.ok() ? program.bytes_ : kMaxCompiledBytes)) return too_many_patterns();
    RETURN_IF_ERROR(status);
    return program;
  }

  std::optional<bool> search(const std::string& text, StepBudget& budget) const {
    // For the setup, and the check of the encoding.
    if (!budget.take(4 + text.size() / kTicksPerStep)) return std::nullopt;
    const std::unique_ptr<pcre2_match_data, FreeWith<pcre2_match_data_free>> data(
        pcre2_match_data_create(1, nullptr));
    const std::unique_ptr<pcre2_match_context, FreeWith<pcre2_match_context_free>> context(
        pcre2_match_context_create(nullptr));
    Meter meter{budget, ticks_per_callout_, ticks_per_byte_};
    pcre2_set_callout(context.get(), Meter::count, &meter);
    pcre2_set_match_limit(context.get(), UINT32_MAX);
    pcre2_set_heap_limit(context.get(), kMaxSearchBytes >> 10);
    if (steps_back_) pcre2_set_depth_limit(context.get(), kMaxStepBackDepth);
    const int result = pcre2_match(code_.get(), reinterpret_cast<PCRE2_SPTR>(text.data()),
                                   text.size(), 0, 0, data.get(), context.get());
    if (result >= 0 || result == PCRE2_ERROR_NOMATCH) return result >= 0;
    (void)budget.take(SIZE_MAX);
    return std::nullopt;
  }

 private:
  absl::Status build(const Syntax& syntax, const BacktrackingForm& form) {
    int error = 0;
    size_t offset = 0;
    // The analyses behind the last two options take time that the pattern's size does not bound.
    code_.reset(pcre2_compile(
        reinterpret_cast<PCRE2_SPTR>(form.text.data()), form.text.size(),
        PCRE2_UTF | PCRE2_MATCH_UNSET_BACKREF | PCRE2_NO_AUTO_POSSESS | PCRE2_NO_START_OPTIMIZE,
        &error, &offset, nullptr));
    if (code_ == nullptr) {
      PCRE2_UCHAR cause[256] = {};
      pcre2_get_error_message(error, cause, sizeof cause);
      return absl::UnimplementedError(
          absl::StrCat("PCRE2 reports: ", reinterpret_cast<const char*>(cause)));
    }
    pcre2_pattern_info(code_.get(), PCRE2_INFO_SIZE, &bytes_);
    bytes_ += form.text.size();
    steps_back_ = form.steps_back;
    ticks_per_byte_ = 1 + syntax.largest_set / 4;
    ticks_per_callout_ =
        kTicksPerCallout * (steps_back_ ? 4 : 1) + form.groups / 4 + syntax.largest_set / 4;
    return absl::OkStatus();
  }

  std::unique_ptr<pcre2_code, FreeWith<pcre2_code_free>> code_;
  size_t bytes_ = 0;
  size_t ticks_per_callout_ = 0, ticks_per_byte_ = 0;
  bool steps_back_ = false;
};

std::unique_ptr<RE2> compile_linear(const LinearForm& form, size_t bytes) {
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(static_cast<int64_t>(bytes));
  return std::make_unique<RE2>(form.text, options);
}

// Returns the bytes that RE2 may use, or 0 if it cannot run the pattern.
size_t reserve_linear(const LinearForm& form, StepBudget& memory) {
  // RE2 takes quadratic time to compile x{0,n}.
  const size_t surcharge =
      form.repetitions * form.repetitions / 8 + form.folded / kLinearFoldedPerByte;
  for (const size_t bytes : kLinearProgramBytes) {
    if (memory.left() < bytes + surcharge || !memory.take(bytes + surcharge)) break;
    const RE2::ErrorCode error = compile_linear(form, bytes)->error_code();
    if (error == RE2::NoError) return bytes;
    if (error != RE2::ErrorPatternTooLarge) break;
  }
  return 0;
}

}  // namespace

struct Pattern::Programs {
  std::optional<Backtracker> backtracker;
  std::unique_ptr<RE2> linear;
  size_t width = 0;  // of `linear`
  bool differs_in_re2 = false;
};

Pattern::Pattern(std::string_view source, PatternMemory& memory) : source_(source) {
  const absl::StatusOr<Syntax> syntax = parse_syntax(source);
  status_ = syntax.status();
  if (!status_.ok()) return;
  const absl::Status compiled = memory.backtracking.is_spent()
                                    ? too_many_patterns()
                                    : Backtracker::compile(*syntax, memory.backtracking).status();
  backtracks_ = compiled.ok();
  if (const std::optional<LinearForm> form = linear_form(*syntax)) {
    linear_bytes_ = reserve_linear(*form, memory.linear);
  }
  if (!runs_on_re2()) status_ = compiled;
}

Pattern::~Pattern() = default;

std::optional<bool> Pattern::search(const std::string& text, StepBudget& budget) const {
  if (!status_.ok()) return std::nullopt;
  std::call_once(once_, [this] {
    const Syntax syntax = parse_syntax(source_).value();
    StepBudget taken_before(SIZE_MAX);
    Programs programs;
    if (backtracks_) programs.backtracker = Backtracker::compile(syntax, taken_before).value();
    if (runs_on_re2()) {
      const LinearForm form = linear_form(syntax).value();
      programs.linear = compile_linear(form, linear_bytes_);
      programs.width = std::min({form.width, source_.size() * form.copies,
                                 static_cast<size_t>(programs.linear->ProgramSize())});
      programs.differs_in_re2 = syntax.differs_in_re2;
    }
    programs_ = std::make_unique<const Programs>(std::move(programs));
  });
  const auto& [backtracker, linear, width, differs_in_re2] = *programs_;
  // RE2 is charged for its worst case.
  const size_t steps = 1 + text.size() * (4 + std::min(width, text.size())) / 32;
  if (backtracker && (linear == nullptr || steps > budget.left())) {
    return backtracker->search(text, budget);
  }
  // PCRE2 goes first if RE2's answer may differ, or if it may leave many more of a record's steps
  // to other keywords. Both attempts together are charged once.
  const size_t allowed =
      std::min(steps + (differs_in_re2 ? kMinTrialSteps + text.size() : 0), budget.left());
  if (backtracker && (differs_in_re2 || steps > 1 + text.size() * kRecordStepsPerByte / 4)) {
    StepBudget trial(allowed);
    if (const std::optional<bool> found = backtracker->search(text, trial)) {
      return budget.take(allowed - trial.left()) ? found : std::nullopt;
    }
  }
  if (!budget.take(std::max(steps, allowed))) return std::nullopt;
  return RE2::PartialMatch(text, *linear);
}

}  // namespace barnabas::schema::regex
