// Decides on the ISR changes that a leader proposes, with the checks in Kafka's order. A partition
// that fails a check gets its error code and is unchanged; the others change in one decision.

#pragma once

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

Decided<proto::AlterPartitionsAnswer> decide_alter_partitions(const metadata::Image& image,
                                                              BrokerId broker,
                                                              const proto::AlterPartitions& command,
                                                              const Limits& limits);

}  // namespace barnabas::controller
