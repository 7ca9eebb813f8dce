// The APIs that this broker serves. This one table drives both request dispatch and the
// ApiVersions response.

#pragma once

#include <absl/types/span.h>

#include <cstdint>
#include <memory>
#include <utility>

#include "broker/api/request.h"
#include "broker/api/services.h"

namespace barnabas::api {

using Handler = void (*)(Services&, Request, Responder);

// The base of a handler that keeps state across several asynchronous steps.
template <class Derived>
class AsyncCall : public std::enable_shared_from_this<Derived> {
 public:
  AsyncCall(Services& services, Request request, Responder responder)
      : services_(services), request_(std::move(request)), responder_(std::move(responder)) {}

 protected:
  Services& services_;
  const Request request_;  // the decoded message and the response borrow from it
  Responder responder_;
};

struct Api {
  int16_t key;
  const char* name;
  int16_t advertised_min;
  int16_t max;         // the newest version, served and advertised
  int16_t served_min;  // above advertised_min if old clients look for versions they never send
  bool advertised;     // false: between brokers only, or telemetry while it is off
  Handler handle;
};

inline constexpr int16_t kApiVersionsKey = 18;

// In ascending order of the key.
absl::Span<const Api> all_apis();
const Api* find_api(int16_t key);

// Responds to an unknown version of ApiVersions with UNSUPPORTED_VERSION and the supported versions
// of that one API, encoded as version 0 (KIP-511).
void answer_unknown_api_versions(Responder responder);

// Most handlers are in a file named after their API, in a subfolder.
void handle_produce(Services&, Request, Responder);
void handle_fetch(Services&, Request, Responder);
void handle_list_offsets(Services&, Request, Responder);
void handle_metadata(Services&, Request, Responder);
void handle_offset_commit(Services&, Request, Responder);
void handle_offset_fetch(Services&, Request, Responder);
void handle_find_coordinator(Services&, Request, Responder);
void handle_join_group(Services&, Request, Responder);
void handle_heartbeat(Services&, Request, Responder);
void handle_leave_group(Services&, Request, Responder);
void handle_sync_group(Services&, Request, Responder);
void handle_describe_groups(Services&, Request, Responder);
void handle_list_groups(Services&, Request, Responder);
void handle_api_versions(Services&, Request, Responder);
void handle_create_topics(Services&, Request, Responder);
void handle_delete_topics(Services&, Request, Responder);
void handle_init_producer_id(Services&, Request, Responder);
void handle_offset_for_leader_epoch(Services&, Request, Responder);
void handle_describe_configs(Services&, Request, Responder);
void handle_alter_configs(Services&, Request, Responder);
void handle_create_partitions(Services&, Request, Responder);
void handle_elect_leaders(Services&, Request, Responder);
void handle_alter_partition_reassignments(Services&, Request, Responder);
void handle_list_partition_reassignments(Services&, Request, Responder);
void handle_incremental_alter_configs(Services&, Request, Responder);
void handle_describe_quorum(Services&, Request, Responder);
void handle_delete_records(Services&, Request, Responder);
void handle_alter_replica_log_dirs(Services&, Request, Responder);
void handle_describe_log_dirs(Services&, Request, Responder);
void handle_consumer_group_heartbeat(Services&, Request, Responder);
void handle_consumer_group_describe(Services&, Request, Responder);
void handle_describe_acls(Services&, Request, Responder);
void handle_create_acls(Services&, Request, Responder);
void handle_delete_acls(Services&, Request, Responder);
void handle_describe_cluster(Services&, Request, Responder);
void handle_unregister_broker(Services&, Request, Responder);
void handle_unregister_controller(Services&, Request, Responder);
void handle_add_raft_voter(Services&, Request, Responder);
void handle_remove_raft_voter(Services&, Request, Responder);
void handle_update_features(Services&, Request, Responder);
void handle_list_config_resources(Services&, Request, Responder);
void handle_describe_topic_partitions(Services&, Request, Responder);
void handle_delete_groups(Services&, Request, Responder);
void handle_offset_delete(Services&, Request, Responder);
void handle_sasl_handshake(Services&, Request, Responder);
void handle_sasl_authenticate(Services&, Request, Responder);
void handle_describe_user_scram_credentials(Services&, Request, Responder);
void handle_alter_user_scram_credentials(Services&, Request, Responder);
void handle_describe_client_quotas(Services&, Request, Responder);
void handle_alter_client_quotas(Services&, Request, Responder);
void handle_add_partitions_to_txn(Services&, Request, Responder);
void handle_add_offsets_to_txn(Services&, Request, Responder);
void handle_end_txn(Services&, Request, Responder);
void handle_txn_offset_commit(Services&, Request, Responder);
void handle_describe_transactions(Services&, Request, Responder);
void handle_list_transactions(Services&, Request, Responder);
void handle_write_txn_markers(Services&, Request, Responder);
void handle_describe_producers(Services&, Request, Responder);
void handle_share_group_heartbeat(Services&, Request, Responder);
void handle_share_group_describe(Services&, Request, Responder);
void handle_describe_share_group_offsets(Services&, Request, Responder);
void handle_alter_share_group_offsets(Services&, Request, Responder);
void handle_delete_share_group_offsets(Services&, Request, Responder);
void handle_share_fetch(Services&, Request, Responder);
void handle_share_acknowledge(Services&, Request, Responder);
void handle_initialize_share_group_state(Services&, Request, Responder);
void handle_read_share_group_state(Services&, Request, Responder);
void handle_write_share_group_state(Services&, Request, Responder);
void handle_delete_share_group_state(Services&, Request, Responder);
void handle_read_share_group_state_summary(Services&, Request, Responder);
void handle_durable_report(Services&, Request, Responder);
void handle_schema_log(Services&, Request, Responder);
void handle_create_delegation_token(Services&, Request, Responder);
void handle_renew_delegation_token(Services&, Request, Responder);
void handle_expire_delegation_token(Services&, Request, Responder);
void handle_describe_delegation_token(Services&, Request, Responder);
void handle_get_telemetry_subscriptions(Services&, Request, Responder);
void handle_push_telemetry(Services&, Request, Responder);
void handle_streams_group_heartbeat(Services&, Request, Responder);
void handle_streams_group_describe(Services&, Request, Responder);
void handle_topology_description(Services&, Request, Responder);

}  // namespace barnabas::api
