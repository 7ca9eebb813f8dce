// A broker's warnings about its disk, in tagged fields of DescribeLogDirs (35), version 2 and
// newer. An empty field in the request asks for one. The response then has that field, as an i64.

#pragma once

#include <cstdint>
#include <optional>

#include "common/bytes.h"
#include "kafka/wire/unknown_tags.h"

namespace barnabas::kafka {

// Milliseconds of the slowest recent sync; 0 if the disk is not slow.
inline constexpr uint32_t kSlowDiskTag = 15019;
// Damaged files that the broker has found since its start.
inline constexpr uint32_t kDamagedFilesTag = 15034;

inline std::optional<std::string_view> disk_field(const UnknownTags& tags, uint32_t number) {
  for (const UnknownTag& tag : tags.all()) {
    if (tag.tag == number) return tag.bytes;
  }
  return std::nullopt;
}

// 0 if the response has no such field.
inline int64_t disk_value(const UnknownTags& response, uint32_t number) {
  const std::string_view bytes = disk_field(response, number).value_or("");
  return bytes.size() < sizeof(int64_t) ? 0 : load_big_endian<int64_t>(bytes.data());
}

}  // namespace barnabas::kafka
