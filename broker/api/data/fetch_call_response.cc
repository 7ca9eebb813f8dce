// FetchCall: writes the response.

#include <utility>

#include "broker/api/addresses.h"
#include "broker/api/data/fetch_call.h"
#include "broker/clients/account.h"
#include "kafka/extensions/on_disk.h"

namespace barnabas::api {

using kafka::ErrorCode;
using kafka::FetchRequest;
using kafka::FetchResponse;

bool FetchCall::belongs_in_response(const FetchItem& item) {
  const partition::FetchResult& answer = item.answer;
  if (!incremental_ || answer.error != ErrorCode::kNone || answer.diverging.has_value() ||
      answer.preferred != kNoBroker || !answer.records.empty()) {
    return true;
  }
  // Resend the log start offset while the follower's is lower: it forgets ours on an epoch change.
  if (replica_.has_value() && item.args.local_start < answer.log_start) return true;
  const SessionPartition& told = session_->partitions()[item.place];
  return told.told_high_watermark != answer.high_watermark ||
         told.told_last_stable != answer.last_stable_offset ||
         told.told_log_start != answer.log_start;
}

void FetchCall::answer_item(FetchItem& item, FetchResponse::PartitionData& out) {
  partition::FetchResult& answer = item.answer;
  out.partition_index = item.index;
  ErrorCode error = answer.error;
  if (error == ErrorCode::kKafkaStorageError && version_ <= 5) {
    error = ErrorCode::kNotLeaderOrFollower;
  }
  out.error_code = code(error);
  out.high_watermark = answer.high_watermark.value();
  out.last_stable_offset = answer.last_stable_offset.value();
  out.log_start_offset = answer.log_start.value();
  out.preferred_read_replica = answer.preferred.value();
  for (const storage::AbortedTransaction& aborted : answer.aborted) {
    auto& named = out.aborted_transactions->emplace_back();
    named.producer_id = aborted.producer.value();
    named.first_offset = aborted.first.value();
  }
  if (!read_committed_) out.aborted_transactions.reset();
  if (version_ >= 12 && answer.diverging.has_value()) {
    out.diverging_epoch.epoch = answer.diverging->epoch.value();
    out.diverging_epoch.end_offset = answer.diverging->end.value();
  }
  const bool moved =
      error == ErrorCode::kNotLeaderOrFollower || error == ErrorCode::kFencedLeaderEpoch;
  if (moved && version_ >= 16 && answer.leader.leader != kNoBroker) {
    out.current_leader.leader_id = answer.leader.leader.value();
    out.current_leader.leader_epoch = answer.leader.epoch.value();
    new_leaders_.push_back(answer.leader.leader);
  }
  if (session_ != nullptr) {
    SessionPartition& told = session_->partitions()[item.place];
    const bool known = error == ErrorCode::kNone;
    told.told_high_watermark = known ? answer.high_watermark : kNoOffset;
    told.told_last_stable = known ? answer.last_stable_offset : kNoOffset;
    told.told_log_start = known ? answer.log_start : kNoOffset;
  }
  if (answer.records.piped()) {
    services_.metrics.zero_copy_bytes.add(static_cast<int64_t>(answer.records.size()));
  }
  out.records = std::move(answer.records);
}

void FetchCall::finish() {
  done_ = true;
  waiter_.reset();
  FetchResponse response;
  if (throttle_ != nullptr) response.throttle_time_ms = charge_throttle();
  if (session_ != nullptr) response.session_id = session_->id();
  if (replica_.has_value() && !incremental_) kafka::say_listening(response.unknown_tags);
  ErrorCode first_error = ErrorCode::kNone;
  for (size_t i = 0; i < items_.size(); ++i) {
    FetchItem& item = items_[(start_ + i) % items_.size()];
    if (!replica_.has_value() && item.at.replica != nullptr) {
      item.at.replica->count_fetch(item.answer);
      if (connection_->account != nullptr && !item.answer.records.empty()) {
        connection_->account->fetched(item.at.id.topic, item.answer.records.size(),
                                      connection_->loop->now());
      }
    }
    if (!belongs_in_response(item)) continue;
    if (first_error == ErrorCode::kNone) first_error = item.answer.error;
    const bool same_topic =
        !response.responses.empty() && response.responses.back().topic_id == item.topic_id &&
        response.responses.back().topic == std::string_view(version_ < 13 ? item.topic : "");
    if (!same_topic) {
      FetchResponse::FetchableTopicResponse& topic = response.responses.emplace_back();
      if (version_ >= 13) topic.topic_id = item.topic_id;
      if (version_ < 13) topic.topic = item.topic;
    }
    answer_item(item, response.responses.back().partitions.emplace_back());
  }
  if (!new_leaders_.empty()) {
    services_.session.with_image([&](const metadata::Image& image) {
      for (BrokerId leader : new_leaders_) {
        add_node_endpoint(image, leader, *connection_, services_.options, response.node_endpoints,
                          texts_);
      }
    });
  }
  // Release the session first, because the client's next request may follow the response at once.
  if (session_ != nullptr) {
    services_.fetch_sessions.finish(session_, connection_->loop->now());
    session_.reset();
  }
  count(first_error);
  responder_.send(response, code(first_error), 64 + 96 * items_.size());
}

void FetchCall::count(ErrorCode error) const {
  const Instant now = connection_->loop->now();
  const Duration waited = parked_ == Instant{} ? Duration::zero() : now - parked_;
  services_.metrics.fetched(by_follower_, code(error), now - received_, waited);
}

void FetchCall::refuse(ErrorCode error, const FetchRequest& message) {
  FetchResponse response;
  response.error_code = code(error);
  // Versions before 7 have no top-level error, and clients before 13 may check only partitions.
  if (version_ < 13 && error == ErrorCode::kClusterAuthorizationFailed) {
    for (const FetchRequest::FetchTopic& topic : message.topics) {
      auto& out = response.responses.emplace_back();
      out.topic = topic.topic;
      for (const FetchRequest::FetchPartition& asked : topic.partitions) {
        auto& partition = out.partitions.emplace_back();
        partition.partition_index = asked.partition;
        partition.error_code = code(error);
        partition.high_watermark = -1;
        partition.records = Buffer();
      }
    }
  }
  count(error);
  responder_.send(response, code(error));
}

}  // namespace barnabas::api
