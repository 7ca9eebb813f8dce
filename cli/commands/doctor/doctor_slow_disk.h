// Asks a broker whether its disk is slow.

#pragma once

#include <cstdint>
#include <optional>

#include "cli/commands/doctor/doctor_advice.h"
#include "client/connection.h"

namespace barnabas::cli {

// nullopt also if the broker does not respond: the other checks report that.
std::optional<Advice> advise_slow_disk(client::Connection& broker, int32_t node,
                                       client::Deadline deadline);

}  // namespace barnabas::cli
