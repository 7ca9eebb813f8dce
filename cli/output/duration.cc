#include "cli/output/duration.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

namespace barnabas::cli {

std::string text_of(std::chrono::milliseconds duration) {
  const auto ms = duration.count();
  if (ms < 1000) return absl::StrCat(ms, " ms");
  if (ms < 120'000) return absl::StrFormat("%.1f s", static_cast<double>(ms) / 1000);
  if (ms < 7'200'000) return absl::StrCat(ms / 60'000, " min");
  return absl::StrCat(ms / 3'600'000, " h");
}

std::string size_text(uint64_t bytes) {
  static constexpr const char* kUnits[] = {"KiB", "MiB", "GiB", "TiB", "PiB"};
  if (bytes < 1024) return absl::StrCat(bytes, " B");
  double value = static_cast<double>(bytes) / 1024;
  size_t unit = 0;
  while (value >= 1024 && unit < 4) value /= 1024, ++unit;
  return absl::StrFormat("%.1f %s", value, kUnits[unit]);
}

std::string number_text(int64_t number) { return number == -1 ? "-" : std::to_string(number); }

std::string age_text(int64_t ms) { return ms == -1 ? "-" : text_of(std::chrono::milliseconds(ms)); }

}  // namespace barnabas::cli
