// The settings of the transaction coordinator and of __transaction_state.

#pragma once

#include <chrono>
#include <cstdint>

#include "common/config/config_reader.h"

namespace barnabas::broker {

struct TransactionSettings {
  int32_t log_partitions = 50;
  int32_t log_replication = 3;
  int32_t log_min_isr = 2;
  int64_t log_segment_bytes = 104'857'600;
  bool skip_bad_records = false;
  std::chrono::milliseconds max_timeout = std::chrono::minutes(15);
  std::chrono::milliseconds id_expiration = std::chrono::hours(7 * 24);
  std::chrono::milliseconds id_expiration_check = std::chrono::hours(1);
  int32_t max_ids = 50'000;         // in one partition of __transaction_state
  int32_t max_partitions = 50'000;  // in one transaction
  friend bool operator==(const TransactionSettings&, const TransactionSettings&) = default;
};

TransactionSettings read_transaction_settings(ConfigReader& reader);

}  // namespace barnabas::broker
