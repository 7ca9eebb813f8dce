#include "cli/kafka_tools/consumer/classic_messages.h"

#include "client/kafka_admin/group_messages.h"
#include "kafka/messages/data.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr int16_t kEmbeddedVersion = 3;

template <class Topics>
void list_by_topic(const PartitionSet& partitions, Topics& topics) {
  for (const TopicPartition& one : partitions) {
    if (topics.empty() || topics.back().topic != one.topic) topics.emplace_back().topic = one.topic;
    topics.back().partitions.push_back(one.partition);
  }
}

template <class Message>
std::string with_version(const Message& message) {
  kafka::MessageWriter out;
  out.write_int16(kEmbeddedVersion);
  message.write_fields(out, kEmbeddedVersion);
  return flatten(out.finish());
}

}  // namespace

std::string encode_subscription(std::string_view assignor, const Subscriber& member,
                                const std::optional<std::string>& rack) {
  kafka::ConsumerProtocolSubscription message;
  message.topics.assign(member.topics.begin(), member.topics.end());
  message.generation_id = member.generation;
  message.rack_id = rack;
  list_by_topic(member.owned, message.owned_partitions);
  if (assignor != "sticky") return with_version(message);
  // An eager member owns nothing when it joins. Its user data has the last assignment.
  kafka::MessageWriter out;
  out.write_structs(std::exchange(message.owned_partitions, {}), false, kEmbeddedVersion);
  out.write_int32(member.generation);
  const std::string previous = flatten(out.finish());
  message.user_data = previous;
  return with_version(message);
}

Result<Subscriber> decode_subscription(std::string_view assignor, std::string_view bytes) {
  ByteReader in(bytes);
  kafka::ConsumerProtocolSubscription message;
  const int16_t version = in.read_int16();
  message.read_fields(in,
                      std::clamp<int16_t>(version, 0, kEmbeddedVersion));  // later ones only append
  if (!in.ok()) return tool_error("a member of the group sent a malformed subscription");
  Subscriber out;
  for (const std::string_view topic : message.topics) out.topics.emplace(topic);
  out.generation = message.generation_id;
  if (assignor == "sticky" && message.user_data.has_value()) {
    // The user data starts like an assignment without its version.
    out.owned = decode_assignment(std::string(2, '\0').append(*message.user_data));
  }
  for (const auto& topic : message.owned_partitions) {
    for (const int32_t index : topic.partitions)
      out.owned.insert({std::string(topic.topic), index});
  }
  return out;
}

std::string encode_assignment(const PartitionSet& partitions) {
  kafka::ConsumerProtocolAssignment message;
  list_by_topic(partitions, message.assigned_partitions);
  return with_version(message);
}

PartitionSet decode_assignment(std::string_view bytes) {
  PartitionSet out;
  for (const auto& [topic, indexes] : client::parse_assignment(bytes)) {
    for (const int32_t index : indexes) out.insert({topic, index});
  }
  return out;
}

}  // namespace barnabas::cli::kafka_tools
