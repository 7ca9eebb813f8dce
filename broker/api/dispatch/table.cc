#include "broker/api/table.h"

#include <algorithm>

namespace barnabas::api {
namespace {

// Produce: 0-2 are announced because old librdkafka turns compression off without them, and are
// not served; 12 means that the broker adds partitions to transactions (KIP-890), 13 topic ids.
// OffsetCommit: Kafka 4 begins with 2, but sarama before 1.41 (2023) sends 1, whatever is
// announced. FindCoordinator: 6 adds a key type that only Apache Kafka's own brokers ask for.
constexpr Api kApis[] = {
    {0, "Produce", 0, 13, 3, true, handle_produce},
    {1, "Fetch", 4, 18, 4, true, handle_fetch},
    {2, "ListOffsets", 1, 11, 1, true, handle_list_offsets},
    {3, "Metadata", 0, 13, 0, true, handle_metadata},
    {8, "OffsetCommit", 1, 10, 1, true, handle_offset_commit},
    {9, "OffsetFetch", 1, 10, 1, true, handle_offset_fetch},
    {10, "FindCoordinator", 0, 6, 0, true, handle_find_coordinator},
    {11, "JoinGroup", 0, 9, 0, true, handle_join_group},
    {12, "Heartbeat", 0, 4, 0, true, handle_heartbeat},
    {13, "LeaveGroup", 0, 5, 0, true, handle_leave_group},
    {14, "SyncGroup", 0, 5, 0, true, handle_sync_group},
    {15, "DescribeGroups", 0, 6, 0, true, handle_describe_groups},
    {16, "ListGroups", 0, 5, 0, true, handle_list_groups},
    {17, "SaslHandshake", 0, 1, 0, true, handle_sasl_handshake},
    {kApiVersionsKey, "ApiVersions", 0, 5, 0, true, handle_api_versions},
    {19, "CreateTopics", 2, 7, 2, true, handle_create_topics},
    {20, "DeleteTopics", 1, 6, 1, true, handle_delete_topics},
    {21, "DeleteRecords", 0, 2, 0, true, handle_delete_records},
    {22, "InitProducerId", 0, 5, 0, true, handle_init_producer_id},
    {23, "OffsetForLeaderEpoch", 2, 4, 2, true, handle_offset_for_leader_epoch},
    {24, "AddPartitionsToTxn", 0, 5, 0, true, handle_add_partitions_to_txn},
    {25, "AddOffsetsToTxn", 0, 4, 0, true, handle_add_offsets_to_txn},
    {26, "EndTxn", 0, 5, 0, true, handle_end_txn},
    {27, "WriteTxnMarkers", 1, 2, 1, true, handle_write_txn_markers},
    {28, "TxnOffsetCommit", 0, 6, 0, true, handle_txn_offset_commit},
    {29, "DescribeAcls", 1, 3, 1, true, handle_describe_acls},
    {30, "CreateAcls", 1, 3, 1, true, handle_create_acls},
    {31, "DeleteAcls", 1, 3, 1, true, handle_delete_acls},
    {32, "DescribeConfigs", 1, 4, 1, true, handle_describe_configs},
    {33, "AlterConfigs", 0, 2, 0, true, handle_alter_configs},
    {34, "AlterReplicaLogDirs", 1, 2, 1, true, handle_alter_replica_log_dirs},
    {35, "DescribeLogDirs", 1, 5, 1, true, handle_describe_log_dirs},
    {36, "SaslAuthenticate", 0, 2, 0, true, handle_sasl_authenticate},
    {37, "CreatePartitions", 0, 3, 0, true, handle_create_partitions},
    {38, "CreateDelegationToken", 1, 3, 1, true, handle_create_delegation_token},
    {39, "RenewDelegationToken", 1, 2, 1, true, handle_renew_delegation_token},
    {40, "ExpireDelegationToken", 1, 2, 1, true, handle_expire_delegation_token},
    {41, "DescribeDelegationToken", 1, 3, 1, true, handle_describe_delegation_token},
    {42, "DeleteGroups", 0, 3, 0, true, handle_delete_groups},
    {43, "ElectLeaders", 0, 2, 0, true, handle_elect_leaders},
    {44, "IncrementalAlterConfigs", 0, 1, 0, true, handle_incremental_alter_configs},
    {45, "AlterPartitionReassignments", 0, 1, 0, true, handle_alter_partition_reassignments},
    {46, "ListPartitionReassignments", 0, 0, 0, true, handle_list_partition_reassignments},
    {47, "OffsetDelete", 0, 0, 0, true, handle_offset_delete},
    {48, "DescribeClientQuotas", 0, 1, 0, true, handle_describe_client_quotas},
    {49, "AlterClientQuotas", 0, 1, 0, true, handle_alter_client_quotas},
    {50, "DescribeUserScramCredentials", 0, 0, 0, true, handle_describe_user_scram_credentials},
    {51, "AlterUserScramCredentials", 0, 0, 0, true, handle_alter_user_scram_credentials},
    {55, "DescribeQuorum", 0, 2, 0, true, handle_describe_quorum},
    {57, "UpdateFeatures", 0, 2, 0, true, handle_update_features},
    {60, "DescribeCluster", 0, 2, 0, true, handle_describe_cluster},
    {61, "DescribeProducers", 0, 0, 0, true, handle_describe_producers},
    {64, "UnregisterBroker", 0, 0, 0, true, handle_unregister_broker},
    {65, "DescribeTransactions", 0, 0, 0, true, handle_describe_transactions},
    {66, "ListTransactions", 0, 2, 0, true, handle_list_transactions},
    {68, "ConsumerGroupHeartbeat", 0, 1, 0, true, handle_consumer_group_heartbeat},
    {69, "ConsumerGroupDescribe", 0, 1, 0, true, handle_consumer_group_describe},
    {71, "GetTelemetrySubscriptions", 0, 0, 0, false, handle_get_telemetry_subscriptions},
    {72, "PushTelemetry", 0, 0, 0, false, handle_push_telemetry},
    {74, "ListConfigResources", 0, 1, 0, true, handle_list_config_resources},
    {75, "DescribeTopicPartitions", 0, 0, 0, true, handle_describe_topic_partitions},
    {76, "ShareGroupHeartbeat", 1, 1, 1, true, handle_share_group_heartbeat},
    {77, "ShareGroupDescribe", 1, 1, 1, true, handle_share_group_describe},
    {78, "ShareFetch", 1, 2, 1, true, handle_share_fetch},
    {79, "ShareAcknowledge", 1, 2, 1, true, handle_share_acknowledge},
    {80, "AddRaftVoter", 0, 1, 0, true, handle_add_raft_voter},
    {81, "RemoveRaftVoter", 0, 0, 0, true, handle_remove_raft_voter},
    {83, "InitializeShareGroupState", 0, 0, 0, true, handle_initialize_share_group_state},
    {84, "ReadShareGroupState", 0, 0, 0, true, handle_read_share_group_state},
    {85, "WriteShareGroupState", 0, 1, 0, true, handle_write_share_group_state},
    {86, "DeleteShareGroupState", 0, 0, 0, true, handle_delete_share_group_state},
    {87, "ReadShareGroupStateSummary", 0, 1, 0, true, handle_read_share_group_state_summary},
    {88, "StreamsGroupHeartbeat", 0, 1, 0, true, handle_streams_group_heartbeat},
    {89, "StreamsGroupDescribe", 0, 1, 0, true, handle_streams_group_describe},
    {90, "DescribeShareGroupOffsets", 0, 1, 0, true, handle_describe_share_group_offsets},
    {91, "AlterShareGroupOffsets", 0, 0, 0, true, handle_alter_share_group_offsets},
    {92, "DeleteShareGroupOffsets", 0, 0, 0, true, handle_delete_share_group_offsets},
    {93, "StreamsGroupTopologyDescriptionUpdate", 0, 0, 0, true, handle_topology_description},
    {94, "UnregisterController", 0, 0, 0, true, handle_unregister_controller},
    {15000, "DurableReport", 0, 0, 0, false, handle_durable_report},
    {15001, "SchemaLog", 0, 0, 0, false, handle_schema_log},
};

}  // namespace

absl::Span<const Api> all_apis() { return kApis; }

const Api* find_api(int16_t key) {
  const auto* found = std::lower_bound(std::begin(kApis), std::end(kApis), key,
                                       [](const Api& api, int16_t k) { return api.key < k; });
  return found != std::end(kApis) && found->key == key ? found : nullptr;
}

}  // namespace barnabas::api
