// One broker that leads the topic "jobs" and coordinates the share group "workers", and a member
// that speaks ShareFetch and ShareAcknowledge.

#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "broker/share/service/service.h"
#include "broker/testing/batches.h"
#include "broker/testing/kafka_port.h"
#include "kafka/messages/share_acknowledge.h"
#include "kafka/messages/share_fetch.h"

namespace barnabas::testing_support {

class SharePort : public KafkaPort {
 public:
  explicit SharePort(const metadata::ShareSettings& settings = {})
      : shares(settings, services, broker_transport, "PLAINTEXT", {&broker}, *random) {
    state_topic = add_topic("__share_group_state");
    jobs = add_topic("jobs", 2);
    set("share.auto.offset.reset", "earliest");
    bool done = false;
    broker.post([&] {
      services.share_states->initialize("workers", {job(0), job(1)}, broker,
                                        [&](const auto&) { done = true; });
    });
    EXPECT_TRUE(until([&] { return done; }));
  }

  metadata::TopicPartition job(int32_t index) const { return {jobs, PartitionIndex{index}}; }
  void tell_shares() {
    metadata::Delta delta;
    delta.whole = true;
    shares.image_changed(session.image, delta, /*registered=*/true);
  }
  void set(const std::string& key, const std::string& value) {
    configure(metadata::ResourceType::kGroup, "workers", key, value);
    tell_shares();
  }
  void lead(const metadata::TopicPartition& id, int32_t leader) {
    proto::PartitionChange change;
    change.set_leader(leader);
    change.set_leader_epoch(session.image.partition(id)->leader_epoch.value() + 1);
    change_partition(id, change);
    tell_shares();
  }
  void produce(int32_t records, int32_t index = 0) {
    const auto replica = partitions.find(job(index));
    replica->produce(batch_of(records, "v"), 1, Instant::max(), broker, [](const auto&) {});
    EXPECT_TRUE(until([&] { return replica->view().high_watermark == replica->view().log_end; }));
  }
  share::Summary summary() {
    std::optional<share::Summary> out;
    broker.post([&] {
      services.share_states->summarize("workers", {job(0)}, broker,
                                       [&](const auto& all) { out = all.at(0); });
    });
    EXPECT_TRUE(until([&] { return out.has_value(); }));
    return out.value_or(share::Summary{});
  }

  share::Service shares;
  Uuid state_topic;
  Uuid jobs;
};

class ShareMember {
 public:
  struct Batch {
    int64_t first;
    int64_t last;
    std::vector<int8_t> types;
  };

  ShareMember(SharePort& port, std::string id) : port_(port), id_(std::move(id)) {}

  // For partition 0. Advances the epoch.
  template <class Request>
  Request request(const std::vector<Batch>& acks = {}) {
    Request out;
    out.group_id = "workers";
    out.member_id = id_;
    out.share_session_epoch = epoch++;
    out.topics.emplace_back().topic_id = port_.jobs;
    auto& partition = out.topics.back().partitions.emplace_back();
    for (const Batch& batch : acks) {
      auto& named = partition.acknowledgement_batches.emplace_back();
      named.first_offset = batch.first;
      named.last_offset = batch.last;
      named.acknowledge_types = batch.types;
    }
    if constexpr (requires { out.max_records; }) {
      out.max_wait_ms = 500;
      out.min_bytes = 1;
      out.max_records = 100;
    }
    return out;
  }

  const kafka::ShareFetchResponse& send(const kafka::ShareFetchRequest& message) {
    fetched_ = port_.call<kafka::ShareFetchResponse>(*client, message, version, kLimit);
    return fetched_.body;
  }
  // "first-last#count ...", or the name of the error.
  static std::string describe(const kafka::ShareFetchResponse& response) {
    if (response.error_code != 0) return name(response.error_code);
    std::string out;
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partitions) {
        if (partition.acknowledge_error_code != 0) return name(partition.acknowledge_error_code);
        if (partition.error_code != 0) return name(partition.error_code);
        for (const auto& range : partition.acquired_records) {
          out += (out.empty() ? "" : " ") + std::to_string(range.first_offset) + "-" +
                 std::to_string(range.last_offset) + "#" + std::to_string(range.delivery_count);
        }
      }
    }
    return out;
  }
  std::string fetch(const std::vector<Batch>& acks = {}) {
    return describe(send(request<kafka::ShareFetchRequest>(acks)));
  }
  // Returns the name of the error.
  std::string acknowledge(const std::vector<Batch>& acks, bool renews = false) {
    auto message = request<kafka::ShareAcknowledgeRequest>(acks);
    message.is_renew_ack = renews;
    const auto answer =
        port_.call<kafka::ShareAcknowledgeResponse>(*client, message, version, kLimit);
    if (answer.body.error_code != 0) return name(answer.body.error_code);
    return name(answer.body.responses.at(0).partitions.at(0).error_code);
  }

 private:
  static constexpr Duration kLimit = std::chrono::seconds(10);
  static std::string name(int16_t error) {
    return std::string(kafka::error_name(static_cast<kafka::ErrorCode>(error)));
  }

  SharePort& port_;
  const std::string id_;
  Answer<kafka::ShareFetchResponse> fetched_;

 public:
  std::unique_ptr<RawClient> client = port_.connect();
  int32_t epoch = 0;
  int16_t version = 2;
};

}  // namespace barnabas::testing_support
