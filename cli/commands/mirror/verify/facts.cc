#include "cli/commands/mirror/verify/facts.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include "metadata/settings/schema_settings.h"

namespace barnabas::cli::verify {

bool TopicFacts::setting_has(const char* key, const char* word) const {
  const auto found = settings.find(key);
  return found != settings.end() && absl::StrContains(found->second, word);
}

bool Facts::is_moving(const std::string& topic) const {
  const auto found = mirror.copies.find(topic);
  return found == mirror.copies.end() || !found->second.is_promoted;
}

const TopicFacts* Facts::original(const std::string& topic) const {
  const auto found = source.topics.find(topic);
  if (found == source.topics.end()) return nullptr;
  const auto copied = mirror.copies.find(topic);
  const bool is_replaced = copied != mirror.copies.end() && !copied->second.source_id.is_none() &&
                           !found->second.id.is_none() &&
                           copied->second.source_id != found->second.id;
  return is_replaced ? nullptr : &found->second;
}

const TopicFacts* Facts::copy(const std::string& topic) const {
  const auto found = here.topics.find(name_here(topic));
  return found != here.topics.end() && mirror.copies.contains(topic) ? &found->second : nullptr;
}

bool Facts::copies_schemas() const {
  const std::string topic = metadata::kSchemasTopic;
  if (!mirror.link.prefix.empty()) return false;
  if (mirror.copies.contains(topic)) return is_moving(topic);
  return mirror.link.state != metadata::MirrorLink::State::kPromoted &&
         metadata::MirrorSelection(mirror.link).has_topic(topic) && source.topics.contains(topic) &&
         !here.topics.contains(topic) && !mirror.own_topics.contains(topic);
}

bool Facts::awaits_schemas() const {
  return copies_schemas() && !mirror.chosen.empty() &&
         !mirror.chosen.contains(metadata::kSchemasTopic);
}

std::vector<std::string> compared_topics(const Facts& facts) {
  const MirrorFacts& mirror = facts.mirror;
  std::set<std::string> names;
  for (const auto& [name, copy] : mirror.copies) {
    if (copy.is_promoted && mirror.purpose == Purpose::kPromote) continue;
    if (mirror.chosen.empty() || mirror.chosen.contains(name)) names.insert(name);
  }
  if (mirror.chosen.empty() && mirror.link.state != metadata::MirrorLink::State::kPromoted) {
    const metadata::MirrorSelection selection(mirror.link);
    for (const auto& [name, topic] : facts.source.topics) {
      if (!mirror.copies.contains(name) && selection.has_topic(name)) names.insert(name);
    }
  }
  return {names.begin(), names.end()};
}

PartitionFacts partition_of(const TopicFacts* topic, int32_t index) {
  if (topic == nullptr || index < 0 || index >= std::ssize(topic->partitions)) return {};
  return topic->partitions[static_cast<size_t>(index)];
}

std::string partition_name(const std::string& topic, int32_t index) {
  return absl::StrCat(topic, "-", index);
}

}  // namespace barnabas::cli::verify
