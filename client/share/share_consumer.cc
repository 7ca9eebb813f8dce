#include "client/share/share_consumer.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/random.h"
#include "kafka/errors.h"
#include "kafka/messages/share_acknowledge.h"
#include "kafka/messages/share_fetch.h"
#include "kafka/messages/share_group_heartbeat.h"

namespace barnabas::client {
namespace {

using std::chrono::steady_clock;

constexpr int32_t kFinalEpoch = -1;  // of a member that leaves, and of a session that closes
constexpr int8_t kRecordLimitMode = 1;
constexpr int32_t kMaxFetchBytes = 8 << 20;
constexpr int64_t kMaxAcquiredOffsets = 10'000'000;  // of one partition in one response
constexpr std::chrono::milliseconds kMetadataRetry{100};

// The element for a partition. Partitions must be added in order.
template <class Topics>
auto& add_partition(Topics& topics, const std::pair<Uuid, int32_t>& id) {
  if (topics.empty() || topics.back().topic_id != id.first) {
    topics.emplace_back().topic_id = id.first;
  }
  auto& partition = topics.back().partitions.emplace_back();
  partition.partition_index = id.second;
  return partition;
}

bool is_transient(ErrorCode code) {
  return is_transient_error(code) || kafka::is_retriable(code) ||
         code == ErrorCode::kFencedStateEpoch;
}

// Adds the acquired records to `out`. Every acquired offset starts as a gap in `outcomes`.
absl::Status take_acquired(const kafka::ShareFetchResponse::PartitionData& fetched,
                           const TopicPartition& partition,
                           std::map<int64_t, Acknowledgement>& outcomes,
                           std::vector<ShareRecord>& out) {
  ASSIGN_OR_RETURN(auto decoded, decode_batches(fetched.records.view()));
  std::map<int64_t, int16_t> delivery_counts;
  for (const auto& range : fetched.acquired_records) {
    if (range.first_offset < 0 || range.last_offset < range.first_offset ||
        range.last_offset == INT64_MAX ||
        range.last_offset - range.first_offset > kMaxAcquiredOffsets - std::ssize(outcomes)) {
      return absl::DataLossError("the broker sent an invalid range of acquired offsets");
    }
    for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
      outcomes.emplace_hint(outcomes.end(), offset, Acknowledgement::kGap);
    }
    delivery_counts[range.last_offset] = range.delivery_count;
  }
  for (StoredRecord& record : decoded.records) {
    const auto outcome = outcomes.find(record.offset);
    if (outcome == outcomes.end()) continue;
    outcome->second = Acknowledgement::kRelease;
    const int16_t count = delivery_counts.lower_bound(record.offset)->second;
    out.push_back({.partition = partition, .record = std::move(record), .delivery_count = count});
  }
  return absl::OkStatus();
}

}  // namespace

ShareConsumer::ShareConsumer(BrokerPool& pool, std::string group, std::vector<std::string> topics)
    : pool_(pool),
      group_(std::move(group)),
      topics_(std::move(topics)),
      member_id_(Uuid::make(*system_random()).text()),
      tried_(absl::StrCat("consume as share group ", group_)) {}

// A session ends with its connection.
Problem ShareConsumer::drop_connections(const absl::Status& status) {
  sessions_.clear();
  next_metadata_ = {};
  return pool_.broken(status, tried_);
}

Result<void> ShareConsumer::heartbeat(bool leave) {
  const auto ask = [&](Connection& link) -> absl::StatusOr<CoordinatorReply> {
    kafka::ShareGroupHeartbeatRequest request;
    request.group_id = group_;
    request.member_id = member_id_;
    request.member_epoch = leave ? kFinalEpoch : member_epoch_;
    // With the subscription, the response has the assignment even if an earlier one was lost.
    if (!leave) request.subscribed_topic_names.emplace(topics_.begin(), topics_.end());
    ASSIGN_OR_RETURN(const auto response,
                     link.call<kafka::ShareGroupHeartbeatResponse>(request, pool_.deadline()));
    const auto& body = response.body;
    const auto error = error_of(body);
    if (leave) return CoordinatorReply{.retry = is_transient_error(error_of(body))};
    if (member_epoch_ != 0 &&
        (error == ErrorCode::kUnknownMemberId || error == ErrorCode::kFencedMemberEpoch ||
         error == ErrorCode::kGroupIdNotFound)) {
      member_epoch_ = 0;
      return CoordinatorReply{.retry = true};
    }
    if (error != ErrorCode::kNone) {
      return CoordinatorReply{error_of(body), std::string(body.error_message.value_or(""))};
    }
    member_epoch_ = body.member_epoch;
    next_heartbeat_ = steady_clock::now() + std::chrono::milliseconds(body.heartbeat_interval_ms);
    if (body.assignment.has_value()) {
      assigned_.clear();
      for (const auto& topic : body.assignment->topic_partitions) {
        for (const int32_t index : topic.partitions) assigned_.emplace(topic.topic_id, index);
      }
      next_metadata_ = {};
    }
    return CoordinatorReply{};
  };
  return pool_.ask_coordinator(group_, tried_, ask);
}

