#include "tests/simulation/checks/retriable_errors.h"

#include <absl/strings/str_cat.h>

#include "kafka/errors.h"

namespace barnabas::simulation {
namespace {

using kafka::ErrorCode;

bool has_remedy_for_producers(ErrorCode error) {
  switch (error) {
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kLeaderNotAvailable:
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kRequestTimedOut:
    case ErrorCode::kNetworkException:
    case ErrorCode::kNotEnoughReplicas:
    case ErrorCode::kNotEnoughReplicasAfterAppend:
    case ErrorCode::kKafkaStorageError:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kUnknownLeaderEpoch:
      return true;
    default:
      return false;
  }
}

bool has_remedy_for_members(ErrorCode error) {
  switch (error) {
    case ErrorCode::kCoordinatorLoadInProgress:
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kRequestTimedOut:
    case ErrorCode::kRebalanceInProgress:
    case ErrorCode::kUnknownMemberId:
    case ErrorCode::kIllegalGeneration:
    case ErrorCode::kFencedInstanceId:
    case ErrorCode::kFencedMemberEpoch:
    case ErrorCode::kStaleMemberEpoch:
    case ErrorCode::kUnreleasedInstanceId:
    case ErrorCode::kUnstableOffsetCommit:
    case ErrorCode::kUnknownTopicOrPartition:  // a broker that is behind
      return true;
    default:
      return false;
  }
}

}  // namespace

void RetriableErrors::refused(Request request, int16_t error, const std::string& where,
                              const std::string& words) {
  const auto code = static_cast<ErrorCode>(error);
  const bool has_remedy =
      request == Request::kProduce ? has_remedy_for_producers(code) : has_remedy_for_members(code);
  if (has_remedy) return;
  findings_.report("I53 a sound request is refused with a retriable error at most",
                   absl::StrCat(where, ": ", words));
}

}  // namespace barnabas::simulation
