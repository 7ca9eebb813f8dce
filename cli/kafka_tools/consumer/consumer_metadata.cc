#include "cli/kafka_tools/consumer/consumer_metadata.h"

#include <absl/strings/str_cat.h>

#include "kafka/messages/metadata.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr std::chrono::milliseconds kMinMetadataAge{100};
constexpr int16_t kMetadataVersion = 12;

}  // namespace

Result<void> ConsumerMetadata::refresh_if_due() {
  return steady_now() < due_ ? Result<void>() : refresh();
}

void ConsumerMetadata::refresh_soon() { due_ = refreshed_ + kMinMetadataAge; }

Result<void> ConsumerMetadata::track(const std::set<std::string>& topics) {
  tracked_ = topics;
  return refresh();
}

Result<void> ConsumerMetadata::refresh() {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = options_.auto_create_topics;
  if (options_.includes) {
    request.topics.reset();
  } else {
    tracked_.insert(options_.topic);
    for (const std::string& topic : tracked_) request.topics->emplace_back().name = topic;
  }
  TRY_ASSIGN(const auto response, network_.ask_any(request, kMetadataVersion));
  ++version_;
  refreshed_ = steady_now();
  due_ = refreshed_ + std::max(options_.metadata_max_age, kMinMetadataAge);
  if (response.body.brokers.empty()) {  // the broker is starting
    refresh_soon();
    return {};
  }
  std::map<int32_t, std::string> brokers;
  for (const auto& broker : response.body.brokers) {
    brokers[broker.node_id] =
        to_string(Endpoint{std::string(broker.host), static_cast<uint16_t>(broker.port)});
  }
  network_.set_brokers(std::move(brokers));
  topics_.clear();
  subscription_.clear();
  for (const auto& topic : response.body.topics) {
    const std::string name(topic.name.value_or(""));
    const bool hidden = topic.is_internal && options_.exclude_internal_topics;
    const bool subscribed =
        options_.includes ? !hidden && options_.includes(name) : name == options_.topic;
    if (subscribed) subscription_.insert(name);
    const ErrorCode code = error_of(topic);
    if (code == ErrorCode::kNone) {
      Topic& known = topics_[name] = {topic.topic_id, {}};
      for (const auto& one : topic.partitions) {
        known.leaders[one.partition_index] = {one.leader_id, one.leader_epoch, topic.topic_id};
      }
    } else if (is_worth_retrying(code) || code == ErrorCode::kUnknownTopicOrPartition ||
               code == ErrorCode::kInvalidReplicationFactor) {
      network_.warn(absl::StrCat("waiting for topic ", name, ": ", client::code_text(code)));
      refresh_soon();
    } else if (subscribed) {
      return topic_error(code, name);
    }
  }
  return {};
}

const ConsumerMetadata::Leader* ConsumerMetadata::find_leader(const TopicPartition& partition) {
  if (const auto topic = topics_.find(partition.topic); topic != topics_.end()) {
    const auto leader = topic->second.leaders.find(partition.partition);
    if (leader == topic->second.leaders.end()) {
      network_.warn(
          absl::StrCat("waiting for partition ", partition.partition, " of ", partition.topic));
    } else if (network_.brokers().contains(leader->second.id)) {
      return &leader->second;
    }
  }
  refresh_soon();
  return nullptr;
}

}  // namespace barnabas::cli::kafka_tools
