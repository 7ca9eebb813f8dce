// The Kafka error codes that a controller returns.

#pragma once

#include <cstdint>

namespace barnabas::controller {

enum class ErrorCode : int32_t {
  kUnknownServerError = -1,
  kNone = 0,
  kOffsetOutOfRange = 1,
  kUnknownTopicOrPartition = 3,
  kLeaderNotAvailable = 5,
  kRequestTimedOut = 7,
  kInvalidTopic = 17,
  kTopicAuthorizationFailed = 29,
  kGroupAuthorizationFailed = 30,
  kClusterAuthorizationFailed = 31,
  kUnsupportedSaslMechanism = 33,
  kUnsupportedVersion = 35,
  kTopicAlreadyExists = 36,
  kInvalidPartitions = 37,
  kInvalidReplicationFactor = 38,
  kInvalidReplicaAssignment = 39,
  kInvalidConfig = 40,
  kNotController = 41,
  kInvalidRequest = 42,
  kPolicyViolation = 44,
  kSaslAuthenticationFailed = 58,
  kReassignmentInProgress = 60,
  kDelegationTokenNotFound = 62,
  kDelegationTokenOwnerMismatch = 63,
  kDelegationTokenExpired = 66,
  kInvalidPrincipalType = 67,
  kFencedLeaderEpoch = 74,
  kStaleBrokerEpoch = 77,
  kPreferredLeaderNotAvailable = 80,
  kEligibleLeadersNotAvailable = 83,
  kElectionNotNeeded = 84,
  kNoReassignmentInProgress = 85,
  kThrottlingQuotaExceeded = 89,
  kResourceNotFound = 91,
  kDuplicateResource = 92,
  kUnacceptableCredential = 93,
  kInvalidUpdateVersion = 95,
  kFeatureUpdateFailed = 96,
  kUnknownTopicId = 100,
  kDuplicateBrokerRegistration = 101,
  kBrokerIdNotRegistered = 102,
  kInconsistentClusterId = 104,
  kIneligibleReplica = 107,
  kUnknownControllerId = 116,
  kInvalidRegistration = 119,
  kInvalidVoterKey = 125,
  kDuplicateVoter = 126,
  kVoterNotFound = 127,
};

}  // namespace barnabas::controller
