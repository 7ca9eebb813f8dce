// The Raft files' part of storage/format/newer_formats.h. Reads only.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include <string>
#include <string_view>

#include "storage/disk/disk.h"

namespace barnabas::raft {

// FailedPrecondition if the vote file, a snapshot or a log entry in `directory` has a newer format.
// `check_payload` gets each entry for the state machine, and its error is returned too.
absl::Status check_files(storage::Disk& disk, const std::string& directory,
                         absl::FunctionRef<absl::Status(std::string_view)> check_payload);

}  // namespace barnabas::raft
