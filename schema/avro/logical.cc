#include "schema/avro/logical.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_replace.h>
#include <absl/time/time.h>
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "common/hex.h"
#include "schema/avro/decimals.h"
#include "schema/avro/failure.h"
#include "schema/exact_values.h"

namespace barnabas::schema::avro {
namespace {

constexpr size_t kUuidBytes = 16;
// Months, days and milliseconds, each little-endian.
using DurationParts = std::array<uint32_t, 3>;

struct TimeType {
  std::string_view name;
  Type type;
  Logical logical;
  uint8_t scale;
};

constexpr TimeType kTimeTypes[] = {
    {"date", Type::kInt, Logical::kDate, 0},
    {"time-millis", Type::kInt, Logical::kTime, 3},
    {"time-micros", Type::kLong, Logical::kTime, 6},
    {"timestamp-millis", Type::kLong, Logical::kTimestamp, 3},
    {"timestamp-micros", Type::kLong, Logical::kTimestamp, 6},
    {"timestamp-nanos", Type::kLong, Logical::kTimestamp, 9},
    {"local-timestamp-millis", Type::kLong, Logical::kLocalTimestamp, 3},
    {"local-timestamp-micros", Type::kLong, Logical::kLocalTimestamp, 6},
    {"local-timestamp-nanos", Type::kLong, Logical::kLocalTimestamp, 9},
};

absl::Duration time_unit(const Node& node) {
  if (node.logical == Logical::kDate) return absl::Hours(24);
  return absl::Nanoseconds(node.scale == 3 ? 1'000'000 : node.scale == 6 ? 1000 : 1);
}

std::string time_format(const Node& node, bool for_parsing) {
  std::string date = "%E4Y-%m-%d";
  if (node.logical == Logical::kDate) return date;
  std::string time = for_parsing ? "%H:%M:%E*S" : absl::StrFormat("%%H:%%M:%%E%dS", node.scale);
  if (node.logical == Logical::kTime) return time;
  if (node.logical == Logical::kTimestamp) time += for_parsing ? "%Ez" : "Z";
  return date + "T" + time;
}

bool is_printable_time(const Node& node, absl::Duration since_epoch) {
  if (node.logical == Logical::kTime) {
    return since_epoch >= absl::ZeroDuration() && since_epoch < absl::Hours(24);
  }
  const auto year = absl::ToCivilYear(absl::UnixEpoch() + since_epoch, absl::UTCTimeZone()).year();
  return year >= 0 && year <= 9999;
}

void append_uuid(std::string& out, std::string_view bytes) {
  std::string text = absl::BytesToHexString({bytes.data(), bytes.size()});
  for (const size_t at : {8, 13, 18, 23}) text.insert(at, "-");
  append_json_string(out, text);
}

absl::Status not_in_form(const char* form, const std::string& text) {
  return absl::NotFoundError(absl::StrFormat("expected %s, found %s", form, quote(text)));
}

absl::StatusOr<std::string> parse_uuid(const std::string& text) {
  if (!is_uuid_text(text)) return not_in_form("a UUID with hyphens", text);
  return hex_to_bytes(absl::StrReplaceAll(text, {{"-", ""}}));
}

void append_duration(std::string& out, std::string_view bytes) {
  DurationParts parts;
  std::memcpy(parts.data(), bytes.data(), sizeof parts);
  absl::StrAppendFormat(&out, "\"P%dM%dDT%d.%03dS\"", parts[0], parts[1], parts[2] / 1000,
                        parts[2] % 1000);
}

absl::StatusOr<std::string> parse_duration(const std::string& text) {
  static const RE2* const syntax =
      new RE2(R"(P(?:(\d{1,10})Y)?(?:(\d{1,10})M)?(?:(\d{1,10})W)?(?:(\d{1,10})D)?)"
              R"((?:T(?:(\d{1,10})H)?(?:(\d{1,10})M)?(?:(\d{1,10})(?:\.(\d{1,3})0*)?S)?)?)");
  std::string years, months, weeks, days, hours, minutes, seconds, fraction;
  if (text.ends_with('P') || text.ends_with('T') ||
      !RE2::FullMatch(text, *syntax, &years, &months, &weeks, &days, &hours, &minutes, &seconds,
                      &fraction)) {
    return not_in_form("a duration like \"P1M2DT3.004S\"", text);
  }
  const auto count = [](const std::string& digits) {
    return exact_integer<uint64_t>(digits).value_or(0);
  };
  fraction.resize(3, '0');
  const uint64_t totals[] = {
      12 * count(years) + count(months), 7 * count(weeks) + count(days),
      1000 * (3600 * count(hours) + 60 * count(minutes) + count(seconds)) + count(fraction)};
  if (std::ranges::max(totals) > UINT32_MAX) {
    return absl::InvalidArgumentError(absl::StrFormat(
        "the months, days or milliseconds of %s do not fit in 32 bits", quote(text)));
  }
  DurationParts parts;
  std::ranges::copy(totals, parts.begin());
  return std::string(reinterpret_cast<const char*>(parts.data()), sizeof parts);
}

}  // namespace

void set_logical_type(Node& node, const JsonValue& definition) {
  const JsonValue* name = definition.find("logicalType");
  if (name == nullptr) return;
  for (const TimeType& time : kTimeTypes) {
    if (time.name != name->text || time.type != node.type) continue;
    node.logical = time.logical;
    node.scale = time.scale;
  }
  const bool is_fixed = node.type == Type::kFixed;
  if (name->text == "uuid" && is_fixed && node.size == kUuidBytes) node.logical = Logical::kUuid;
  if (name->text == "uuid" && node.type == Type::kString) node.annotation = Annotation::kUuidString;
  if (name->text == "duration" && is_fixed && node.size == sizeof(DurationParts)) {
    node.logical = Logical::kDuration;
  }
  if (name->text == "big-decimal" && node.type == Type::kBytes) node.logical = Logical::kBigDecimal;
  if (name->text != "decimal") return;
  const auto integer = [&](std::string_view key) {
    const JsonValue* value = definition.find(key);
    return value == nullptr ? 0 : value->integer().value_or(-1);
  };
  const int64_t precision = std::min<int64_t>(integer("precision"), INT32_MAX);
  const int64_t scale = integer("scale");
  if (node.type != Type::kBytes && !(is_fixed && node.size > 0)) return;
  if (precision <= 0 || scale < 0 || scale > precision) {
    node.annotation = Annotation::kInvalidDecimal;
    return;
  }
  node.logical = Logical::kDecimal;
  node.precision = static_cast<uint32_t>(precision);
  node.scale = static_cast<uint32_t>(scale);
}

bool append_time(std::string& out, const Node& node, int64_t value) {
  const absl::Duration since_epoch = time_unit(node) * value;
  if (!is_printable_time(node, since_epoch)) return false;
  append_json_string(out, absl::FormatTime(time_format(node, false),
                                           absl::UnixEpoch() + since_epoch, absl::UTCTimeZone()));
  return true;
}

absl::StatusOr<int64_t> parse_time(const Node& node, const std::string& text) {
  if (const std::optional<absl::Time> time = exact_time(time_format(node, true), text)) {
    const absl::Duration since_epoch = *time - absl::UnixEpoch();
    const int64_t value = since_epoch / time_unit(node);
    if (is_printable_time(node, since_epoch) && time_unit(node) * value == since_epoch)
      return value;
  }
  std::string example;
  append_time(example, node, 0);
  return absl::InvalidArgumentError(
      absl::StrFormat("expected an integer or a string like %s, found %s", example, quote(text)));
}

bool is_valid_time(const Node& node, int64_t value) {
  const absl::Duration since_epoch = time_unit(node) * value;
  return is_printable_time(node, since_epoch) &&
         absl::ToCivilYear(absl::UnixEpoch() + since_epoch, absl::UTCTimeZone()).year() > 0;
}

bool is_uuid_text(const std::string& text) {
  static const RE2* const syntax = new RE2("(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
  return RE2::FullMatch(text, *syntax);
}

bool append_logical_bytes(std::string& out, const Node& node, std::string_view bytes) {
  if (node.is_decimal()) return append_decimal(out, node, bytes);
  (node.logical == Logical::kUuid ? append_uuid : append_duration)(out, bytes);
  return true;
}

absl::StatusOr<std::string> parse_logical_bytes(const Node& node, const std::string& text) {
  if (node.logical == Logical::kUuid) return parse_uuid(text);
  if (node.logical == Logical::kDuration) return parse_duration(text);
  if (!is_number_text(text)) return not_in_form("a decimal like 12.50", text);
  return parse_decimal(node, text);
}

}  // namespace barnabas::schema::avro
