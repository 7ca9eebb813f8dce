#include "schema/exact_values.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <charconv>

namespace barnabas::schema {
namespace {

// No double has more significant digits.
constexpr size_t kMaxFloatDigits = 770;
constexpr size_t kNanosecondDigits = 9;

size_t skip_digits(std::string_view& text) {
  const size_t count = std::ranges::find_if_not(text, absl::ascii_isdigit) - text.begin();
  text.remove_prefix(count);
  return count;
}

bool skip_one_of(std::string_view& text, std::string_view characters) {
  if (text.empty() || characters.find(text[0]) == std::string_view::npos) return false;
  text.remove_prefix(1);
  return true;
}

template <class Float>
constexpr const char* kFloatName = std::is_same_v<Float, float> ? "float" : "double";

// `format` is the last arguments of std::to_chars().
template <class Float, class... Format>
std::string print_float(Float value, Format... format) {
  char text[kMaxFloatDigits + 16];
  return std::string(text, std::to_chars(text, std::end(text), value, format...).ptr);
}

template <class Float>
Decimal rounded_to_digits(Float value, size_t digits) {
  const int precision = static_cast<int>(std::clamp<size_t>(digits, 1, kMaxFloatDigits)) - 1;
  return Decimal(print_float(value, std::chars_format::scientific, precision));
}

template <class Float>
bool agrees_in_digits(const Decimal& written, Float value) {
  // Java 17 cuts some numbers off instead of rounding them.
  return written.compare(Decimal(print_float(value, std::chars_format::scientific))) == 0 ||
         written.compare(rounded_to_digits(value, written.digits().size())) == 0 ||
         rounded_to_digits(value, kMaxFloatDigits).digits().starts_with(written.digits());
}

}  // namespace

bool is_number_text(std::string_view text) {
  skip_one_of(text, "+-");
  size_t digits = skip_digits(text);
  if (skip_one_of(text, ".")) digits += skip_digits(text);
  if (skip_one_of(text, "eE")) {
    skip_one_of(text, "+-");
    if (skip_digits(text) == 0) return false;
  }
  return digits > 0 && text.empty();
}

template <class Float>
absl::StatusOr<Float> nearest_float(std::string_view number) {
  skip_one_of(number, "+");
  Float value = 0;
  const std::errc error = std::from_chars(number.data(), number.data() + number.size(), value).ec;
  if (error == std::errc()) return value;
  return absl::InvalidArgumentError(absl::StrCat("is out of range for a ", kFloatName<Float>));
}
template absl::StatusOr<float> nearest_float(std::string_view);
template absl::StatusOr<double> nearest_float(std::string_view);

template <class Float>
absl::StatusOr<Float> checked_float(std::string_view number) {
  absl::StatusOr<Float> value = nearest_float<Float>(number);
  if (!value.ok()) return value;
  const Decimal written(number);
  const bool is_integer = written.is_whole() && number.find_first_of("eE") == number.npos;
  if (!is_integer || agrees_in_digits(written, *value)) return value;
  return absl::InvalidArgumentError(absl::StrCat("has more digits than a ", kFloatName<Float>,
                                                 " keeps; the nearest is ", print_float(*value)));
}
template absl::StatusOr<float> checked_float(std::string_view);
template absl::StatusOr<double> checked_float(std::string_view);

template <class Float>
bool is_representable(std::string_view number) {
  const absl::StatusOr<Float> value = nearest_float<Float>(number);
  return value.ok() && Decimal(number).compare(rounded_to_digits(*value, kMaxFloatDigits)) == 0;
}
template bool is_representable<float>(std::string_view);
template bool is_representable<double>(std::string_view);

bool survives_as_double(std::string_view number) {
  const Decimal written(number);
  const absl::StatusOr<double> value = nearest_float<double>(number);
  return is_representable<double>(number) ||
         (value.ok() && !written.is_whole() && written.compare(Decimal(print_float(*value))) == 0);
}

std::optional<absl::Time> exact_time(const std::string& format, const std::string& text) {
  absl::Time time;
  // Abseil stops at a zero byte, and takes second 60 for the start of the next minute.
  if (text.find('\0') != std::string::npos || text.find(":60") != std::string::npos ||
      !absl::ParseTime(format, text, absl::UTCTimeZone(), &time, nullptr)) {
    return std::nullopt;
  }
  if (const size_t point = text.find('.'); point != std::string::npos) {
    const std::string_view fraction = std::string_view(text).substr(point + 1);
    const std::string_view digits = fraction.substr(0, fraction.find_first_not_of("0123456789"));
    if (digits.find_first_not_of('0', kNanosecondDigits) != digits.npos) return std::nullopt;
  }
  return time;
}

}  // namespace barnabas::schema
