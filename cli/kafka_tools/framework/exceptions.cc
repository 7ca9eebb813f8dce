#include "cli/kafka_tools/framework/exceptions.h"

#include <absl/strings/ascii.h>

#include <utility>

#include "kafka/errors.h"

namespace barnabas::cli::kafka_tools {
namespace {

// The errors that have a message, or a class that is not named after the code.
constexpr std::pair<int16_t, std::pair<const char*, const char*>> kExceptions[] = {
    {-1, {"UnknownServerException", ""}},
    {1, {"OffsetOutOfRangeException", "the offset is outside the partition's range"}},
    {2, {"CorruptRecordException", ""}},
    {3, {"UnknownTopicOrPartitionException", "This server does not host this topic-partition."}},
    {5, {"LeaderNotAvailableException", "the partition has no leader at the moment"}},
    {6, {"NotLeaderOrFollowerException", "the broker that was asked does not lead the partition"}},
    {7, {"TimeoutException", "The request timed out."}},
    {10, {"RecordTooLargeException", ""}},
    {13, {"NetworkException", ""}},
    {14, {"CoordinatorLoadInProgressException", "the group's coordinator is loading its state"}},
    {15, {"CoordinatorNotAvailableException", "The coordinator is not available."}},
    {16, {"NotCoordinatorException", "This is not the correct coordinator."}},
    {17, {"InvalidTopicException", "the topic's name or the request for it is not valid"}},
    {18, {"RecordBatchTooLargeException", ""}},
    {25, {"UnknownMemberIdException", "The coordinator is not aware of this member."}},
    {27, {"RebalanceInProgressException", "the group is rebalancing"}},
    {29, {"TopicAuthorizationException", "Topic authorization failed."}},
    {30, {"GroupAuthorizationException", "Group authorization failed."}},
    {31, {"ClusterAuthorizationException", "Cluster authorization failed."}},
    {35, {"UnsupportedVersionException", "The version of API is not supported."}},
    {36, {"TopicExistsException", "a topic of this name exists already"}},
    {37, {"InvalidPartitionsException", "the number of partitions is invalid"}},
    {38, {"InvalidReplicationFactorException", "the replication factor is invalid"}},
    {39, {"InvalidReplicaAssignmentException", "the replica assignment is invalid"}},
    {40, {"InvalidConfigurationException", "Configuration is invalid."}},
    {41, {"NotControllerException", "This is not the correct controller for this cluster."}},
    {42, {"InvalidRequestException", "the broker does not accept such a request"}},
    {44, {"PolicyViolationException", "a policy of the cluster or the topic forbids this"}},
    {45, {"OutOfOrderSequenceException", ""}},
    {46, {"DuplicateSequenceException", ""}},
    {49, {"InvalidPidMappingException", ""}},
    {50, {"InvalidTxnTimeoutException", ""}},
    {53, {"TransactionalIdAuthorizationException", ""}},
    {54, {"SecurityDisabledException", "the broker has no authorizer"}},
    {56, {"KafkaStorageException", "Disk error when trying to access log file on the disk."}},
    {58, {"SaslAuthenticationException", ""}},
    {61, {"DelegationTokenDisabledException", "the brokers have no delegation.token.secret.key"}},
    {62, {"DelegationTokenNotFoundException", "no token has this HMAC"}},
    {63, {"DelegationTokenOwnerMismatchException", "this user may not renew or expire the token"}},
    {64,
     {"UnsupportedByAuthenticationException",
      "tokens are managed only after a login, and not one with a token"}},
    {65, {"DelegationTokenAuthorizationException", "this user lacks CreateTokens on the owner"}},
    {66, {"DelegationTokenExpiredException", "the token has expired"}},
    {67, {"InvalidPrincipalTypeException", "a principal has the form User:NAME"}},
    {68, {"GroupNotEmptyException", "The group is not empty."}},
    {69, {"GroupIdNotFoundException", "The group id does not exist."}},
    {73, {"TopicDeletionDisabledException", "Topic deletion is disabled."}},
    {80, {"PreferredLeaderNotAvailableException", "The preferred leader was not available."}},
    {83, {"EligibleLeadersNotAvailableException", "no eligible leader is available"}},
    {84, {"ElectionNotNeededException", "Leader election not needed for topic partition."}},
    {86, {"GroupSubscribedToTopicException", "a member of the group is subscribed to the topic"}},
    {102, {"BrokerIdNotRegisteredException", "no broker of this id is registered"}},
    {128, {"InvalidRegularExpression", ""}},
};

}  // namespace

JavaException exception_of(int code) {
  for (const auto& [known, exception] : kExceptions) {
    if (known == code) return {exception.first, exception.second};
  }
  std::string name;
  char previous = '_';
  for (const char c : kafka::error_name(static_cast<kafka::ErrorCode>(code))) {
    if (c != '_') name += previous == '_' ? c : absl::ascii_tolower(static_cast<unsigned char>(c));
    previous = c;
  }
  return {name + "Exception", ""};
}

}  // namespace barnabas::cli::kafka_tools
