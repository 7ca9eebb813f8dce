#include "broker/config/transaction_settings.h"

#include <string_view>

namespace barnabas::broker {

TransactionSettings read_transaction_settings(ConfigReader& reader) {
  constexpr int32_t kMaxLogPartitions = 10'000;  // the controller creates no more at once
  TransactionSettings out;
  reader.read_number("transaction.state.log.num.partitions", out.log_partitions, 1,
                     kMaxLogPartitions);
  reader.read_number("transaction.state.log.replication.factor", out.log_replication, 1, INT16_MAX);
  reader.read_number("transaction.state.log.min.isr", out.log_min_isr, 1, INT16_MAX);
  reader.read_number("transaction.state.log.segment.bytes", out.log_segment_bytes, 1 << 20,
                     INT32_MAX);
  reader.read_ms("transaction.max.timeout.ms", out.max_timeout, 1, INT32_MAX);
  reader.read_ms("transactional.id.expiration.ms", out.id_expiration, 1, INT32_MAX);
  reader.read_ms("transaction.remove.expired.transaction.cleanup.interval.ms",
                 out.id_expiration_check, 1, INT32_MAX);
  reader.read_number("transaction.state.max.ids.per.partition", out.max_ids, 1, INT32_MAX);
  reader.read_number("transaction.max.partitions", out.max_partitions, 1, INT32_MAX);
  return out;
}

}  // namespace barnabas::broker
