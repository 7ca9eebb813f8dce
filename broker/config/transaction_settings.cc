#include "broker/config/transaction_settings.h"

#include <string_view>

namespace barnabas::broker {

TransactionSettings read_transaction_settings(ConfigReader& reader) {
  constexpr int32_t kMaxLogPartitions = 10'000;  // the controller creates no more at once
  const auto count = [&](std::string_view key, int32_t& value, int32_t max = INT32_MAX) {
    value = static_cast<int32_t>(reader.number(key, value, 1, max));
  };
  const auto time = [&](std::string_view key, std::chrono::milliseconds& value) {
    value = std::chrono::milliseconds(reader.number(key, value.count(), 1, INT32_MAX));
  };
  TransactionSettings out;
  count("transaction.state.log.num.partitions", out.log_partitions, kMaxLogPartitions);
  count("transaction.state.log.replication.factor", out.log_replication, INT16_MAX);
  count("transaction.state.log.min.isr", out.log_min_isr, INT16_MAX);
  out.log_segment_bytes = reader.number("transaction.state.log.segment.bytes",
                                        out.log_segment_bytes, 1 << 20, INT32_MAX);
  time("transaction.max.timeout.ms", out.max_timeout);
  time("transactional.id.expiration.ms", out.id_expiration);
  time("transaction.remove.expired.transaction.cleanup.interval.ms", out.id_expiration_check);
  count("transaction.state.max.ids.per.partition", out.max_ids);
  count("transaction.max.partitions", out.max_partitions);
  return out;
}

}  // namespace barnabas::broker
