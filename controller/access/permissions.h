// The permission that each admin operation needs: that of the Kafka API with the same purpose. An
// operation without a row is refused to all but super users.

#pragma once

#include "proto/admin.pb.h"
#include "security/acl/acl.h"

namespace barnabas::controller {

enum class Scope {
  kCluster,
  kTopics,           // each topic that the request names or the response lists
  kTopicsOrCluster,  // the same, or the cluster in place of all of them
  kConfigResources,  // each topic and group; the cluster for every other resource
};

struct OperationPermission {
  proto::AdminRequest::KindCase kind;
  acl::Operation operation;
  Scope scope = Scope::kCluster;
  bool on_standby = false;  // a controller that is not active responds too

  // These go to the audit log even if they are allowed.
  constexpr bool is_change() const {
    return operation != acl::Operation::kDescribe && operation != acl::Operation::kDescribeConfigs;
  }
};

namespace operation_permissions {

using enum acl::Operation;
using Kind = proto::AdminRequest;

inline constexpr OperationPermission kRows[] = {
    {Kind::kCreateTopics, kCreate, Scope::kTopicsOrCluster},
    {Kind::kDeleteTopics, kDelete, Scope::kTopicsOrCluster},
    {Kind::kListDeletedTopics, kDescribe, Scope::kTopics},
    {Kind::kUndeleteTopic, kCreate, Scope::kTopics},  // also Read and Delete on the old name
    {Kind::kPurgeTopics, kDelete, Scope::kTopicsOrCluster},
    {Kind::kCreatePartitions, kAlter, Scope::kTopics},
    {Kind::kDescribeTopics, kDescribe, Scope::kTopics},  // its configs need DescribeConfigs
    {Kind::kAlterConfigs, kAlterConfigs, Scope::kConfigResources},
    {Kind::kDescribeConfigs, kDescribeConfigs, Scope::kConfigResources},
    {Kind::kDescribeCluster, kDescribe},
    {Kind::kDescribeQuorum, kDescribe, Scope::kCluster, /*on_standby=*/true},
    {Kind::kElectLeaders, kAlter},
    {Kind::kUnregisterBroker, kAlter},
    {Kind::kDrainBroker, kAlter},
    {Kind::kAddVoter, kAlter},
    {Kind::kRemoveVoter, kAlter},
    {Kind::kTransferLeadership, kAlter},
    {Kind::kDescribeUpgrade, kDescribe},
    {Kind::kFinalizeUpgrade, kAlter},
    {Kind::kAlterReassignments, kAlter},
    {Kind::kListReassignments, kDescribe},
    {Kind::kPlanBalance, kDescribe},
    {Kind::kDecommissionBrokers, kAlter},
    {Kind::kDescribeUsers, kDescribe},
    {Kind::kAlterUsers, kAlter},
    {Kind::kAlterToken, kAlter},  // like a password, a token can be made for any user
    {Kind::kCreateAcls, kAlter},
    {Kind::kDeleteAcls, kAlter},
    {Kind::kDescribeAcls, kDescribe},
    {Kind::kDescribeQuotas, kDescribeConfigs},
    {Kind::kAlterQuotas, kAlterConfigs},
    {Kind::kMayRestart, kDescribe},
    {Kind::kListEvents, kDescribe},
    {Kind::kBackupMetadata, kAlter},  // a backup contains the SCRAM keys
    {Kind::kResumeCluster, kAlter},
    {Kind::kRestoreTopics, kAlter},  // it can make any topic in the store readable
    {Kind::kCreateMirror, kAlter},
    {Kind::kAlterMirror, kAlter},
    {Kind::kPromoteMirror, kAlter},
    {Kind::kFailoverMirror, kAlter},
    {Kind::kDeleteMirror, kAlter},
    {Kind::kDescribeMirrors, kDescribe},
};

}  // namespace operation_permissions

// nullptr if the operation has no row.
constexpr const OperationPermission* find_permission(proto::AdminRequest::KindCase kind) {
  for (const OperationPermission& row : operation_permissions::kRows) {
    if (row.kind == kind) return &row;
  }
  return nullptr;
}

}  // namespace barnabas::controller
