#include "tests/simulation/shares/share_member.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/share_acknowledge.h"
#include "kafka/messages/share_group_heartbeat.h"
#include "kafka/records/record.h"

namespace barnabas::simulation {
namespace {

using std::chrono::milliseconds;

constexpr Duration kShareRequestLimit = std::chrono::seconds(3);
constexpr Duration kShareRetry = milliseconds(100);
constexpr auto kDisconnected = static_cast<int16_t>(kafka::ErrorCode::kNetworkException);

template <class Response>
int16_t error_of(const absl::StatusOr<const Response*>& response) {
  return response.ok() ? (*response)->error_code : kDisconnected;
}

}  // namespace

ShareMember::ShareMember(std::unique_ptr<Client> client, std::string id, DeliveryLedger& ledger)
    : client_(std::move(client)),
      id_(std::move(id)),
      ledger_(ledger),
      record_limit_(client_->random().chance(50)) {
  client_->follow(kTopic);
  client_->on_refreshed([this] { serve_sessions(); });
  find_coordinator();
}

void ShareMember::later(Duration delay, Task task) {
  client_->loop().after(delay, [alive = std::weak_ptr(alive_), task = std::move(task)]() mutable {
    if (!alive.expired()) task();
  });
}

// ---- Membership ----

void ShareMember::find_coordinator() {
  kafka::FindCoordinatorRequest message;
  message.coordinator_keys = {kGroup};
  client_->ask<kafka::FindCoordinatorResponse>(
      kNoBroker, message, kShareRequestLimit, [this](const auto& response) {
        if (!response.ok() || (*response)->coordinators.at(0).error_code != 0) {
          trouble_ = "no coordinator";
          client_->ask_another();
          return later(kShareRetry, [this] { find_coordinator(); });
        }
        const auto& found = (*response)->coordinators[0];
        coordinator_ = BrokerId(found.node_id);
        client_->knows(coordinator_, {std::string(found.host), static_cast<uint16_t>(found.port)});
        heartbeat();
      });
}

void ShareMember::heartbeat() {
  kafka::ShareGroupHeartbeatRequest message;
  message.group_id = kGroup;
  message.member_id = id_;
  message.member_epoch = member_epoch_;
  if (member_epoch_ == 0) message.subscribed_topic_names = std::vector<std::string_view>{kTopic};
  client_->ask<kafka::ShareGroupHeartbeatResponse>(
      coordinator_, message, kShareRequestLimit, [this](const auto& response) {
        if (const int16_t error = error_of(response); error != 0) {
          trouble_ = absl::StrCat("heartbeat error ", error);
          member_epoch_ = 0;
          client_->ask_another();
          return later(kShareRetry, [this] { find_coordinator(); });
        }
        member_epoch_ = (*response)->member_epoch;
        if ((*response)->assignment.has_value()) {
          assignment_.clear();
          for (const auto& topic : (*response)->assignment->topic_partitions) {
            topic_ = topic.topic_id;
            assignment_.insert(topic.partitions.begin(), topic.partitions.end());
          }
        }
        client_->refresh();  // a deposed leader may never say that it is
        later(milliseconds(assignment_.empty() ? 200 : 1500), [this] { heartbeat(); });
      });
}

// ---- Sessions ----

void ShareMember::serve_sessions() {
  for (const int32_t partition : assignment_) {
    const auto leader = client_->leader(kTopic, partition);
    if (leader.has_value()) serve(leader->leader);
  }
}

void ShareMember::serve(BrokerId broker) {
  Session& session = sessions_[broker];
  if (session.busy) return;
  std::set<int32_t> partitions;
  for (const int32_t partition : assignment_) {
    const auto leader = client_->leader(kTopic, partition);
    if (leader.has_value() && leader->leader == broker) partitions.insert(partition);
  }
  if (partitions.empty() && session.decisions.empty()) return;
  session.busy = true;
  if (!session.decisions.empty() && (partitions.empty() || client_->random().chance(40))) {
    return acknowledge(broker);
  }
  fetch(broker, partitions);
}

template <class Request>
Request ShareMember::request(Session& session, const Decisions& decisions) {
  Request message;
  message.group_id = kGroup;
  message.member_id = id_;
  message.share_session_epoch = session.epoch++;
  auto& topic = message.topics.emplace_back();
  topic.topic_id = topic_;
  for (const auto& [place, decision] : decisions) {
    if (topic.partitions.empty() || topic.partitions.back().partition_index != place.first) {
      topic.partitions.emplace_back().partition_index = place.first;
    }
    auto& batch = topic.partitions.back().acknowledgement_batches.emplace_back();
    batch.first_offset = batch.last_offset = place.second;
    batch.acknowledge_types = {static_cast<int8_t>(decision.outcome)};
    ledger_.acknowledging(place, decision.outcome);
  }
  return message;
}

void ShareMember::fetch(BrokerId broker, const std::set<int32_t>& partitions) {
  Session& session = sessions_[broker];
  Decisions decisions = std::exchange(session.decisions, {});
  auto message = request<kafka::ShareFetchRequest>(session, decisions);
  message.max_wait_ms = 700;
  message.min_bytes = 1;
  message.max_records = 1 + static_cast<int32_t>(client_->random().below(20));
  message.share_acquire_mode = record_limit_ ? 1 : 0;
  for (const auto& named : message.topics[0].partitions) {
    session.partitions.insert(named.partition_index);
  }
  for (const int32_t partition : partitions) {
    if (session.partitions.contains(partition)) continue;
    message.topics[0].partitions.emplace_back().partition_index = partition;
  }
  message.forgotten_topics_data.emplace_back().topic_id = topic_;
  for (const int32_t partition : std::exchange(session.partitions, partitions)) {
    if (!partitions.contains(partition)) {
      message.forgotten_topics_data[0].partitions.push_back(partition);
    }
  }
  client_->ask<kafka::ShareFetchResponse>(
      broker, message, kShareRequestLimit,
      [this, broker, decisions = std::move(decisions),
       sent = client_->loop().now()](const auto& response) {
        bool failed = false;
        if (error_of(response) == 0 && !(*response)->responses.empty()) {
          for (const auto& data : (*response)->responses[0].partitions) {
            confirm(decisions, data.partition_index, data.acknowledge_error_code);
            process(sessions_[broker], data, sent);
            if (data.error_code != 0) trouble_ = absl::StrCat("partition error ", data.error_code);
            failed |= data.error_code != 0;
          }
        }
        resume(broker, error_of(response), failed);
      });
}

void ShareMember::acknowledge(BrokerId broker) {
  Session& session = sessions_[broker];
  Decisions decisions = std::exchange(session.decisions, {});
  const bool closes = client_->random().chance(5);
  if (closes) session.epoch = -1;
  const auto message = request<kafka::ShareAcknowledgeRequest>(session, decisions);
  if (closes) session.partitions.clear();
  client_->ask<kafka::ShareAcknowledgeResponse>(
      broker, message, kShareRequestLimit,
      [this, broker, decisions = std::move(decisions)](const auto& response) {
        if (error_of(response) == 0) {
          for (const auto& data : (*response)->responses.at(0).partitions) {
            confirm(decisions, data.partition_index, data.error_code);
          }
        }
        resume(broker, error_of(response), /*failed=*/false);
      });
}

void ShareMember::confirm(const Decisions& decisions, int32_t partition, int16_t error) {
  for (const auto& [place, decision] : decisions) {
    if (place.first != partition) continue;
    if (error == 0) {
      ledger_.confirmed(place, decision.outcome, decision.count, client_->loop().now());
    } else if (error == static_cast<int16_t>(kafka::ErrorCode::kInvalidRecordState)) {
      ledger_.refused(place, decision.outcome);
    }
  }
}

void ShareMember::process(Session& session, const kafka::ShareFetchResponse::PartitionData& data,
                          Instant sent) {
  using enum DeliveryLedger::Outcome;
  std::map<int64_t, std::string_view> values;
  for (kafka::BatchStream batches(data.records.view()); const auto batch = batches.next();) {
    for (kafka::RecordReader reader(*batch, batch->payload()); const auto record = reader.next();) {
      values[record->offset.value()] = record->value.value_or("");
    }
  }
  for (const auto& range : data.acquired_records) {
    for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
      const DeliveryLedger::Place place{data.partition_index, offset};
      ledger_.delivered(place, values[offset], range.delivery_count, sent);
      ledger_.check_turn(place, sent, client_->loop().now());
      const uint64_t draw = client_->random().below(100);
      if (draw < 3) continue;  // its lock expires
      const bool poison = offset % 11 == 5;
      session.decisions[place] = {poison || draw < 20 ? kRelease
                                  : draw < 30         ? kReject
                                                      : kAccept,
                                  range.delivery_count};
    }
  }
}

void ShareMember::resume(BrokerId broker, int16_t error, bool failed) {
  Session& session = sessions_[broker];
  if (error != 0) {
    trouble_ = absl::StrCat("session error ", error, " at broker ", broker.value());
    session = {.busy = true, .partitions = {}, .decisions = {}};
  }
  if (error != 0 || failed) client_->refresh();
  Random& random = client_->random();
  Duration pause = error != 0 || failed ? kShareRetry : Duration(random.below(20'000));
  if (!session.decisions.empty() && random.chance(2)) pause = milliseconds(1500);  // past its locks
  later(pause, [this, broker] {
    sessions_[broker].busy = false;
    serve(broker);
  });
}

}  // namespace barnabas::simulation
