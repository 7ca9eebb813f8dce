// Reads a mirror's settings file on a broker, and makes the transport and the login for its source.
#pragma once

#include <absl/status/statusor.h>

#include "broker/mirror/source/source.h"

namespace barnabas::broker {

// Blocks. The transport waits for its name lookups when it goes, so it is destroyed on `blocking`.
// An error never quotes the file, because an operator of the cluster can name any path.
absl::StatusOr<mirror::Access> open_mirror_access(const metadata::MirrorLink& link,
                                                  Executor& blocking);

}  // namespace barnabas::broker
