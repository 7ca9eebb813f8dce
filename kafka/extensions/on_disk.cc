#include "kafka/extensions/on_disk.h"

#include <algorithm>

namespace barnabas::kafka {
namespace {

bool has_tag(const UnknownTags& tags) {
  const auto& all = tags.all();
  return std::ranges::any_of(all, [](const UnknownTag& one) { return one.tag == kOnDiskTag; });
}

}  // namespace

void say_on_disk(UnknownTags& partition) { partition.add({kOnDiskTag, {}}); }
bool says_on_disk(const UnknownTags& partition) { return has_tag(partition); }

void say_listening(UnknownTags& response) { response.add({kOnDiskTag, {}}); }
bool says_listening(const UnknownTags& response) { return has_tag(response); }

}  // namespace barnabas::kafka
