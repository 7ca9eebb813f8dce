#include "broker/group/consumer/embedded_protocol.h"

#include <algorithm>
#include <deque>

#include "broker/group/state/record_codec.h"
#include "kafka/messages/data.h"

namespace barnabas::group {
namespace {

// Later versions only add fields at the end, and some clients name a version without its fields.
template <class Message>
std::optional<Message> parse_embedded(std::string_view bytes) {
  for (int16_t version = std::min(ByteReader(bytes).read_int16(), Message::kMaxVersion);
       version >= 0; --version) {
    ByteReader in(bytes);
    in.read_int16();
    Message message;
    if (in.ok() && message.read(in, version).ok()) return message;
  }
  return std::nullopt;
}

template <class Topics>
PartitionSet existing_partitions(const Topics& topics, const Catalog& catalog) {
  PartitionSet set;
  for (const auto& named : topics) {
    const std::optional<TopicInfo> topic = catalog.topic_by_name(named.topic);
    if (!topic.has_value()) continue;
    for (const int32_t index : named.partitions) {
      if (index >= 0 && index < topic->partitions) set.push_back({topic->id, index});
    }
  }
  normalize(set);
  return set;
}

}  // namespace

std::optional<EmbeddedSubscription> parse_embedded_subscription(std::string_view bytes,
                                                                const Catalog& catalog) {
  const auto message = parse_embedded<kafka::ConsumerProtocolSubscription>(bytes);
  if (!message.has_value()) return std::nullopt;
  return EmbeddedSubscription{{message->topics.begin(), message->topics.end()},
                              existing_partitions(message->owned_partitions, catalog),
                              owned_text(message->rack_id)};
}

std::optional<EmbeddedAssignment> parse_embedded_assignment(std::string_view bytes,
                                                            const Catalog& catalog) {
  if (bytes.empty()) return EmbeddedAssignment{};
  const auto message = parse_embedded<kafka::ConsumerProtocolAssignment>(bytes);
  if (!message.has_value()) return std::nullopt;
  return EmbeddedAssignment{existing_partitions(message->assigned_partitions, catalog),
                            !message->user_data.value_or("").empty()};
}

std::string encode_embedded_assignment(const PartitionSet& partitions,
                                       std::string_view subscription, const Catalog& catalog) {
  using kafka::ConsumerProtocolAssignment;
  struct Topic {
    Uuid topic_id;
    std::vector<int32_t> partitions;
  };
  std::vector<Topic> topics;
  write_partition_set(partitions, topics);
  ConsumerProtocolAssignment message;
  std::deque<std::string> names;
  for (Topic& topic : topics) {
    std::optional<TopicInfo> info = catalog.topic(topic.topic_id);
    if (!info.has_value()) continue;
    auto& out = message.assigned_partitions.emplace_back();
    out.topic = names.emplace_back(std::move(info->name));
    out.partitions = std::move(topic.partitions);
  }
  // Like the value of a record, it begins with its version.
  return encode_value(message, std::clamp(ByteReader(subscription).read_int16(),
                                          ConsumerProtocolAssignment::kMinVersion,
                                          ConsumerProtocolAssignment::kMaxVersion));
}

}  // namespace barnabas::group
