#include "cli/kafka_tools/framework/exceptions.h"

#include <absl/strings/ascii.h>

#include <utility>

#include "kafka/errors.h"

namespace barnabas::cli::kafka_tools {
namespace {

using kafka::ErrorCode;

// The errors that have a message, or a class that is not named after the code.
constexpr std::pair<ErrorCode, std::pair<const char*, const char*>> kExceptions[] = {
    {ErrorCode::kUnknownServerError, {"UnknownServerException", ""}},
    {ErrorCode::kOffsetOutOfRange,
     {"OffsetOutOfRangeException", "the offset is outside the partition's range"}},
    {ErrorCode::kCorruptMessage, {"CorruptRecordException", ""}},
    {ErrorCode::kUnknownTopicOrPartition,
     {"UnknownTopicOrPartitionException", "This server does not host this topic-partition."}},
    {ErrorCode::kLeaderNotAvailable,
     {"LeaderNotAvailableException", "the partition has no leader at the moment"}},
    {ErrorCode::kNotLeaderOrFollower,
     {"NotLeaderOrFollowerException", "the broker that was asked does not lead the partition"}},
    {ErrorCode::kRequestTimedOut, {"TimeoutException", "The request timed out."}},
    {ErrorCode::kMessageTooLarge, {"RecordTooLargeException", ""}},
    {ErrorCode::kNetworkException, {"NetworkException", ""}},
    {ErrorCode::kCoordinatorLoadInProgress,
     {"CoordinatorLoadInProgressException", "the group's coordinator is loading its state"}},
    {ErrorCode::kCoordinatorNotAvailable,
     {"CoordinatorNotAvailableException", "The coordinator is not available."}},
    {ErrorCode::kNotCoordinator,
     {"NotCoordinatorException", "This is not the correct coordinator."}},
    {ErrorCode::kInvalidTopicException,
     {"InvalidTopicException", "the topic's name or the request for it is not valid"}},
    {ErrorCode::kRecordListTooLarge, {"RecordBatchTooLargeException", ""}},
    {ErrorCode::kUnknownMemberId,
     {"UnknownMemberIdException", "The coordinator is not aware of this member."}},
    {ErrorCode::kRebalanceInProgress, {"RebalanceInProgressException", "the group is rebalancing"}},
    {ErrorCode::kTopicAuthorizationFailed,
     {"TopicAuthorizationException", "Topic authorization failed."}},
    {ErrorCode::kGroupAuthorizationFailed,
     {"GroupAuthorizationException", "Group authorization failed."}},
    {ErrorCode::kClusterAuthorizationFailed,
     {"ClusterAuthorizationException", "Cluster authorization failed."}},
    {ErrorCode::kUnsupportedVersion,
     {"UnsupportedVersionException", "The version of API is not supported."}},
    {ErrorCode::kTopicAlreadyExists,
     {"TopicExistsException", "a topic of this name exists already"}},
    {ErrorCode::kInvalidPartitions,
     {"InvalidPartitionsException", "the number of partitions is invalid"}},
    {ErrorCode::kInvalidReplicationFactor,
     {"InvalidReplicationFactorException", "the replication factor is invalid"}},
    {ErrorCode::kInvalidReplicaAssignment,
     {"InvalidReplicaAssignmentException", "the replica assignment is invalid"}},
    {ErrorCode::kInvalidConfig, {"InvalidConfigurationException", "Configuration is invalid."}},
    {ErrorCode::kNotController,
     {"NotControllerException", "This is not the correct controller for this cluster."}},
    {ErrorCode::kInvalidRequest,
     {"InvalidRequestException", "the broker does not accept such a request"}},
    {ErrorCode::kPolicyViolation,
     {"PolicyViolationException", "a policy of the cluster or the topic forbids this"}},
    {ErrorCode::kOutOfOrderSequenceNumber, {"OutOfOrderSequenceException", ""}},
    {ErrorCode::kDuplicateSequenceNumber, {"DuplicateSequenceException", ""}},
    {ErrorCode::kInvalidProducerIdMapping, {"InvalidPidMappingException", ""}},
    {ErrorCode::kInvalidTransactionTimeout, {"InvalidTxnTimeoutException", ""}},
    {ErrorCode::kTransactionalIdAuthorizationFailed, {"TransactionalIdAuthorizationException", ""}},
    {ErrorCode::kSecurityDisabled, {"SecurityDisabledException", "the broker has no authorizer"}},
    {ErrorCode::kKafkaStorageError,
     {"KafkaStorageException", "Disk error when trying to access log file on the disk."}},
    {ErrorCode::kSaslAuthenticationFailed, {"SaslAuthenticationException", ""}},
    {ErrorCode::kDelegationTokenAuthDisabled,
     {"DelegationTokenDisabledException", "the brokers have no delegation.token.secret.key"}},
    {ErrorCode::kDelegationTokenNotFound,
     {"DelegationTokenNotFoundException", "no token has this HMAC"}},
    {ErrorCode::kDelegationTokenOwnerMismatch,
     {"DelegationTokenOwnerMismatchException", "this user may not renew or expire the token"}},
    {ErrorCode::kDelegationTokenRequestNotAllowed,
     {"UnsupportedByAuthenticationException",
      "tokens are managed only after a login, and not one with a token"}},
    {ErrorCode::kDelegationTokenAuthorizationFailed,
     {"DelegationTokenAuthorizationException", "this user lacks CreateTokens on the owner"}},
    {ErrorCode::kDelegationTokenExpired,
     {"DelegationTokenExpiredException", "the token has expired"}},
    {ErrorCode::kInvalidPrincipalType,
     {"InvalidPrincipalTypeException", "a principal has the form User:NAME"}},
    {ErrorCode::kNonEmptyGroup, {"GroupNotEmptyException", "The group is not empty."}},
    {ErrorCode::kGroupIdNotFound, {"GroupIdNotFoundException", "The group id does not exist."}},
    {ErrorCode::kTopicDeletionDisabled,
     {"TopicDeletionDisabledException", "Topic deletion is disabled."}},
    {ErrorCode::kPreferredLeaderNotAvailable,
     {"PreferredLeaderNotAvailableException", "The preferred leader was not available."}},
    {ErrorCode::kEligibleLeadersNotAvailable,
     {"EligibleLeadersNotAvailableException", "no eligible leader is available"}},
    {ErrorCode::kElectionNotNeeded,
     {"ElectionNotNeededException", "Leader election not needed for topic partition."}},
    {ErrorCode::kGroupSubscribedToTopic,
     {"GroupSubscribedToTopicException", "a member of the group is subscribed to the topic"}},
    {ErrorCode::kBrokerIdNotRegistered,
     {"BrokerIdNotRegisteredException", "no broker of this id is registered"}},
    {ErrorCode::kInvalidRegularExpression, {"InvalidRegularExpression", ""}},
};

}  // namespace

JavaException exception_of(kafka::ErrorCode code) {
  for (const auto& [known, exception] : kExceptions) {
    if (known == code) return {exception.first, exception.second};
  }
  std::string name;
  char previous = '_';
  for (const char c : kafka::error_name(code)) {
    if (c != '_') name += previous == '_' ? c : absl::ascii_tolower(static_cast<unsigned char>(c));
    previous = c;
  }
  return {name + "Exception", ""};
}

}  // namespace barnabas::cli::kafka_tools
