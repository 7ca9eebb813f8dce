// Parses the values that users type, on the command line or in the console.

#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/connection/problem.h"

namespace barnabas::client {

using KeyValues = std::vector<std::pair<std::string, std::string>>;

// Where to start reading, or to set a group.
struct Position {
  enum class Kind { kStart, kEnd, kLast, kOffset, kTime, kShift };
  Kind kind = Kind::kEnd;
  // Records before the end, offset, milliseconds since 1970, or how far from where it is now.
  int64_t value = 0;
};

// "board" or "board:0,3".
struct TopicChoice {
  std::string topic;
  std::vector<int32_t> partitions;  // empty: all
};

// "500ms", "10s", "2m", "1h", "7d"; a bare number is seconds. Nothing else.
std::optional<std::chrono::milliseconds> parse_duration(std::string_view text);
// Milliseconds since 1970: a bare number is that, "-5m" is five minutes before `now_ms`, and
// "2026-11-20", "2026-11-20T14:00", "2026-11-20T14:00:05" are in UTC.
std::optional<int64_t> parse_time(std::string_view text, int64_t now_ms);
// "start", "end", "-10", "1200", "@2026-11-20T14:00", "@-5m".
std::optional<Position> parse_position(std::string_view text, int64_t now_ms);
// Bytes per second from "500000", "50MB", "1.5GiB/s" or "off" (0).
std::optional<int64_t> parse_rate(std::string_view text);
// The number for a value with a unit, such as 30d for retention.ms or 10GB for retention.bytes.
// Any other value is returned as it is.
std::string without_unit(std::string_view key, const std::string& value);
void remove_units(KeyValues& settings);
// "key=value"; nothing without a key.
std::optional<std::pair<std::string, std::string>> key_value(const std::string& text);

inline constexpr const char* kUsageTried = "understand the command line";
Problem usage_problem(std::string came_back, std::string cause, std::string next);

// These parse the value of a flag into `out`, or return a usage problem.
Result<void> parse_pairs(const char* flag, const std::vector<std::string>& words, KeyValues& out);
// With `shifts`, -10 and +10 are relative to the current offset.
Result<void> parse_place(const char* flag, const std::string& word, int64_t now_ms, bool shifts,
                         Position& out);
Result<void> parse_choice(const std::string& word, TopicChoice& out);
Result<void> parse_choices(const std::vector<std::string>& words, std::vector<TopicChoice>& out);
Result<void> parse_throttle(const std::optional<std::string>& word, std::optional<int64_t>& out);
// Broker IDs from words such as "4" or "4,5,6".
Result<void> parse_broker_ids(const std::vector<std::string>& words, std::vector<int32_t>& out);

}  // namespace barnabas::client
