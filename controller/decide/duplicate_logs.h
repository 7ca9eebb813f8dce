// Chooses between the logs that a registering broker has of one partition, in different
// directories. A disk can return while its replica is rebuilt on another one, and often has more
// records than the rebuild. The replica then goes back to that disk, so an election finds the
// longer log (S48).

#pragma once

#include <map>

#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

// The partitions whose replica is to change its directory, and the new directory of each. `command`
// has passed check_registration().
std::map<metadata::TopicPartition, Uuid> directories_with_newer_logs(
    const metadata::Image& image, const proto::Register& command);

}  // namespace barnabas::controller
