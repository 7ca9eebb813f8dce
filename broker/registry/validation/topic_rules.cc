#include "broker/registry/validation/topic_rules.h"

#include <utility>

#include "broker/registry/state/names.h"

namespace barnabas::registry {

std::string aliased(const Store& store, const std::string& subject) {
  const Config* config = store.config(subject);
  if (config == nullptr || config->alias().empty()) return subject;
  return qualify(context_of(subject), config->alias());
}

void TopicRules::image_changed(const metadata::Image& image, const metadata::Delta& delta) {
  const MutexLock lock(mutex_);
  if (!std::exchange(has_seen_image_, true) || delta.whole) {
    topics_.clear();
    ++changes_;
    for (const auto& [resource, values] : image.all_configs()) {
      if (resource.first == metadata::ResourceType::kTopic) update(image, resource.second);
    }
  }
  for (const auto& [type, name] : delta.configs) {
    if (type == metadata::ResourceType::kTopic) update(image, name);
  }
  for (const auto& [id, name] : delta.removed_topics) update(image, name);
  has_any_.store(!topics_.empty(), std::memory_order_release);
}

void TopicRules::update(const metadata::Image& image, const std::string& topic) {
  const metadata::ConfigMap* own = image.configs(metadata::ResourceType::kTopic, topic);
  metadata::SchemaRules rules;
  if (own != nullptr) rules = metadata::schema_rules(*own);
  if (rules.is_enabled()) {
    topics_[topic] = std::make_shared<ValidatedTopic>(ValidatedTopic{topic, std::move(rules)});
    ++changes_;
  } else {
    changes_ += topics_.erase(topic);
  }
}

ValidatedTopics TopicRules::all() const {
  const MutexLock lock(mutex_);
  ValidatedTopics all;
  for (const auto& [name, topic] : topics_) all.push_back(topic);
  return all;
}

uint64_t TopicRules::changes() const {
  const MutexLock lock(mutex_);
  return changes_;
}

std::shared_ptr<const ValidatedTopic> TopicRules::find(std::string_view topic) const {
  if (!has_any()) return nullptr;
  const MutexLock lock(mutex_);
  const auto found = topics_.find(topic);
  return found == topics_.end() ? nullptr : found->second;
}

}  // namespace barnabas::registry
