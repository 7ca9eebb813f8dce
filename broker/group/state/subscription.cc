#include "broker/group/state/subscription.h"

#include "common/bytes.h"
#include "kafka/messages/data.h"

namespace barnabas::group {

std::optional<Topics> subscribed_topics(std::string_view metadata) {
  using kafka::ConsumerProtocolSubscription;
  ByteReader in(metadata);
  const int16_t version = in.read_int16();
  if (!in.ok() || version < ConsumerProtocolSubscription::kMinVersion) return std::nullopt;
  // Later versions add fields behind those of version 0, and some clients leave them out.
  ConsumerProtocolSubscription subscription;
  if (!subscription.read(in, ConsumerProtocolSubscription::kMinVersion).ok()) return std::nullopt;
  Topics topics;
  for (const std::string_view topic : subscription.topics) topics.emplace(topic);
  return topics;
}

}  // namespace barnabas::group