Result<void> ShareConsumer::find_leaders() {
  TRY(pool_.any(tried_));
  by_leader_.clear();
  const auto response = pool_.metadata(topics_);
  if (!response.ok()) {
    drop_connections(response.status());
    return {};  // the next poll tries another broker
  }
  size_t found = 0;
  for (const auto& topic : response->body.topics) {
    names_[topic.topic_id] = std::string(topic.name.value_or(""));
    for (const auto& partition : topic.partitions) {
      const PartitionId id{topic.topic_id, partition.partition_index};
      if (partition.leader_id < 0 || !assigned_.contains(id)) continue;
      by_leader_[partition.leader_id].insert(id);
      ++found;
    }
  }
  next_metadata_ =
      found == assigned_.size() ? Deadline::max() : steady_clock::now() + kMetadataRetry;
  return {};
}

Result<std::vector<ShareRecord>> ShareConsumer::poll(int32_t max_records) {
  acquired_.clear();
  if (steady_clock::now() >= next_heartbeat_) TRY(heartbeat(/*leave=*/false));
  if (steady_clock::now() >= next_metadata_) TRY(find_leaders());
  if (by_leader_.empty()) {
    pool_.pause();
    return std::vector<ShareRecord>();
  }
  auto next = by_leader_.upper_bound(last_broker_);
  if (next == by_leader_.end()) next = by_leader_.begin();
  last_broker_ = next->first;
  return fetch(next->first, next->second, max_records);
}

Result<std::vector<ShareRecord>> ShareConsumer::fetch(int32_t broker,
                                                      const std::set<PartitionId>& partitions,
                                                      int32_t max_records) {
  Session& session = sessions_[broker];
  kafka::ShareFetchRequest request;
  request.group_id = group_;
  request.member_id = member_id_;
  request.share_session_epoch = session.epoch;
  // A wait at an idle broker delays the others.
  request.max_wait_ms = static_cast<int32_t>(kFetchWait.count()) / (by_leader_.size() > 1 ? 10 : 1);
  request.min_bytes = 1;
  request.max_bytes = kMaxFetchBytes;
  request.max_records = max_records;
  request.batch_size = max_records;
  request.share_acquire_mode = kRecordLimitMode;
  for (const PartitionId& id : partitions) {
    if (!session.partitions.contains(id)) add_partition(request.topics, id);
  }
  for (const PartitionId& id : session.partitions) {
    if (partitions.contains(id)) continue;
    auto& forgotten = request.forgotten_topics_data.emplace_back();
    forgotten.topic_id = id.first;
    forgotten.partitions = {id.second};
  }
  std::vector<ShareRecord> records;
  const auto response = pool_.ask_broker<kafka::ShareFetchResponse>(broker, request);
  if (!response.ok()) {
    const Problem problem = drop_connections(response.status());
    if (absl::IsUnimplemented(response.status())) return problem;
    pool_.pause();
    return records;
  }
  if (const ErrorCode code = error_of(response->body); code != ErrorCode::kNone) {
    sessions_.erase(broker);
    if (!is_transient(code)) {
      return problem_of(code, response->body.error_message.value_or(""), tried_, group_);
    }
    pool_.pause();
    return records;
  }
  session.advance();
  session.partitions = partitions;
  bool has_moved = false;
  for (const auto& topic : response->body.responses) {
    for (const auto& fetched : topic.partitions) {
      const TopicPartition partition{names_[topic.topic_id], fetched.partition_index};
      if (error_of(fetched) != ErrorCode::kNone && !is_transient(error_of(fetched))) {
        return problem_of(error_of(fetched), fetched.error_message.value_or(""), tried_,
                          partition.topic);
      }
      has_moved |= error_of(fetched) != ErrorCode::kNone;
      if (fetched.acquired_records.empty()) continue;
      const absl::Status status = take_acquired(
          fetched, partition, acquired_[{topic.topic_id, fetched.partition_index}], records);
      if (status.ok()) continue;
      return Problem{ExitCode::kFailed, tried_, std::string(status.message()),
                     "the log or the response is damaged",
                     absl::StrCat("barnabas verify ", partition.topic)};
    }
  }
  if (has_moved) {
    next_metadata_ = {};
    if (acquired_.empty()) pool_.pause();
  }
  return records;
}

