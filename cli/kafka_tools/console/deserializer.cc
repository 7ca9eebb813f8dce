#include "cli/kafka_tools/console/deserializer.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include <array>
#include <bit>
#include <cstdint>
#include <type_traits>

#include "cli/kafka_tools/framework/java_number.h"
#include "common/bytes.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr std::string_view kPackage = "org.apache.kafka.common.serialization.";

Problem serialization_error(const std::string& text) {
  return input_error("org.apache.kafka.common.errors.SerializationException: " + text);
}

// Big-endian, and of exactly the type's size.
template <class Number, class Bits>
Result<std::string> number_text(std::string_view bytes) {
  static_assert(sizeof(Number) == sizeof(Bits));
  if (bytes.size() != sizeof(Bits)) {
    return serialization_error(
        absl::StrCat("Size of data received by Deserializer is not ", sizeof(Bits)));
  }
  Bits bits = 0;
  for (const char byte : bytes) {
    bits = static_cast<Bits>(static_cast<Bits>(bits << 8) | static_cast<uint8_t>(byte));
  }
  const auto number = std::bit_cast<Number>(bits);
  if constexpr (std::is_floating_point_v<Number>) {
    return java_decimal(number);
  } else {
    return absl::StrCat(number);
  }
}

Result<std::string> as_it_is(std::string_view bytes) { return std::string(bytes); }

Result<std::string> escaped_bytes(std::string_view bytes) {
  std::string out;
  for (const char c : bytes) {
    const auto byte = static_cast<uint8_t>(c);
    out += absl::ascii_isprint(byte) && c != '\\' ? std::string(1, c)
                                                  : absl::StrFormat("\\x%02X", byte);
  }
  return out;
}

Result<std::string> uuid_text(std::string_view bytes) {
  static const RE2 form(
      "(?i)([0-9a-f]{1,8})-([0-9a-f]{1,4})-([0-9a-f]{1,4})-([0-9a-f]{1,4})-([0-9a-f]{1,12})");
  uint64_t a = 0, b = 0, c = 0, d = 0, e = 0;
  if (!RE2::FullMatch(std::string(bytes), form, RE2::Hex(&a), RE2::Hex(&b), RE2::Hex(&c),
                      RE2::Hex(&d), RE2::Hex(&e))) {
    return serialization_error("the data is not a UUID");
  }
  return absl::StrFormat("%08x-%04x-%04x-%04x-%012x", a, b, c, d, e);
}

Result<std::string> boolean_text(std::string_view bytes) {
  if (bytes.size() != 1 || (bytes[0] != 0 && bytes[0] != 1))
    return serialization_error("a boolean is one byte, 0 or 1");
  return bytes[0] == 1 ? "true" : "false";
}

Result<std::string> void_text(std::string_view /*bytes*/) {
  return serialization_error("VoidDeserializer takes only null");
}

// The keys of Kafka Streams end with the window's start. A session has its end before that.
Result<Deserializer> windowed(bool session, const DeserializerSettings& setting) {
  const std::string name = setting("windowed.inner.deserializer.class");
  int64_t length = 0;
  if (name.empty() ||
      (!session && (!absl::SimpleAtoi(setting("window.size.ms"), &length) || length < 0))) {
    return input_error(
        "Set key.deserializer.windowed.inner.deserializer.class to a deserializer, and for time "
        "windows also key.deserializer.window.size.ms");
  }
  std::string type;
  const bool is_serde = RE2::PartialMatch(name, R"(Serdes\$(\w+)Serde$)", &type);
  TRY_ASSIGN(const Deserializer inner, find_deserializer(is_serde ? type + "Deserializer" : name));
  return Deserializer([=](std::string_view bytes) -> Result<std::string> {
    const size_t suffix = (session ? 2 : 1) * sizeof(int64_t);
    if (bytes.size() < suffix) return serialization_error("the data has no window");
    TRY_ASSIGN(const std::string key, inner(bytes.substr(0, bytes.size() - suffix)));
    ByteReader times(bytes.substr(bytes.size() - suffix));
    const int64_t first = times.read_int64();
    if (session) return absl::StrCat("[", key, "@", times.read_int64(), "/", first, "]");
    return absl::StrCat("[", key, "@", first, "/", std::min(first, INT64_MAX - length) + length,
                        "]");
  });
}

struct Named {
  std::string_view name;
  Result<std::string> (*deserializer)(std::string_view bytes);
};
constexpr Named kAll[] = {
    {"ByteArrayDeserializer", as_it_is},
    {"ByteBufferDeserializer", as_it_is},
    {"BytesDeserializer", escaped_bytes},
    {"UUIDDeserializer", uuid_text},
    {"BooleanDeserializer", boolean_text},
    {"VoidDeserializer", void_text},
    {"StringDeserializer", as_it_is},
    {"LongDeserializer", number_text<int64_t, uint64_t>},
    {"IntegerDeserializer", number_text<int32_t, uint32_t>},
    {"ShortDeserializer", number_text<int16_t, uint16_t>},
    {"DoubleDeserializer", number_text<double, uint64_t>},
    {"FloatDeserializer", number_text<float, uint32_t>},
};

}  // namespace

Result<Deserializer> find_deserializer(std::string_view name, const DeserializerSettings& setting) {
  if (name.ends_with("TimeWindowedDeserializer")) return windowed(false, setting);
  if (name.ends_with("SessionWindowedDeserializer")) return windowed(true, setting);
  std::string_view last = name;
  if (last.starts_with(kPackage)) last.remove_prefix(kPackage.size());
  std::string known;
  for (const Named& one : kAll) {
    if (one.name == last) return Deserializer(one.deserializer);
    absl::StrAppend(&known, known.empty() ? "" : ", ", std::string(one.name));
  }
  return input_error(
      absl::StrCat(std::string(name), " is a Java class; only these are built in: ", known));
}

}  // namespace barnabas::cli::kafka_tools
