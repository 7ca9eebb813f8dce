// Elections that an operator requests: of the preferred leader, or an unclean election of any live
// replica, which can lose acknowledged records (S13).

#pragma once

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

// With `all`, partitions that need no election are left out of the response, as in Kafka.
Decided<proto::ElectLeadersAnswer> decide_elect_leaders(const metadata::Image& image,
                                                        const proto::ElectLeadersRequest& command,
                                                        const Limits& limits);

}  // namespace barnabas::controller
