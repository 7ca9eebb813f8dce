// The topics that validate schemas. One loop follows the metadata, and any thread may ask.

#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/registry/state/store.h"
#include "common/mutex.h"
#include "metadata/image.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::registry {

struct ValidatedTopic {
  std::string name;
  metadata::SchemaRules rules;
};

using ValidatedTopics = std::vector<std::shared_ptr<const ValidatedTopic>>;

// The subject that stands for `subject`: its alias, or itself.
std::string aliased(const Store& store, const std::string& subject);

class TopicRules {
 public:
  void image_changed(const metadata::Image& image, const metadata::Delta& delta);

  bool has_any() const { return has_any_.load(std::memory_order_acquire); }
  // Null if the topic does not validate.
  std::shared_ptr<const ValidatedTopic> find(std::string_view topic) const;
  ValidatedTopics all() const;
  // Grows whenever all() may have changed.
  uint64_t changes() const;

 private:
  void update(const metadata::Image& image, const std::string& topic) REQUIRES(mutex_);

  mutable Mutex mutex_;
  std::map<std::string, std::shared_ptr<const ValidatedTopic>, std::less<>> topics_
      GUARDED_BY(mutex_);
  uint64_t changes_ GUARDED_BY(mutex_) = 0;
  bool has_seen_image_ GUARDED_BY(mutex_) = false;
  std::atomic<bool> has_any_{false};
};

}  // namespace barnabas::registry
