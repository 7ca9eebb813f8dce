#include "console/records/decoder.h"

#include <absl/strings/escaping.h>

#include <array>
#include <bit>
#include <charconv>

#include "common/topic_names.h"
#include "console/records/internal_records.h"

namespace barnabas::console {
namespace {

template <class Number>
std::string shortest_text(Number number) {
  std::array<char, 32> text;
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), number).ptr};
}

std::optional<std::string> decode_as(RecordDecoder::Format format, std::string_view bytes) {
  using enum RecordDecoder::Format;
  if (format == kUuid) {
    if (bytes.size() != 16) return std::nullopt;
    std::string text = absl::BytesToHexString(std::string(bytes));
    for (const size_t dash : {8U, 13U, 18U, 23U}) text.insert(dash, 1, '-');
    return text;
  }
  if (!std::has_single_bit(bytes.size()) || bytes.size() > sizeof(uint64_t)) return std::nullopt;
  uint64_t bits = format == kInteger && (bytes[0] & 0x80) != 0 ? UINT64_MAX : 0;
  for (const char byte : bytes) bits = bits << 8 | static_cast<uint8_t>(byte);
  if (format == kInteger) return shortest_text(static_cast<int64_t>(bits));
  if (format == kUnsigned) return shortest_text(bits);
  if (bytes.size() == sizeof(double)) return shortest_text(std::bit_cast<double>(bits));
  if (bytes.size() != sizeof(float)) return std::nullopt;
  return shortest_text(std::bit_cast<float>(static_cast<uint32_t>(bits)));
}

}  // namespace

DecodedRecord RecordDecoder::decode(const kafka::RecordView& record) const {
  DecodedRecord decoded = decode_internal_record(topic, record);
  if (key != Format::kAuto) decoded.key = decode_as(key, record.key.value_or(""));
  if (value != Format::kAuto) decoded.value = decode_as(value, record.value.value_or(""));
  // The binary records of internal topics start with a zero byte too.
  if (by_schema == nullptr || is_internal_topic(topic)) return decoded;
  if (key == Format::kAuto && record.key.has_value()) by_schema(record, true, decoded);
  if (value == Format::kAuto && record.value.has_value()) by_schema(record, false, decoded);
  return decoded;
}

}  // namespace barnabas::console
