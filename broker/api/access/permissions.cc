#include "broker/api/access/permissions.h"

#include <utility>

#include "broker/api/access/guards.h"
#include "broker/api/access/partition_guards.h"
#include "broker/api/access/request_guards.h"

namespace barnabas::api {
namespace permission_table {

using enum acl::Operation;
using kafka::ApiKey;

constexpr Permission topic(acl::Operation operation) { return {operation, acl::Resource::kTopic}; }
constexpr Permission group(acl::Operation operation) { return {operation, acl::Resource::kGroup}; }
constexpr Permission cluster(acl::Operation operation) {
  return {operation, acl::Resource::kCluster};
}
constexpr Permission txn_id(acl::Operation operation) {
  return {operation, acl::Resource::kTransactionalId};
}

constexpr Guard* kOpen = nullptr;
// These handlers check permissions themselves. Most do so while they look up the topics: for speed,
// for fetch sessions, or because they create topics or page through them.
constexpr Guard* kInHandler = nullptr;

#define WHOLE(Name) ApiKey::k##Name, guard_request<kafka::Name##Request, kafka::Name##Response>
#define BY_TOPIC(Name) \
  ApiKey::k##Name, guard_partitions<kafka::Name##Request, kafka::Name##Response>

constexpr ApiPermissions kRows[] = {
    {ApiKey::kProduce, kInHandler, {txn_id(kWrite), topic(kWrite)}},
    // A follower's fetch needs ClusterAction instead of Read.
    {ApiKey::kFetch, kInHandler, {topic(kRead), cluster(kClusterAction)}},
    {BY_TOPIC(ListOffsets), {topic(kDescribe)}},
    // Creating a missing topic also needs the permissions of CreateTopics.
    {ApiKey::kMetadata, kInHandler, {topic(kDescribe)}},
    {BY_TOPIC(OffsetCommit), {group(kRead), topic(kRead)}},
    {ApiKey::kOffsetFetch, guard_offset_fetch, {group(kDescribe), topic(kDescribe)}},
    {ApiKey::kFindCoordinator, guard_find_coordinator, {group(kDescribe), txn_id(kDescribe)}},
    {WHOLE(JoinGroup), {group(kRead)}},
    {WHOLE(Heartbeat), {group(kRead)}},
    {WHOLE(LeaveGroup), {group(kRead)}},
    {WHOLE(SyncGroup), {group(kRead)}},
    {ApiKey::kDescribeGroups, guard_describe_groups, {group(kDescribe)}},
    {ApiKey::kListGroups, guard_list_groups, {group(kDescribe)}, kDescribe},
    {ApiKey::kSaslHandshake, kOpen},
    {ApiKey::kApiVersions, kOpen},
    {ApiKey::kCreateTopics, guard_create_topics, {topic(kCreate)}, kCreate},
    {ApiKey::kDeleteTopics, guard_delete_topics, {topic(kDelete)}, kDelete},
    {BY_TOPIC(DeleteRecords), {topic(kDelete)}},
    // Without a transactional id: IdempotentWrite, or Write on any topic.
    {ApiKey::kInitProducerId, guard_init_producer_id, {txn_id(kWrite), cluster(kIdempotentWrite)}},
    {BY_TOPIC(OffsetForLeaderEpoch), {topic(kDescribe)}, kClusterAction},
    // Brokers send version 4 and later, which need ClusterAction instead.
    {ApiKey::kAddPartitionsToTxn,
     guard_add_partitions_to_txn,
     {txn_id(kWrite), topic(kWrite), cluster(kClusterAction)}},
    {WHOLE(AddOffsetsToTxn), {txn_id(kWrite), group(kRead)}},
    {WHOLE(EndTxn), {txn_id(kWrite)}},
    {WHOLE(WriteTxnMarkers), {cluster(kClusterAction)}, kAlter},
    {BY_TOPIC(TxnOffsetCommit), {txn_id(kWrite), group(kRead), topic(kRead)}},
    {WHOLE(DescribeAcls), {cluster(kDescribe)}},
    {WHOLE(CreateAcls), {cluster(kAlter)}},
    {WHOLE(DeleteAcls), {cluster(kAlter)}},
    {ApiKey::kDescribeConfigs,
     guard_describe_configs,
     {topic(kDescribeConfigs), group(kDescribeConfigs), cluster(kDescribeConfigs)}},
    {ApiKey::kAlterConfigs,
     guard_alter_configs,
     {topic(kAlterConfigs), group(kAlterConfigs), cluster(kAlterConfigs)}},
    {WHOLE(AlterReplicaLogDirs), {cluster(kAlter)}},
    {WHOLE(DescribeLogDirs), {cluster(kDescribe)}},
    {ApiKey::kSaslAuthenticate, kOpen},
    {ApiKey::kCreatePartitions, guard_create_partitions, {topic(kAlter)}},
    // A user needs no permission for its own tokens. For another's it needs CreateTokens or
    // DescribeTokens on that user, or Describe on the token.
    {ApiKey::kCreateDelegationToken, kInHandler},
    {ApiKey::kRenewDelegationToken, kOpen},
    {ApiKey::kExpireDelegationToken, kOpen},
    {ApiKey::kDescribeDelegationToken, kInHandler},
    {ApiKey::kDeleteGroups, guard_delete_groups, {group(kDelete)}},
    {WHOLE(ElectLeaders), {cluster(kAlter)}},
    {ApiKey::kIncrementalAlterConfigs,
     guard_incremental_alter_configs,
     {topic(kAlterConfigs), group(kAlterConfigs), cluster(kAlterConfigs)}},
    {WHOLE(AlterPartitionReassignments), {cluster(kAlter)}},
    {WHOLE(ListPartitionReassignments), {cluster(kDescribe)}},
    {BY_TOPIC(OffsetDelete), {group(kDelete), topic(kRead)}},
    {WHOLE(DescribeClientQuotas), {cluster(kDescribeConfigs)}},
    {WHOLE(AlterClientQuotas), {cluster(kAlterConfigs)}},
    {WHOLE(DescribeUserScramCredentials), {cluster(kDescribe)}},
    {WHOLE(AlterUserScramCredentials), {cluster(kAlter)}},
    {WHOLE(DescribeQuorum), {cluster(kDescribe)}},
    {WHOLE(UpdateFeatures), {cluster(kAlter)}},
    // A relayed admin request needs the permission in controller/access/permissions.h, and
    // the list of clients needs Describe on the cluster.
    {ApiKey::kDescribeCluster, kOpen},
    {BY_TOPIC(DescribeProducers), {topic(kRead)}},
    {WHOLE(UnregisterBroker), {cluster(kAlter)}},
    {ApiKey::kDescribeTransactions, guard_describe_transactions, {txn_id(kDescribe)}},
    {ApiKey::kListTransactions, guard_list_transactions, {txn_id(kDescribe)}},
    // A regular expression matches only the topics that the sender may describe.
    {ApiKey::kConsumerGroupHeartbeat,
     guard_consumer_group_heartbeat,
     {group(kRead), topic(kDescribe)}},
    {ApiKey::kConsumerGroupDescribe,
     guard_consumer_group_describe,
     {group(kDescribe), topic(kDescribe)}},
    {ApiKey::kGetTelemetrySubscriptions, kOpen},
    {ApiKey::kPushTelemetry, kOpen},
    {WHOLE(ListConfigResources), {cluster(kDescribeConfigs)}},
    {ApiKey::kDescribeTopicPartitions, kInHandler, {topic(kDescribe)}},
    {ApiKey::kShareGroupHeartbeat, guard_share_group_heartbeat, {group(kRead), topic(kDescribe)}},
    {ApiKey::kShareGroupDescribe, guard_share_group_describe, {group(kDescribe), topic(kDescribe)}},
    {WHOLE(AddRaftVoter), {cluster(kAlter)}},
    {WHOLE(RemoveRaftVoter), {cluster(kAlter)}},
    // Topics are checked for each request of a share session, as for Fetch.
    {ApiKey::kShareFetch, kInHandler, {group(kRead), topic(kRead)}},
    {ApiKey::kShareAcknowledge, kInHandler, {group(kRead), topic(kRead)}},
    // On a secured listener these also need a broker's certificate or login.
    {ApiKey::kInitializeShareGroupState, kInHandler, {cluster(kClusterAction)}},
    {ApiKey::kReadShareGroupState, kInHandler, {cluster(kClusterAction)}},
    {ApiKey::kWriteShareGroupState, kInHandler, {cluster(kClusterAction)}},
    {ApiKey::kDeleteShareGroupState, kInHandler, {cluster(kClusterAction)}},
    {ApiKey::kReadShareGroupStateSummary, kInHandler, {cluster(kClusterAction)}},
    // Creating an internal topic also needs the permissions of CreateTopics.
    {ApiKey::kStreamsGroupHeartbeat,
     guard_streams_group_heartbeat,
     {group(kRead), topic(kDescribe)}},
    {ApiKey::kStreamsGroupDescribe,
     guard_streams_group_describe,
     {group(kDescribe), topic(kDescribe)}},
    {ApiKey::kDescribeShareGroupOffsets,
     guard_describe_share_group_offsets,
     {group(kDescribe), topic(kDescribe)}},
    {ApiKey::kAlterShareGroupOffsets,
     guard_alter_share_group_offsets,
     {group(kRead), topic(kRead)}},
    {ApiKey::kDeleteShareGroupOffsets,
     guard_delete_share_group_offsets,
     {group(kDelete), topic(kRead)}},
    {WHOLE(StreamsGroupTopologyDescriptionUpdate), {group(kRead)}},
    {WHOLE(UnregisterController), {cluster(kAlter)}},
    {WHOLE(DurableReport), {cluster(kClusterAction)}},
    {WHOLE(SchemaLog), {cluster(kClusterAction)}},
};

#undef WHOLE
#undef BY_TOPIC

}  // namespace permission_table

const ApiPermissions* find_permissions(int16_t api_key) {
  for (const ApiPermissions& row : permission_table::kRows) {
    if (static_cast<int16_t>(row.key) == api_key) return &row;
  }
  return nullptr;
}

void authorize_and_handle(const Api& api, Services& services, Request request,
                          Responder responder) {
  const ApiPermissions* const row = find_permissions(api.key);
  if (row == nullptr) return responder.close("the API has no row in the permission table");
  if (row->guard != nullptr || !services.authorizer->loaded()) {
    acl::Access access = access_of(services, *request.connection, api.name);
    // A closed connection is the one error that every API has and every client retries.
    if (!access.ready()) return responder.close("the ACLs have not loaded yet");
    if (row->guard != nullptr && !access.unrestricted()) {
      GuardedCall call(api, *row, services, std::move(access), std::move(request),
                       std::move(responder));
      return row->guard(call);
    }
  }
  api.handle(services, std::move(request), std::move(responder));
}

}  // namespace barnabas::api
