// Client quotas that are probably mistakes.

#pragma once

#include <cstddef>
#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "client/connection/connection.h"

namespace barnabas::cli {

// Below this byte rate, one batch of a Java producer (16 KiB) costs more than 16 seconds.
inline constexpr double kSuspectByteRate = 1024;
inline constexpr size_t kMaxQuotaAdvice = 10;

// `anonymous`: the broker's listener has no authentication. Empty if the quotas cannot be read.
std::vector<Advice> advise_quotas(client::Connection& broker, bool anonymous,
                                  client::Deadline deadline);

}  // namespace barnabas::cli
