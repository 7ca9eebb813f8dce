// Names the transactions that keep read_committed consumers waiting.

#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include "cli/commands/doctor/doctor.h"
#include "cli/commands/doctor/doctor_advice.h"
#include "client/connection/connection.h"
#include "client/kafka_admin/transaction_port.h"

namespace barnabas::cli {

inline constexpr std::chrono::milliseconds kBlockingAge{10'000};
inline constexpr size_t kMaxBlockingShown = 10;

// One piece of advice for each transaction that hangs, or has been open for kBlockingAge.
std::vector<Advice> advise_transactions(client::TransactionPort& port, int64_t now_ms);

}  // namespace barnabas::cli
