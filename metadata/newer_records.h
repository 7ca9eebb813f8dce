// Finds records that this release cannot apply. Call it before Image::apply() on records that come
// from a disk or from another node.

#pragma once

#include <absl/status/status.h>

#include "proto/metadata.pb.h"

namespace barnabas::metadata {

// FailedPrecondition for a record of an unknown kind, or a `metadata.version` above
// kNewestMetadataVersion. Other features need no check: each comes with a new `metadata.version`.
absl::Status check_supported(const google::protobuf::RepeatedPtrField<proto::Record>& records);

}  // namespace barnabas::metadata
