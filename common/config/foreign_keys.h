// Keys that occur in Apache Kafka's properties files, and that no Barnabas daemon reads.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas {

// Kafka's older units of some defaults for topics: "log.retention.hours=1" is
// log.retention.ms=3600000. Of several that are set, the first in this list wins.
struct OtherUnit {
  std::string_view key;
  std::string_view into;
  int64_t factor;
};
inline constexpr OtherUnit kOtherUnits[] = {
    {"log.flush.scheduler.interval.ms", "log.flush.interval.ms", 1},
    {"log.retention.minutes", "log.retention.ms", 60'000},
    {"log.retention.hours", "log.retention.ms", 3'600'000},
    {"log.roll.hours", "log.roll.ms", 3'600'000},
    {"log.roll.jitter.hours", "log.roll.jitter.ms", 3'600'000},
};

enum class ForeignKey {
  kNone,         // an unknown key
  kNotNeeded,    // tunes the JVM broker's threads, buffers or JMX, or ZooKeeper
  kUnsupported,  // see unsupported_keys.h
  kRefused,      // unsupported security or limits, which are unsafe to ignore
};

ForeignKey foreign_key(std::string_view key);
// For a kRefused key: the feature that it requests, and what to do.
std::string_view refusal_of(std::string_view key);
// The keys that are accepted by their full name, to suggest one for a misspelt key.
std::vector<std::string> foreign_key_names();

}  // namespace barnabas