Result<void> ShareConsumer::acknowledge(const std::vector<ShareRecord>& records) {
  if (acquired_.empty()) return {};
  std::map<TopicPartition, Outcomes*> by_name;
  for (auto& [id, outcomes] : acquired_) by_name[{names_[id.first], id.second}] = &outcomes;
  for (const ShareRecord& each : records) {
    by_name.at(each.partition)->at(each.record.offset) = each.outcome;
  }
  Session& session = sessions_[last_broker_];
  kafka::ShareAcknowledgeRequest request;
  request.group_id = group_;
  request.member_id = member_id_;
  request.share_session_epoch = session.epoch;
  for (const auto& [id, outcomes] : std::exchange(acquired_, {})) {
    auto& batches = add_partition(request.topics, id).acknowledgement_batches;
    for (const auto& [offset, outcome] : outcomes) {
      const auto type = static_cast<int8_t>(outcome);
      if (batches.empty() || batches.back().last_offset + 1 != offset ||
          batches.back().acknowledge_types[0] != type) {
        batches.emplace_back().first_offset = offset;
        batches.back().acknowledge_types = {type};
      }
      batches.back().last_offset = offset;
    }
  }
  const auto response = pool_.ask_broker<kafka::ShareAcknowledgeResponse>(last_broker_, request);
  if (!response.ok()) return drop_connections(response.status());
  if (error_of(response->body) != ErrorCode::kNone) {
    sessions_.erase(last_broker_);
    return problem_of(error_of(response->body), response->body.error_message.value_or(""), tried_,
                      group_);
  }
  session.advance();
  for (const auto& topic : response->body.responses) {
    for (const auto& partition : topic.partitions) {
      if (error_of(partition) == ErrorCode::kNone) continue;
      return problem_of(error_of(partition), partition.error_message.value_or(""), tried_,
                        names_[topic.topic_id]);
    }
  }
  return {};
}

Result<ShareConsumer::End> ShareConsumer::consume(const Limits& limits,
                                                  const Callbacks& callbacks) {
  Deadline last_record = steady_clock::now();
  for (int64_t left = limits.max_records; left > 0;) {
    if (callbacks.stopped()) return End::kStopped;
    TRY_ASSIGN(std::vector<ShareRecord> records,
               poll(static_cast<int32_t>(std::min(left, kMaxPollRecords))));
    for (ShareRecord& record : records) {
      if (left == 0 || callbacks.stopped()) break;
      record.outcome = callbacks.process(record);
      --left;
    }
    const bool flushed = callbacks.flush();
    for (ShareRecord& record : records) {
      if (!flushed) record.outcome = Acknowledgement::kRelease;
    }
    if (const auto result = acknowledge(records); !result) callbacks.unconfirmed(result.error());
    if (!flushed) return End::kStopped;
    const Deadline now = steady_clock::now();
    if (!records.empty()) {
      last_record = now;
    } else if (limits.max_idle.has_value() && std::chrono::floor<std::chrono::milliseconds>(
                                                  now - last_record) >= *limits.max_idle) {
      return End::kIdle;
    }
  }
  return End::kMaxRecords;
}

Result<ShareConsumer::End> ShareConsumer::run(const Limits& limits, const Callbacks& callbacks) {
  Result<End> end = consume(limits, callbacks);
  close();
  return end;
}

void ShareConsumer::close() {
  for (const auto& [broker, session] : std::exchange(sessions_, {})) {
    if (session.epoch == 0) continue;
    kafka::ShareAcknowledgeRequest request;
    request.group_id = group_;
    request.member_id = member_id_;
    request.share_session_epoch = kFinalEpoch;
    pool_.ask_broker<kafka::ShareAcknowledgeResponse>(broker, request).IgnoreError();
  }
  // If this fails, the member's session times out.
  if (member_epoch_ != 0) static_cast<void>(heartbeat(/*leave=*/true));
  member_epoch_ = 0;
}

}  // namespace barnabas::client
