// A ShareFetch or ShareAcknowledge request, decoded and validated. It borrows nothing.

#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "broker/share/delivery/share_partition.h"
#include "broker/share/service/sessions.h"
#include "kafka/errors.h"
#include "metadata/image.h"

namespace barnabas::api {

struct ShareRequest {
  // The most ranges in one request, after merging adjacent offsets of the same type.
  static constexpr size_t kMaxAcks = 1'000'000;

  struct Partition {
    bool has_acks = false;
    bool valid = true;
    std::vector<share::Ack> acks;
  };

  std::string group;
  std::string member;
  int32_t epoch = 0;
  bool renews = false;
  std::map<metadata::TopicPartition, Partition> partitions;
  size_t ack_count = 0;
  std::string problem;  // not empty: the whole request is invalid

  // ShareFetch only.
  bool is_fetch = false;
  std::vector<metadata::TopicPartition> forgotten;
  int32_t max_wait_ms = 0;
  int32_t min_bytes = 0;
  int32_t max_bytes = 0;
  int32_t max_records = 0;
  bool record_limit = false;

  void add_acks(Partition& partition, int64_t first, int64_t last, std::span<const int8_t> types);
};

// Reads the fields that both messages have.
template <class Message>
ShareRequest read_share_request(const Message& message) {
  ShareRequest out;
  out.group = message.group_id.value_or("");
  out.member = message.member_id.value_or("");
  out.epoch = message.share_session_epoch;
  out.renews = message.is_renew_ack;
  if (out.group.empty() || out.group.size() > share::kMaxGroupIdBytes) {
    out.problem =
        "the group id must have 1 to " + std::to_string(share::kMaxGroupIdBytes) + " bytes";
  } else if (out.member.empty() || out.member.size() > share::kMaxMemberIdBytes) {
    out.problem =
        "the member id must have 1 to " + std::to_string(share::kMaxMemberIdBytes) + " bytes";
  }
  for (const auto& topic : message.topics) {
    for (const auto& named : topic.partitions) {
      if (!out.problem.empty()) return out;
      auto& partition = out.partitions[{topic.topic_id, PartitionIndex{named.partition_index}}];
      for (const auto& batch : named.acknowledgement_batches) {
        out.add_acks(partition, batch.first_offset, batch.last_offset, batch.acknowledge_types);
      }
      if (out.partitions.size() > share::kMaxSessionPartitions) {
        out.problem = "a share session has at most " +
                      std::to_string(share::kMaxSessionPartitions) + " partitions";
      }
    }
  }
  return out;
}

}  // namespace barnabas::api
