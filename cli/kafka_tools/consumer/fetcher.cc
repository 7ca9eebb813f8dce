#include "cli/kafka_tools/consumer/fetcher.h"

#include <absl/strings/str_cat.h>

namespace barnabas::cli::kafka_tools {

bool Fetcher::reset_recreated_topics() {
  bool any = false;
  for (auto& [partition, position] : positions_) {
    const auto topic = metadata_.topics().find(partition.topic);
    if (topic == metadata_.topics().end() || position.topic_id.is_none() ||
        position.topic_id == topic->second.id)
      continue;
    network_.warn("topic " + partition.topic + " was recreated");
    // All its records came after this consumer had started, so "latest" must not skip them.
    position = options_.reset == OffsetReset::kLatest
                   ? FetchPosition{FetchPosition::Source::kTimestamp, client::kAtStart}
                   : FetchPosition{FetchPosition::Source::kResetPolicy};
    any = true;
  }
  return any;
}

void Fetcher::send_fetches() {
  std::map<int32_t, std::vector<client::FetchTarget>> by_broker;
  const client::Deadline now = steady_now();
  for (auto& [partition, position] : positions_) {
    if (!position.known() || now < position.retry_at) continue;
    const auto* leader = metadata_.find_leader(partition);
    if (leader == nullptr) continue;
    position.topic_id = leader->topic_id;
    use_topic_ids_ &= !leader->topic_id.is_none();
    if (!network_.brokers().contains(position.read_replica)) position.read_replica = -1;
    const int32_t broker = position.read_replica < 0 ? leader->id : position.read_replica;
    if (flights_.contains(broker) || buffer_.holds_data_of(broker)) continue;
    client::FetchTarget target{partition, position.offset,
                               std::max(options_.partition_max_bytes, 1), position.topic_id};
    // A stale leader must reject the fetch, and not call the offset out of range.
    target.leader_epoch = std::max(leader->epoch, position.epoch);
    // Detects truncation. Brokers without topic ids lack the field.
    if (broker == leader->id && !leader->topic_id.is_none())
      target.last_fetched_epoch = position.epoch;
    by_broker[broker].push_back(std::move(target));
  }
  for (auto& [broker, targets] : by_broker) send_fetch(broker, targets);
}

// By name, a fetch would read a recreated topic from the old topic's offset.
void Fetcher::send_fetch(int32_t broker, std::vector<client::FetchTarget>& targets) {
  constexpr int16_t kWithTopicNames = 12;
  constexpr int16_t kWithTopicIds = 13;
  std::ranges::rotate(targets, std::ranges::upper_bound(targets, last_served_[broker], {},
                                                        &client::FetchTarget::partition));
  Flight& flight = flights_[broker];
  for (const client::FetchTarget& target : targets) {
    if (use_topic_ids_) flight.names[target.topic_id] = target.partition.topic;
    flight.offsets[target.partition] = target.offset;
  }
  const kafka::FetchRequest request = client::fetch_request(
      targets, {.isolation = options_.isolation(),
                .min_bytes = options_.fetch_min_bytes,
                .max_wait_ms = static_cast<int32_t>(options_.fetch_max_wait.count()),
                .max_bytes = std::max(options_.fetch_max_bytes, 1),
                .rack = options_.rack.has_value() ? *options_.rack : std::string_view()});
  flight.response =
      network_.start(network_.brokers().at(broker), request,
                     use_topic_ids_ ? kWithTopicIds : kWithTopicNames, options_.fetch_max_wait);
}

Result<void> Fetcher::collect_responses() {
  for (auto next = flights_.begin(); next != flights_.end();) {
    const auto flight = next++;
    if (!has_finished(flight->second.response)) continue;
    const auto done = flights_.extract(flight);
    TRY(collect(done.key(), done.mapped()));
  }
  return {};
}

FetchPosition* Fetcher::position_in(const Flight& flight, const TopicPartition& partition) {
  const auto asked = flight.offsets.find(partition);
  const auto found = positions_.find(partition);
  if (asked == flight.offsets.end() || found == positions_.end()) return nullptr;
  return found->second.known() && found->second.offset == asked->second ? &found->second : nullptr;
}

void Fetcher::retry_at_leader(FetchPosition& position) {
  position.read_replica = -1;
  position.retry_at = steady_now() + kConsumerBackoff;
  metadata_.refresh_soon();
}

Result<void> Fetcher::collect(int32_t broker, Flight& flight) {
  const auto response = flight.response.get();
  TRY(network_.check(without_value(response)));
  if (!response || is_worth_retrying(error_of(response->body))) {
    for (const auto& [partition, offset] : flight.offsets) {
      if (FetchPosition* position = position_in(flight, partition)) retry_at_leader(*position);
    }
    return {};
  }
  TRY(check_code(error_of(response->body), {}));
  // A client over its quota must pause. It could otherwise go on with another connection.
  const client::Deadline resume =
      steady_now() + ConsumerOptions::Time(response->body.throttle_time_ms);
  for (const auto& [partition, offset] : flight.offsets) {
    if (FetchPosition* position = position_in(flight, partition)) position->retry_at = resume;
  }
  for (const auto& topic : response->body.responses) {
    use_topic_ids_ &= !topic.topic_id.is_none();  // Kafka 2.8 and 3.0 have ids only in Metadata
    const std::string name =
        flight.names.empty() ? std::string(topic.topic) : flight.names[topic.topic_id];
    for (const auto& data : topic.partitions) {
      const TopicPartition partition{name, data.partition_index};
      FetchPosition* position = position_in(flight, partition);
      if (position != nullptr) TRY(accept(broker, partition, *position, data));
    }
  }
  return {};
}

Result<void> Fetcher::accept(int32_t broker, const TopicPartition& partition,
                             FetchPosition& position,
                             const kafka::FetchResponse::PartitionData& data) {
  using enum FetchPosition::Source;
  const ErrorCode code = error_of(data);
  const bool out_of_range = code == ErrorCode::kOffsetOutOfRange;
  const int64_t end = data.diverging_epoch.end_offset;
  const bool truncated = code == ErrorCode::kNone && end >= 0 && end < position.offset;
  if (is_worth_retrying(code) || code == ErrorCode::kUnknownTopicOrPartition ||
      code == ErrorCode::kUnknownTopicId || code == ErrorCode::kInconsistentTopicId ||
      (out_of_range && position.read_replica >= 0)) {
    retry_at_leader(position);
  } else if ((out_of_range && position.epoch >= 0) ||
             (code == ErrorCode::kNone && end >= position.offset)) {
    position.epoch = -1;  // the leader does not know the epoch, but the offset may be valid
  } else if (out_of_range || truncated) {
    network_.warn(absl::StrCat("offset ", position.offset, " of ", partition.topic, "-",
                               partition.partition,
                               truncated ? " was truncated" : " is out of range"));
    position = truncated && options_.reset != OffsetReset::kNone
                   ? FetchPosition{kKnown, end, data.diverging_epoch.epoch, position.topic_id}
                   : FetchPosition{kResetPolicy, position.offset};
  } else if (code != ErrorCode::kNone) {
    return topic_error(code, partition.topic);
  } else if (data.records.has_value() && !data.records->view().empty()) {
    last_served_[broker] = partition;
    return buffer_.add(broker, partition, position.offset,
                       client::batches_in(data, options_.isolation()));
  } else if (data.preferred_read_replica >= 0) {
    position.read_replica = data.preferred_read_replica;
    if (!network_.brokers().contains(position.read_replica)) retry_at_leader(position);
  }
  return {};
}

}  // namespace barnabas::cli::kafka_tools
