// Brokers that were decommissioned. Their data directories may not register again, so a service
// manager or an old machine cannot bring them back. A broker with a new directory may reuse the id.

#pragma once

#include <string>

#include "metadata/image.h"

namespace barnabas::metadata {

inline bool was_retired(const Image& image, BrokerId id) {
  return image.configs(ResourceType::kRetiredBroker, std::to_string(id.value())) != nullptr;
}

inline bool is_retired_directory(const Image& image, BrokerId id, const Uuid& directory) {
  const ConfigMap* retired =
      image.configs(ResourceType::kRetiredBroker, std::to_string(id.value()));
  return retired != nullptr && retired->contains(directory.text());
}

}  // namespace barnabas::metadata
