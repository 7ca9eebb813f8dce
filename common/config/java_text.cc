#include "common/config/java_text.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <string>

namespace barnabas {

absl::StatusOr<std::chrono::milliseconds> parse_iso_duration(std::string_view text) {
  constexpr double kMaxSeconds = 1e12;  // exact in milliseconds; longer durations are cut to it
  constexpr double kHuge = 1e30;        // keeps each part finite
  static const RE2 pattern(R"((?i)[-+]?P(?:([-+]?\d+)D)?(?:T(?:([-+]?\d+)H)?(?:([-+]?\d+)M)?)"
                           R"((?:([-+]?(?:\d+(?:[.,]\d*)?|\.\d+))S)?)?)");
  std::string days, hours, minutes, seconds;
  const bool matched = RE2::FullMatch(re2::StringPiece(text.data(), text.size()), pattern, &days,
                                      &hours, &minutes, &seconds);
  if (!matched || std::string_view("PpTt").find(text.back()) != std::string_view::npos) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", std::string(text), "' is not a duration of the form PnDTnHnMnS"));
  }
  const auto number = [&](const std::string& digits) {
    double out = 0;
    return absl::SimpleAtod(digits, &out) ? std::clamp(out, -kHuge, kHuge) : 0;
  };
  std::ranges::replace(seconds, ',', '.');
  const double total =
      ((number(days) * 24 + number(hours)) * 60 + number(minutes)) * 60 + number(seconds);
  return std::chrono::milliseconds(std::llround(std::clamp(total, -kMaxSeconds, kMaxSeconds) *
                                                (text.front() == '-' ? -1000 : 1000)));
}

}  // namespace barnabas
