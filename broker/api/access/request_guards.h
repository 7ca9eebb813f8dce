// The guard of the APIs that are allowed or refused as a whole.

#pragma once

#include <set>
#include <string_view>

#include "broker/api/access/guarded_call.h"
#include "broker/api/brokers_only.h"
#include "kafka/messages/add_offsets_to_txn.h"
#include "kafka/messages/add_raft_voter.h"
#include "kafka/messages/alter_client_quotas.h"
#include "kafka/messages/alter_partition_reassignments.h"
#include "kafka/messages/alter_replica_log_dirs.h"
#include "kafka/messages/alter_user_scram_credentials.h"
#include "kafka/messages/create_acls.h"
#include "kafka/messages/delete_acls.h"
#include "kafka/messages/describe_acls.h"
#include "kafka/messages/describe_client_quotas.h"
#include "kafka/messages/describe_log_dirs.h"
#include "kafka/messages/describe_quorum.h"
#include "kafka/messages/describe_user_scram_credentials.h"
#include "kafka/messages/durable_report.h"
#include "kafka/messages/elect_leaders.h"
#include "kafka/messages/end_txn.h"
#include "kafka/messages/heartbeat.h"
#include "kafka/messages/join_group.h"
#include "kafka/messages/leave_group.h"
#include "kafka/messages/list_config_resources.h"
#include "kafka/messages/list_partition_reassignments.h"
#include "kafka/messages/remove_raft_voter.h"
#include "kafka/messages/schema_log.h"
#include "kafka/messages/streams_group_topology_description_update.h"
#include "kafka/messages/sync_group.h"
#include "kafka/messages/unregister_broker.h"
#include "kafka/messages/unregister_controller.h"
#include "kafka/messages/update_features.h"
#include "kafka/messages/write_txn_markers.h"

namespace barnabas::api {

// Most responses have one error for the whole request. The overloads are for the others.
template <class Message, class Response>
void write_refusal(const Message&, int16_t /*version*/, const Denial& denial, Response& response) {
  denial.write_to(response);
}

inline void write_refusal(const kafka::CreateAclsRequest& message, int16_t, const Denial& denial,
                          kafka::CreateAclsResponse& response) {
  response.results.resize(message.creations.size());
  for (auto& result : response.results) denial.write_to(result);
}

inline void write_refusal(const kafka::DeleteAclsRequest& message, int16_t, const Denial& denial,
                          kafka::DeleteAclsResponse& response) {
  response.filter_results.resize(message.filters.size());
  for (auto& result : response.filter_results) denial.write_to(result);
}

inline void write_refusal(const kafka::ElectLeadersRequest& message, int16_t version,
                          const Denial& denial, kafka::ElectLeadersResponse& response) {
  if (version >= 1) response.error_code = denial.code;
  if (!message.topic_partitions.has_value()) return;
  for (const auto& topic : *message.topic_partitions) {
    auto& out = response.replica_election_results.emplace_back();
    out.topic = topic.topic;
    for (const int32_t index : topic.partitions) {
      auto& partition = out.partition_result.emplace_back();
      partition.partition_id = index;
      partition.error_code = denial.code;
    }
  }
}

inline void write_refusal(const kafka::AlterReplicaLogDirsRequest& message, int16_t,
                          const Denial& denial, kafka::AlterReplicaLogDirsResponse& response) {
  for (const auto& directory : message.dirs) {
    for (const auto& topic : directory.topics) {
      auto& result = response.results.emplace_back();
      result.topic_name = topic.name;
      for (const int32_t index : topic.partitions) {
        result.partitions.emplace_back().partition_index = index;
        denial.write_to(result.partitions.back());
      }
    }
  }
}

inline void write_refusal(const kafka::WriteTxnMarkersRequest& message, int16_t,
                          const Denial& denial, kafka::WriteTxnMarkersResponse& response) {
  response = refused_markers(message, denial.code);
}

inline void write_refusal(const kafka::AlterClientQuotasRequest& message, int16_t,
                          const Denial& denial, kafka::AlterClientQuotasResponse& response) {
  for (const auto& entry : message.entries) {
    auto& out = response.entries.emplace_back();
    denial.write_to(out);
    for (const auto& part : entry.entity) {
      auto& named = out.entity.emplace_back();
      named.entity_type = part.entity_type;
      named.entity_name = part.entity_name;
    }
  }
}

inline void write_refusal(const kafka::AlterUserScramCredentialsRequest& message, int16_t,
                          const Denial& denial,
                          kafka::AlterUserScramCredentialsResponse& response) {
  std::set<std::string_view> users;
  for (const auto& deletion : message.deletions) users.insert(deletion.name);
  for (const auto& upsertion : message.upsertions) users.insert(upsertion.name);
  for (const std::string_view user : users) {
    auto& out = response.results.emplace_back();
    out.user = user;
    denial.write_to(out);
  }
}

template <class Message, class Response>
void guard_request(GuardedCall& call) {
  Message message;
  if (!call.decode(message)) return;
  const Denial denial = call.check_request(message);
  if (!denial) return call.pass();
  Response response;
  write_refusal(message, call.version(), denial, response);
  call.refuse(response, denial);
}

}  // namespace barnabas::api
