// A group coordinator asks a leader for the first unread record at committed offsets, in a tagged
// field of a partition in ListOffsets (2), version 6 and newer. No Kafka API returns the timestamp
// of an offset without the whole batch.
//
// The request's field has the offsets, as i64. The response's has a FirstUnread for each, as three
// i64 and an i8, unless the leader has reached its limit. An incomplete last entry is ignored.

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "kafka/wire/unknown_tags.h"

namespace barnabas::kafka::first_unread {

inline constexpr uint32_t kTag = 15040;

struct FirstUnread {
  int64_t asked = -1;
  int64_t offset = -1;        // no record lies from `asked` up to here
  int64_t timestamp_ms = -1;  // of the record at `offset`; -1: none was found
  bool may_abort = false;     // that record is at or beyond the last stable offset
};

// Empty if there is none.
inline std::string_view field_of(const UnknownTags& partition) {
  for (const UnknownTag& tag : partition.all()) {
    if (tag.tag == kTag) return tag.bytes;
  }
  return {};
}

inline void add_offset(int64_t offset, std::string& field) {
  field.resize(field.size() + sizeof offset);
  store_big_endian(&field[field.size() - sizeof offset], offset);
}

inline std::vector<int64_t> read_offsets(std::string_view field, size_t at_most) {
  std::vector<int64_t> out;
  for (; field.size() >= sizeof(int64_t) && out.size() < at_most;
       field.remove_prefix(sizeof(int64_t))) {
    out.push_back(load_big_endian<int64_t>(field.data()));
  }
  return out;
}

inline void add_result(const FirstUnread& result, std::string& field) {
  for (const int64_t one : {result.asked, result.offset, result.timestamp_ms}) {
    add_offset(one, field);
  }
  field.push_back(result.may_abort ? '\1' : '\0');
}

inline std::vector<FirstUnread> read_results(std::string_view field) {
  constexpr size_t kNumbers = 3;
  constexpr size_t kBytes = kNumbers * sizeof(int64_t) + 1;
  std::vector<FirstUnread> out;
  for (; field.size() >= kBytes; field.remove_prefix(kBytes)) {
    const std::vector<int64_t> numbers = read_offsets(field, kNumbers);
    out.push_back({numbers[0], numbers[1], numbers[2], field[kBytes - 1] != 0});
  }
  return out;
}

}  // namespace barnabas::kafka::first_unread
