// Admin requests and responses as JSON for the audit log, without secrets.

#pragma once

#include <google/protobuf/message.h>

#include <string>

namespace barnabas::controller {

inline constexpr size_t kMaxAuditJsonBytes = size_t{1} << 20;

// Leaves out all fields of type `bytes` but ids, error messages (they quote the request), and the
// values of settings that are unknown or passwords. Lists end with "..." at the size limit.
std::string audit_json(const google::protobuf::Message& message);

}  // namespace barnabas::controller
