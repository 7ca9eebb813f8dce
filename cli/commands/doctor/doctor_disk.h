// Asks a broker whether its disk is slow or has damaged files.

#pragma once

#include <cstdint>
#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "client/connection/connection.h"

namespace barnabas::cli {

// Empty also if the broker does not respond: the other checks report that.
std::vector<Advice> advise_disk(client::Connection& broker, int32_t node,
                                client::Deadline deadline);

}  // namespace barnabas::cli
