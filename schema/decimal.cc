#include "schema/decimal.h"

#include <absl/numeric/int128.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::schema {
namespace {

constexpr int64_t kMaxExponent = 100'000'000'000'000'000;
// More zeros than this are written as an exponent.
constexpr int64_t kMaxZeros = 20;

void respell_numbers(JsonValue& value) {
  if (value.is(JsonValue::Kind::kNumber)) value.text = Decimal(value.text).text();
  for (JsonValue& item : value.items) respell_numbers(item);
  for (JsonMember& member : value.members) respell_numbers(member.value);
}

}  // namespace

Decimal::Decimal(std::string_view spelling) : negative_(spelling.starts_with('-')) {
  const size_t end = std::min(spelling.find_first_of("eE"), spelling.size());
  for (const char c : spelling.substr(end)) {
    if (c >= '0' && c <= '9') exponent_ = std::min(exponent_ * 10 + (c - '0'), kMaxExponent);
  }
  if (spelling.find('-', end) != std::string_view::npos) exponent_ = -exponent_;
  bool in_fraction = false;
  for (const char c : spelling.substr(0, end)) {
    if (in_fraction) --exponent_;
    in_fraction |= c == '.';
    if (c > '0' || (c == '0' && !digits_.empty())) digits_ += c;
  }
  for (; digits_.ends_with('0'); ++exponent_) digits_.pop_back();
  if (digits_.empty()) exponent_ = 0;
}

int Decimal::compare(const Decimal& other) const {
  if (sign() != other.sign()) return sign() < other.sign() ? -1 : 1;
  int64_t order = exponent_ + std::ssize(digits_) - other.exponent_ - std::ssize(other.digits_);
  if (order == 0) order = digits_.compare(other.digits_);
  return order == 0 ? 0 : order < 0 ? -sign() : sign();
}

bool Decimal::is_multiple_of(const Decimal& divisor) const {
  if (sign() == 0) return true;
  if (exponent_ < divisor.exponent_) return false;
  absl::uint128 modulus = 0, rest = 0;
  for (const char c : divisor.digits_) modulus = modulus * 10 + (c - '0');
  for (const char c : digits_) rest = (rest * 10 + (c - '0')) % modulus;
  // A zero only adds the factors 2 and 5, and the modulus has fewer than 128 of each.
  int64_t zeros = std::min<int64_t>(exponent_ - divisor.exponent_, 128);
  for (; zeros > 0 && rest != 0; --zeros) rest = rest * 10 % modulus;
  return rest == 0;
}

std::string Decimal::text() const {
  if (sign() == 0) return "0";
  const char* minus = negative_ ? "-" : "";
  const int64_t point = std::ssize(digits_) + exponent_;
  if (exponent_ > kMaxZeros || point < -kMaxZeros) {
    return absl::StrCat(minus, digits_, "e", exponent_);
  }
  if (is_whole()) return absl::StrCat(minus, digits_, std::string(exponent_, '0'));
  if (point <= 0) return absl::StrCat(minus, "0.", std::string(-point, '0'), digits_);
  return absl::StrCat(minus, digits_.substr(0, point), ".", digits_.substr(point));
}

std::string canonical_text(JsonValue value) {
  respell_numbers(value);
  sort_keys(value);
  return print_json(value);
}

}  // namespace barnabas::schema
