// What was typed, as plain values: the command line's result and each verb's input.

#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/output/output.h"
#include "client/connection/connection_settings.h"

namespace barnabas::cli {

struct CommonOptions {
  Format format = Format::kTable;
  bool quiet = false;
  bool headers = true;
  bool watch = false;  // again every second
  std::chrono::milliseconds timeout{10'000};
  bool timeout_given = false;
  client::ConnectionSettings connection;  // without a bootstrap, the controllers are asked for one
  std::vector<std::pair<std::string, std::string>> properties;  // -X
  // For `profile add`: --command-config, then the addresses that were typed, then -X.
  std::vector<std::pair<std::string, std::string>> given_properties;
};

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

// "start", "end", "-10", "1200", "@2026-11-20T14:00", "@-5m".
std::optional<Position> parse_position(std::string_view text, int64_t now_ms);

// "key=value"; nothing without a key.
std::optional<std::pair<std::string, std::string>> key_value(const std::string& text);
Problem usage_problem(std::string came_back, std::string cause, std::string next);

// These parse the value of a flag into `out`, or return a usage problem.
std::optional<Problem> parse_pairs(const char* flag, const std::vector<std::string>& words,
                                   std::vector<std::pair<std::string, std::string>>& out);
// With `shifts`, -10 and +10 are relative to the current offset.
std::optional<Problem> parse_place(const char* flag, const std::string& word, int64_t now_ms,
                                   bool shifts, Position& out);
std::optional<Problem> parse_choice(const std::string& word, TopicChoice& out);

}  // namespace barnabas::cli
