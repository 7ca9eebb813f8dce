#include "schema/avro/decimals.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "common/varint.h"
#include "schema/avro/failure.h"
#include "schema/decimal.h"
#include "schema/exact_values.h"
#include "schema/limits.h"

namespace barnabas::schema::avro {
namespace {

constexpr size_t kMaxDecimalBytes = 416;  // hold kMaxDecimalDigits
// Before the point. A double ends at 1.8e308.
constexpr int64_t kMaxUnquotedDigits = 308;

struct Scaled {
  std::string_view unscaled;
  int64_t scale;
};

bool has_sign_bit(char byte) { return (byte & 0x80) != 0; }

// Sets the big-endian number `bytes` to bytes * factor + carry, modulo its size.
void multiply_add(std::string& bytes, unsigned factor, unsigned carry) {
  for (size_t i = bytes.size(); i-- > 0; carry >>= 8) {
    carry += static_cast<uint8_t>(bytes[i]) * factor;
    bytes[i] = static_cast<char>(carry);
  }
}

void negate(std::string& bytes) {
  for (char& byte : bytes) byte = static_cast<char>(~byte);
  multiply_add(bytes, 1, 1);
}

// Without the leading bytes that only repeat the sign.
std::string_view shortest_form(std::string_view bytes) {
  while (bytes.size() > 1 && bytes[0] == (has_sign_bit(bytes[1]) ? '\xff' : '\0')) {
    bytes.remove_prefix(1);
  }
  return bytes;
}

// Unsigned, and without leading zeros.
std::string magnitude_of(std::string_view unscaled) {
  std::string bytes(shortest_form(unscaled));
  if (!bytes.empty() && has_sign_bit(bytes[0])) negate(bytes);
  bytes.erase(0, bytes.find_first_not_of('\0'));
  return bytes;
}

const std::string& power_of_ten(size_t exponent) {
  static const auto* const powers = [] {
    auto* list = new std::vector<std::string>;
    std::string power(kMaxDecimalBytes + 1, '\0');
    for (power.back() = 1; list->size() <= kMaxDecimalDigits; multiply_add(power, 10, 0)) {
      list->push_back(magnitude_of(power));
    }
    return list;
  }();
  return (*powers)[exponent];
}

bool has_at_most_digits(std::string_view unscaled, size_t digits) {
  if (5 * unscaled.size() <= 2 * digits) return true;  // a byte adds 2.41 digits
  const std::string magnitude = magnitude_of(unscaled);
  // A precision beyond the table is checked only to within a byte or two.
  if (digits > kMaxDecimalDigits) return 1000 * magnitude.size() <= 416 * digits + 1000;
  const std::string& limit = power_of_ten(digits);
  return magnitude.size() != limit.size() ? magnitude.size() < limit.size() : magnitude < limit;
}

std::string digits_of(std::string magnitude) {
  constexpr uint64_t kChunk = 1'000'000'000;
  std::string digits;
  while (!magnitude.empty()) {
    uint64_t remainder = 0;
    for (char& byte : magnitude) {
      remainder = remainder << 8 | static_cast<uint8_t>(byte);
      byte = static_cast<char>(remainder / kChunk);
      remainder %= kChunk;
    }
    magnitude.erase(0, magnitude.find_first_not_of('\0'));
    digits.insert(0, absl::StrFormat("%0*d", magnitude.empty() ? 1 : 9, remainder));
  }
  return digits.empty() ? "0" : digits;
}

std::optional<int64_t> take_long(std::string_view& bytes) {
  uint64_t bits = 0;
  const char* end = get_uvarint64(bytes.data(), bytes.data() + bytes.size(), bits);
  if (end == nullptr) return std::nullopt;
  bytes.remove_prefix(end - bytes.data());
  return unzigzag(bits);
}

void put_long(std::string& out, int64_t value) {
  char buffer[kMaxVarlongSize];
  out.append(buffer, put_uvarint(buffer, zigzag(value)));
}

std::optional<Scaled> split_decimal(const Node& node, std::string_view bytes) {
  if (node.logical == Logical::kDecimal) return Scaled{bytes, node.scale};
  const std::optional<int64_t> size = take_long(bytes);
  if (!size || *size < 0 || *size > std::ssize(bytes)) return std::nullopt;
  std::string_view rest = bytes.substr(*size);
  const std::optional<int64_t> scale = take_long(rest);
  if (!scale || !std::in_range<int32_t>(*scale) || !rest.empty()) return std::nullopt;
  return Scaled{bytes.substr(0, *size), *scale};
}

// As in Java's BigDecimal: 12.50 has the scale 2, and 1e3 has the scale -3.
std::optional<int32_t> written_scale(std::string_view number) {
  const size_t e = std::min(number.find_first_of("eE"), number.size());
  const size_t point = number.find('.');
  const std::optional<int64_t> exponent =
      e == number.size() ? 0 : exact_integer<int64_t>(number.substr(e + 1));
  if (!exponent || *exponent < -int64_t{UINT32_MAX}) return std::nullopt;
  const int64_t scale = static_cast<int64_t>(point < e ? e - point - 1 : 0) - *exponent;
  return std::in_range<int32_t>(scale) ? std::optional<int32_t>(scale) : std::nullopt;
}

// Empty if `number` needs a greater scale or more digits.
std::optional<std::string> unscaled_bytes(const Decimal& number, int64_t scale, size_t max_digits) {
  const int64_t zeros = number.sign() == 0 ? 0 : number.exponent() + scale;
  if (zeros < 0 || number.digits().size() + zeros > max_digits) return std::nullopt;
  const std::string digits = number.digits() + std::string(zeros, '0');
  std::string bytes(digits.size() / 2 + 1, '\0');
  for (const char digit : digits) multiply_add(bytes, 10, digit - '0');
  if (number.sign() < 0) negate(bytes);
  return std::string(shortest_form(bytes));
}

absl::StatusOr<std::string> parse_big_decimal(std::string_view number) {
  const std::optional<int32_t> scale = written_scale(number);
  const std::optional<std::string> unscaled =
      scale ? unscaled_bytes(Decimal(number), *scale, kMaxDecimalDigits) : std::nullopt;
  if (!unscaled) {
    return absl::InvalidArgumentError(absl::StrFormat(
        "%s has more than %d digits, or a scale beyond 32 bits", quote(number), kMaxDecimalDigits));
  }
  std::string bytes;
  put_long(bytes, std::ssize(*unscaled));
  bytes += *unscaled;
  put_long(bytes, *scale);
  return bytes;
}

}  // namespace

bool is_valid_decimal(const Node& node, std::string_view bytes) {
  return node.logical == Logical::kDecimal ? has_at_most_digits(bytes, node.precision)
                                           : split_decimal(node, bytes).has_value();
}

bool append_decimal(std::string& out, const Node& node, std::string_view bytes) {
  const std::optional<Scaled> value = split_decimal(node, bytes);
  if (!value || !has_at_most_digits(value->unscaled, kMaxDecimalDigits)) return false;
  std::string text = digits_of(magnitude_of(value->unscaled));
  const int64_t whole_digits = std::ssize(text) - value->scale;
  if (value->scale < 0 || std::cmp_greater(value->scale, kMaxDecimalDigits)) {
    absl::StrAppend(&text, "e", -value->scale);
  } else if (value->scale > 0) {
    if (whole_digits < 1) text.insert(0, 1 - whole_digits, '0');
    text.insert(text.size() - value->scale, ".");
  }
  if (!value->unscaled.empty() && has_sign_bit(value->unscaled[0])) text.insert(0, "-");
  out += whole_digits > kMaxUnquotedDigits ? '"' + text + '"' : text;
  return true;
}

absl::StatusOr<std::string> parse_decimal(const Node& node, std::string_view number) {
  if (node.logical == Logical::kBigDecimal) return parse_big_decimal(number);
  const size_t max_digits = std::min<size_t>(node.precision, kMaxDecimalDigits);
  const std::optional<std::string> bytes = unscaled_bytes(Decimal(number), node.scale, max_digits);
  if (!bytes) {
    return absl::InvalidArgumentError(absl::StrFormat(
        "%s does not fit a decimal of precision %d and scale %d%s", quote(number), node.precision,
        node.scale,
        max_digits == node.precision ? "" : absl::StrCat(", or has over ", max_digits, " digits")));
  }
  if (node.type != Type::kFixed) return *bytes;
  if (bytes->size() > node.size || node.size > kMaxRecordJsonBytes) {
    return absl::InvalidArgumentError(absl::StrFormat("%s does not fit the %d bytes of %s",
                                                      quote(number), node.size, describe(node)));
  }
  return std::string(node.size - bytes->size(), has_sign_bit((*bytes)[0]) ? '\xff' : '\0') + *bytes;
}

}  // namespace barnabas::schema::avro
