// The public keys of an Apache Kafka 4.4.0 broker that metadata/settings/config_keys.h lacks, and
// those whose row says that Kafka describes them differently. tests/differential/settings compares
// them with Kafka.

#pragma once

#include <absl/types/span.h>

#include <cstdint>
#include <optional>
#include <string_view>

namespace barnabas::broker {

// As DescribeConfigs numbers them.
enum class KafkaType : int8_t {
  kUnknown,
  kBoolean,
  kString,
  kInt,
  kShort,
  kLong,
  kDouble,
  kList,
  kClass,
  kPassword
};

struct KafkaKey {
  std::string_view name;
  KafkaType type;
  std::optional<std::string_view> default_value = {};
};

absl::Span<const KafkaKey> kafka_keys();  // sorted by name
const KafkaKey* find_kafka_key(std::string_view name);

// Without listener and mechanism: "listener.name.a.plain.sasl.jaas.config" -> "sasl.jaas.config".
std::string_view unprefixed_key(std::string_view key);

}  // namespace barnabas::broker
