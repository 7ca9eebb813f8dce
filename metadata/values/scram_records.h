// Converts between SCRAM credentials and their metadata records.

#pragma once

#include <absl/functional/function_ref.h>

#include <string>

#include "common/scram_credential.h"
#include "proto/metadata.pb.h"

namespace barnabas::metadata {

inline constexpr size_t kMaxCredentialChanges = 1000;  // in one request

void apply_scram_record(const proto::ScramCredential& record, ScramUsers& users);

void for_each_scram_record(const std::string& name, const ScramUser& user,
                           absl::FunctionRef<void(const proto::Record&)> each);

}  // namespace barnabas::metadata
