#include "broker/group/assignment/catalog.h"

namespace barnabas::group {

// FNV-1a, because the result is stored and must be the same in every process.
int64_t metadata_hash(const std::vector<TopicInfo>& topics) {
  if (topics.empty()) return 0;
  uint64_t hash = 0xcbf29ce484222325;
  const auto mix = [&](uint64_t value) { hash = (hash ^ value) * 0x100000001b3; };
  for (const TopicInfo& topic : topics) {
    for (const char byte : topic.id.view()) mix(static_cast<unsigned char>(byte));
    mix(static_cast<uint32_t>(topic.partitions));
  }
  return static_cast<int64_t>(hash);
}

}  // namespace barnabas::group
