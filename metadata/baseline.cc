#include "metadata/baseline.h"

#include <charconv>
#include <format>

namespace barnabas::metadata {

proto::Record migration_record() {
  proto::Record record;
  record.mutable_feature_level()->set_name(kMetadataVersion);
  record.mutable_feature_level()->set_level(kOldestMetadataVersion);
  return record;
}

std::string describe_ways_up(int32_t level) {
  return std::format(
      "The cluster has metadata.version {}, and this release needs {}. Either upgrade all nodes to "
      "0.2.0 first and run barnabas upgrade finalize, or stop all nodes and start them with this "
      "release, which then migrates the data",
      level, kOldestMetadataVersion);
}

std::string describe_unsupported(std::string_view feature, int32_t level, int32_t min,
                                 int32_t max) {
  return std::format("The cluster uses {} {}; this broker understands {} to {}.", feature, level,
                     min, max);
}

std::optional<int32_t> level_in_refusal(std::string_view refusal) {
  constexpr std::string_view kStart = "The cluster uses metadata.version ";
  if (!refusal.starts_with(kStart)) return std::nullopt;
  refusal.remove_prefix(kStart.size());
  int32_t level = 0;
  const auto parsed = std::from_chars(refusal.data(), refusal.data() + refusal.size(), level);
  return parsed.ec == std::errc() ? std::optional(level) : std::nullopt;
}

std::string explain_refusal(std::string_view refusal) {
  const int32_t level = level_in_refusal(refusal).value_or(kOldestMetadataVersion);
  return level < kOldestMetadataVersion ? describe_ways_up(level) : std::string(refusal);
}

}  // namespace barnabas::metadata
