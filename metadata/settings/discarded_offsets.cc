#include "metadata/settings/discarded_offsets.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <cstdint>
#include <utility>

namespace barnabas::metadata {

absl::StatusOr<std::vector<DiscardedOffsets>> parse_discarded_offsets(std::string_view text) {
  using Halves = std::pair<std::string, std::string>;
  std::vector<DiscardedOffsets> ranges;
  const std::vector<std::string> entries =
      absl::StrSplit(std::string(text), ',', absl::SkipWhitespace());
  for (const std::string& entry : entries) {
    const Halves parts = absl::StrSplit(entry, absl::MaxSplits(':', 1));
    const Halves offsets = absl::StrSplit(parts.second, absl::MaxSplits('-', 1));
    int32_t partition = 0;
    int64_t first = 0;
    int64_t last = 0;
    if (!absl::SimpleAtoi(parts.first, &partition) || !absl::SimpleAtoi(offsets.first, &first) ||
        !absl::SimpleAtoi(offsets.second, &last) || partition < 0 || last < first) {
      return absl::InvalidArgumentError(absl::StrCat(
          "Invalid value ", entry, " for configuration ", std::string(kDiscardDamagedOffsets),
          ": expected PARTITION:FIRST-LAST, such as 0:120-139"));
    }
    ranges.push_back({PartitionIndex{partition}, Offset{first}, Offset{last}});
  }
  return ranges;
}

std::vector<DiscardedOffsets> discarded_offsets(const Image& image, const std::string& topic,
                                                PartitionIndex partition) {
  const ConfigMap* configs = image.configs(ResourceType::kTopic, topic);
  if (configs == nullptr) return {};
  const auto setting = configs->find(std::string(kDiscardDamagedOffsets));
  if (setting == configs->end()) return {};
  auto ranges = parse_discarded_offsets(setting->second).value_or(std::vector<DiscardedOffsets>());
  std::erase_if(ranges, [&](const auto& range) { return range.partition != partition; });
  return ranges;
}

std::string discard_command(const std::string& topic, const std::vector<DiscardedOffsets>& ranges) {
  std::string command =
      absl::StrCat("barnabas topic alter ", topic, " -c ", std::string(kDiscardDamagedOffsets));
  for (const DiscardedOffsets& range : ranges) {
    absl::StrAppend(&command, &range == ranges.data() ? "=" : ",", range.partition.value(), ":",
                    range.first.value(), "-", range.last.value());
  }
  return command;
}

}  // namespace barnabas::metadata
