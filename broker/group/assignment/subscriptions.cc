#include "broker/group/assignment/subscriptions.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

namespace barnabas::group {

void sort_unique(std::vector<std::string>& names) {
  if (!std::is_sorted(names.begin(), names.end())) std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
}

const Subscription* Subscriptions::acquire(Subscription subscription) {
  sort_unique(subscription.topics);
  const auto entry = counts_.try_emplace(std::move(subscription), 0).first;
  ++entry->second;
  return &entry->first;
}

void Subscriptions::release(const Subscription* subscription) {
  const auto entry = counts_.find(*subscription);
  CHECK(entry != counts_.end()) << "a subscription was released twice";
  if (--entry->second == 0) counts_.erase(entry);
}

std::vector<std::string> Subscriptions::topic_names() const {
  std::vector<std::string> names;
  for (const auto& [subscription, members] : counts_) {
    names.insert(names.end(), subscription.topics.begin(), subscription.topics.end());
  }
  sort_unique(names);
  return names;
}

}  // namespace barnabas::group
