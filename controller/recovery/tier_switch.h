// Finds the topics that enabled or disabled tiering after the recovered metadata was saved (S80).

#pragma once

#include <cstdint>
#include <string>

#include "controller/recovery/catalogs.h"
#include "metadata/image.h"

namespace barnabas::controller {

struct TierSwitch {
  enum class Kind : uint8_t {
    kNone,
    kEnabled,
    kDisabled,
    kUnknown,  // the topic resumes untiered, and may have had a tier
  };
  Kind kind = Kind::kNone;
  std::string folder = {};  // to import from, if enabled

  // The partition's tier after the switch.
  metadata::Tier applied_to(const metadata::Tier& old, const metadata::TopicPartition& id) const;
};

// `id` need not be in the image. Gives kNone once all partitions have switched.
TierSwitch find_tier_switch(const metadata::Image& image, const Catalogs& catalogs, const Uuid& id);

}  // namespace barnabas::controller
