// The state of the topic _schemas in the metadata.

#pragma once

#include <optional>
#include <string>

#include "common/clock.h"
#include "common/transport.h"
#include "metadata/image.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::registry {

struct TopicState {
  bool is_known = false;  // the broker has metadata
  Uuid id;                // none: the topic does not exist
  BrokerId leader = kNoBroker;
  LeaderEpoch epoch = kNoLeaderEpoch;
  std::optional<Endpoint> leader_address;
  metadata::SchemasOwner owner = metadata::SchemasOwner::kAuto;
  size_t max_batch_bytes = SIZE_MAX;
  Duration tombstone_life = Duration::max();
  std::string unfit;  // why nothing may be appended to it; empty: it is fit
  bool is_mirrored = false;
  bool is_copy = false;  // also after the promotion
  std::string risk;      // how it could lose what was acknowledged

  bool exists() const { return !id.is_none(); }
};

// `listener` is the inter-broker listener, and `replication` the wanted number of replicas.
TopicState topic_state(const metadata::Image& image, const std::string& listener,
                       int32_t replication);

}  // namespace barnabas::registry
