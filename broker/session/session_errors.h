// Classifies the controller's errors for the session.

#pragma once

#include "kafka/errors.h"
#include "proto/admin.pb.h"

namespace barnabas::broker {

inline kafka::ErrorCode error_of(const proto::Error& error) {
  return static_cast<kafka::ErrorCode>(error.code());
}

// Errors that no retry can fix, even if the controller does not mark them as final.
inline bool is_final(kafka::ErrorCode error, bool was_registered) {
  switch (error) {
    case kafka::ErrorCode::kInconsistentClusterId:
      return true;
    // For a registered broker, these mean that another incarnation has replaced it.
    case kafka::ErrorCode::kStaleBrokerEpoch:
    case kafka::ErrorCode::kDuplicateBrokerRegistration:
    case kafka::ErrorCode::kBrokerIdNotRegistered:
      return was_registered;
    default:
      return false;
  }
}

}  // namespace barnabas::broker
