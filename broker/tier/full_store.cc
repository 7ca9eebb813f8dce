#include "broker/tier/full_store.h"

#include <utility>

#include "metadata/rules/trash.h"

namespace barnabas::tier {
namespace {

// About what a purge frees. Imported objects stay.
uint64_t own_object_bytes(const metadata::TopicImage& topic) {
  uint64_t bytes = 0;
  for (size_t i = 0; i < topic.partitions.size() && topic.partitions[i].tier; ++i) {
    const metadata::TierState& tier = *topic.partitions[i].tier;
    if (tier.foreign_end < tier.end) bytes += static_cast<uint64_t>(tier.bytes);
  }
  return bytes;
}

}  // namespace

std::vector<const metadata::TopicImage*> FullStore::update(const metadata::Image& image,
                                                           const Store::Counts& puts,
                                                           uint64_t wanted_bytes, Instant now) {
  if (absl::IsResourceExhausted(puts.last)) refused_at_ = puts.last_at;
  std::vector<const metadata::TopicImage*> topics;
  if (refused_at_.has_value() && now - *refused_at_ < kRefusalLasts) {
    uint64_t freed = 0;
    for (const metadata::TrashedTopic* trashed : metadata::trashed_topics(image)) {
      const uint64_t bytes = own_object_bytes(trashed->topic);
      if (bytes == 0) continue;
      topics.push_back(&trashed->topic);
      freed += bytes;
      if (freed >= wanted_bytes) break;
    }
  }
  std::optional<Uuid> oldest;
  if (!topics.empty()) oldest = topics.front()->id;
  if (std::exchange(oldest_, oldest) != oldest) since_ = now;
  // Nothing is purged once writes work again.
  if (now - since_ < limit_ || puts.last.ok()) topics.clear();
  return topics;
}

}  // namespace barnabas::tier
