// What Kafka's deserializers and Java's toString make of the same bytes.

#include "cli/kafka_tools/console/deserializer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>

namespace barnabas::cli::kafka_tools {
namespace {

std::string read(std::string_view name, std::string_view bytes) {
  const auto deserializer = find_deserializer(name);
  if (!deserializer) return message_of(deserializer.error());
  const auto text = (*deserializer)(bytes);
  return text ? *text : message_of(text.error());
}

template <class Number>
std::string big_endian(Number value) {
  std::string out(sizeof value, '\0');
  std::memcpy(out.data(), &value, sizeof value);
  std::reverse(out.begin(), out.end());
  return out;
}

TEST(Deserializer, WholeNumbersAreBigEndian) {
  EXPECT_EQ(read("org.apache.kafka.common.serialization.LongDeserializer", "12345678"),
            "3544952156018063160");
  EXPECT_EQ(read("LongDeserializer", big_endian(int64_t{-2})), "-2");
  EXPECT_EQ(read("IntegerDeserializer", big_endian(INT32_MIN)), "-2147483648");
  EXPECT_EQ(read("ShortDeserializer", big_endian(int16_t{-3})), "-3");
  EXPECT_EQ(read("StringDeserializer", "as it is"), "as it is");
}

TEST(Deserializer, FractionsLookAsInJava) {
  const auto text = [](double value) { return read("DoubleDeserializer", big_endian(value)); };
  EXPECT_EQ(text(0), "0.0");
  EXPECT_EQ(text(-0.0), "-0.0");
  EXPECT_EQ(text(3), "3.0");
  EXPECT_EQ(text(-12.25), "-12.25");
  EXPECT_EQ(text(0.001), "0.001");
  EXPECT_EQ(text(0.00099), "9.9E-4");
  EXPECT_EQ(text(9999999), "9999999.0");
  EXPECT_EQ(text(1e7), "1.0E7");
  EXPECT_EQ(text(1.5e300), "1.5E300");
  EXPECT_EQ(text(1 / 0.0), "Infinity");
  EXPECT_EQ(read("FloatDeserializer", big_endian(0.1F)), "0.1");
}

TEST(Deserializer, BytesUuidsAndBooleansLookAsInJava) {
  EXPECT_EQ(read("BytesDeserializer", "a \\\n\xff"), "a \\x5C\\x0A\\xFF");
  EXPECT_EQ(read("UUIDDeserializer", "A-2-3-4-5"), "0000000a-0002-0003-0004-000000000005");
  EXPECT_NE(read("UUIDDeserializer", "1-2-3-4").find("not a UUID"), std::string::npos);
  EXPECT_EQ(read("BooleanDeserializer", "\x01"), "true");
}

TEST(Deserializer, OtherSizesAndOtherClassesAreRefused) {
  EXPECT_NE(read("LongDeserializer", "1234567").find("is not 8"), std::string::npos);
  EXPECT_NE(read("IntegerDeserializer", "").find("is not 4"), std::string::npos);
  EXPECT_NE(read("com.example.AvroDeserializer", "x").find("LongDeserializer"), std::string::npos);
}

}  // namespace
}  // namespace barnabas::cli::kafka_tools
