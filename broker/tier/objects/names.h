// The name of an object in a partition's folder:
//
//   VERSION-EPOCH-OFFSET-RANDOM.log        records from OFFSET on
//   VERSION-EPOCH-OFFSET-RANDOM.manifest   a list of objects that end at OFFSET
//
// A replica wrote it in leader EPOCH for VERSION of the tier. Only that commit can make it part of
// the tier. So an object that a later version or epoch does not refer to is garbage for ever (S43).

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/ids.h"

namespace barnabas::tier {

inline constexpr char kRecordsSuffix[] = ".log";
inline constexpr char kManifestSuffix[] = ".manifest";

struct ObjectName {
  int64_t version = 0;
  LeaderEpoch epoch{0};
  Offset offset{0};

  std::string text(uint64_t random, const char* suffix) const;
  // Reads the last part of `key`, whatever its suffix.
  static std::optional<ObjectName> parse(std::string_view key);
  friend auto operator<=>(const ObjectName&, const ObjectName&) = default;
};

// With its last '/'.
std::string folder_of(std::string_view key);

}  // namespace barnabas::tier
