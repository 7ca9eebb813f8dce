#include "cli/kafka_tools/console/deserializer.h"

#include <absl/strings/str_cat.h>

#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <type_traits>

namespace barnabas::cli::kafka_tools {
namespace {

constexpr std::string_view kPackage = "org.apache.kafka.common.serialization.";

template <class Number>
std::string java_text(Number value) {
  return absl::StrCat(value);
}

// As Double.toString: the fewest digits that mean this number, always one behind the point, and
// with an exponent where the number is small or large.
template <class Number>
  requires std::is_floating_point_v<Number>
std::string java_text(Number value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  const Number size = std::abs(value);
  const bool plain = size == 0 || (size >= Number(1e-3) && size < Number(1e7));
  std::array<char, 64> buffer;
  const auto end = std::to_chars(buffer.begin(), buffer.end(), value,
                                 plain ? std::chars_format::fixed : std::chars_format::scientific);
  const std::string text(buffer.data(), end.ptr);
  const size_t exponent = text.find('e');
  std::string out = text.substr(0, exponent);
  if (out.find('.') == std::string::npos) out += ".0";
  if (exponent == std::string::npos) return out;
  return absl::StrCat(out, "E", std::stoi(text.substr(exponent + 1)));
}

// Big-endian, and of exactly the type's size.
template <class Number, class Bits>
absl::StatusOr<std::string> number_text(std::string_view bytes) {
  static_assert(sizeof(Number) == sizeof(Bits));
  if (bytes.size() != sizeof(Bits)) {
    return absl::InvalidArgumentError(
        absl::StrCat("org.apache.kafka.common.errors.SerializationException: Size of data received "
                     "by Deserializer is not ",
                     sizeof(Bits)));
  }
  Bits bits = 0;
  for (const char byte : bytes) {
    bits = static_cast<Bits>(static_cast<Bits>(bits << 8) | static_cast<uint8_t>(byte));
  }
  return java_text(std::bit_cast<Number>(bits));
}

absl::StatusOr<std::string> as_it_is(std::string_view bytes) { return std::string(bytes); }

struct Named {
  std::string_view name;
  Deserializer deserializer;
};
constexpr Named kAll[] = {
    {"StringDeserializer", as_it_is},
    {"LongDeserializer", number_text<int64_t, uint64_t>},
    {"IntegerDeserializer", number_text<int32_t, uint32_t>},
    {"ShortDeserializer", number_text<int16_t, uint16_t>},
    {"DoubleDeserializer", number_text<double, uint64_t>},
    {"FloatDeserializer", number_text<float, uint32_t>},
};

}  // namespace

absl::StatusOr<Deserializer> find_deserializer(std::string_view name) {
  std::string_view last = name;
  if (last.starts_with(kPackage)) last.remove_prefix(kPackage.size());
  std::string known;
  for (const Named& one : kAll) {
    if (one.name == last) return one.deserializer;
    absl::StrAppend(&known, known.empty() ? "" : ", ", std::string(one.name));
  }
  return absl::InvalidArgumentError(
      absl::StrCat(std::string(name), " is a Java class; only these are there: ", known));
}

}  // namespace barnabas::cli::kafka_tools
