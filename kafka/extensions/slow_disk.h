// A broker's slow-disk warning, in a tagged field of DescribeLogDirs (35), version 2 and newer. An
// empty field in the request asks for it. The response then has the field, as i64 milliseconds of
// the slowest recent sync; 0 if the disk is not slow.

#pragma once

#include <cstdint>
#include <optional>

#include "common/bytes.h"
#include "kafka/wire/unknown_tags.h"

namespace barnabas::kafka {

inline constexpr uint32_t kSlowDiskTag = 15019;

inline std::optional<std::string_view> slow_disk_field(const UnknownTags& tags) {
  for (const UnknownTag& tag : tags.all()) {
    if (tag.tag == kSlowDiskTag) return tag.bytes;
  }
  return std::nullopt;
}

// 0 if the response has no such field.
inline int64_t slow_sync_ms(const UnknownTags& response) {
  const std::string_view bytes = slow_disk_field(response).value_or("");
  return bytes.size() < sizeof(int64_t) ? 0 : load_big_endian<int64_t>(bytes.data());
}

}  // namespace barnabas::kafka
