// Kafka's keys that stand in files which people bring along, and that none of our daemons reads.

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
  kNone,         // nothing known of it
  kNotNeeded,    // tunes the JVM broker's threads, buffers or JMX, or ZooKeeper
  kUnsupported,  // see unsupported_keys.h
  kRefused,      // security, and limits that are not here: to ignore it would be to lie
};

ForeignKey foreign_key(std::string_view key);
// Of a key that is kRefused: what it asks for, and what to do.
std::string_view refusal_of(std::string_view key);
// All that are accepted by their whole name, for the nearest match of a misspelt one.
std::vector<std::string> foreign_key_names();

}  // namespace barnabas
