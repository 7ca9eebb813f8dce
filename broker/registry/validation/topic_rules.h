// The topics that validate schemas. One loop follows the metadata, and any thread may ask.

#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "common/mutex.h"
#include "metadata/image.h"
#include "metadata/schema_settings.h"

namespace barnabas::registry {

struct ValidatedTopic {
  std::string name;
  metadata::SchemaRules rules;
};

class TopicRules {
 public:
  void image_changed(const metadata::Image& image, const metadata::Delta& delta);

  bool has_any() const { return has_any_.load(std::memory_order_acquire); }
  // Null if the topic does not validate.
  std::shared_ptr<const ValidatedTopic> find(std::string_view topic) const;

 private:
  void update(const metadata::Image& image, const std::string& topic) REQUIRES(mutex_);

  mutable Mutex mutex_;
  std::map<std::string, std::shared_ptr<const ValidatedTopic>, std::less<>> topics_
      GUARDED_BY(mutex_);
  bool has_seen_image_ GUARDED_BY(mutex_) = false;
  std::atomic<bool> has_any_{false};
};

}  // namespace barnabas::registry
