#include "kafka/java_hash.h"

#include "common/utf8.h"

namespace barnabas::kafka {

int32_t java_string_hash(std::string_view utf8) {
  uint32_t hash = 0;
  while (!utf8.empty()) {
    const CodePoint decoded = first_code_point(utf8);
    const uint32_t point = decoded.value;
    utf8.remove_prefix(decoded.size);
    if (point < 0x10000) {
      hash = hash * 31 + point;
    } else {
      hash = hash * 31 + (0xD800 + ((point - 0x10000) >> 10));
      hash = hash * 31 + (0xDC00 + ((point - 0x10000) & 0x3FF));
    }
  }
  return static_cast<int32_t>(hash);
}

int32_t coordinator_partition(std::string_view id, int32_t partitions) {
  const int32_t hash = java_string_hash(id);
  // INT32_MIN has no positive counterpart, and Apache Kafka maps it to 0.
  const int32_t positive = hash == INT32_MIN ? 0 : (hash < 0 ? -hash : hash);
  return positive % partitions;
}

}  // namespace barnabas::kafka
