#include "broker/tier/objects/names.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <vector>

namespace barnabas::tier {

std::string ObjectName::text(uint64_t random, const char* suffix) const {
  return absl::StrCat(version, "-", epoch.value(), "-", offset.value(), "-",
                      absl::Hex(random, absl::kZeroPad16), suffix);
}

std::optional<ObjectName> ObjectName::parse(std::string_view key) {
  const std::vector<std::string> parts =
      absl::StrSplit(std::string(key.substr(key.rfind('/') + 1)), absl::MaxSplits('-', 3));
  int64_t version = 0;
  int32_t epoch = 0;
  int64_t offset = 0;
  if (parts.size() != 4 || !absl::SimpleAtoi(parts[0], &version) ||
      !absl::SimpleAtoi(parts[1], &epoch) || !absl::SimpleAtoi(parts[2], &offset)) {
    return std::nullopt;
  }
  return ObjectName{version, LeaderEpoch{epoch}, Offset{offset}};
}

std::string folder_of(std::string_view key) {
  return std::string(key.substr(0, key.rfind('/') + 1));
}

}  // namespace barnabas::tier
