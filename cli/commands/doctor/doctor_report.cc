#include "cli/commands/doctor/doctor_report.h"

#include "cli/output/json_text.h"
#include "common/escape.h"

namespace barnabas::cli {

void DoctorReport::ok(const std::string& step, const std::string& text) {
  steps_.push_back(Json{{"step", step}, {"ok", true}, {"text", text}});
  if (!output_.data() && !output_.quiet) {
    output_.out << ' ' << output_.painted("ok", kGreen) << "   " << escape_text(text) << std::endl;
  }
}

void DoctorReport::fail(const std::string& step, const std::string& what, const Advice& advice) {
  ++failures_;
  steps_.push_back(Json{{"step", step},
                        {"ok", false},
                        {"text", what + advice.met},
                        {"cause", advice.cause},
                        {"fix", advice.fix}});
  if (output_.data()) return;
  output_.out << ' ' << output_.painted("FAIL", kRed) << ' ' << escape_text(what + advice.met)
              << '\n'
              << "      cause: " << escape_text(advice.cause) << '\n'
              << "      fix:   " << escape_text(advice.fix) << std::endl;
}

void DoctorReport::warn(const std::string& step, const Advice& advice) {
  ++warnings_;
  steps_.push_back(Json{{"step", step},
                        {"ok", true},
                        {"warning", true},
                        {"text", advice.met},
                        {"cause", advice.cause},
                        {"fix", advice.fix}});
  if (output_.data()) return;
  output_.out << ' ' << output_.painted("WARN", kYellow) << ' ' << escape_text(advice.met) << '\n'
              << "      cause: " << escape_text(advice.cause) << '\n'
              << "      fix:   " << escape_text(advice.fix) << std::endl;
}

void DoctorReport::finish(int exit, const std::string& verdict) const {
  if (output_.data()) {
    output_.print_data(
        Json{{"ok", failures_ == 0}, {"verdict", verdict}, {"exit", exit}, {"steps", steps_}},
        "steps");
    return;
  }
  if (!output_.quiet) output_.out << verdict << '\n';
}

}  // namespace barnabas::cli
