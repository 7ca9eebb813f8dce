#include "broker/coordinator/shard_runner.h"

#include "kafka/records/builder.h"

namespace barnabas::coordinator {

Buffer batch_of(const Append& append) {
  kafka::BatchOptions options;
  if (const auto* guard = std::get_if<partition::TransactionGuard>(&append.transaction)) {
    options.transactional = true;
    options.producer_id = guard->producer;
    options.producer_epoch = guard->epoch;
    options.base_sequence = 0;
  }
  kafka::BatchBuilder builder(options);
  const int64_t at = append.at.time_since_epoch().count();
  for (const LogRecord& record : append.records) {
    builder.append(
        at, record.key,
        record.value.has_value() ? std::optional<std::string_view>(*record.value) : std::nullopt);
  }
  return Buffer::own(builder.finish());
}

std::optional<partition::ProduceAnswer> append_to(partition::Partition& replica,
                                                  const Append& append, Instant deadline,
                                                  Executor& loop, partition::ProduceDone done) {
  if (const auto* marker = std::get_if<partition::MarkerArgs>(&append.transaction)) {
    return replica.append_marker(*marker, deadline, loop, std::move(done));
  }
  if (const auto* guard = std::get_if<partition::TransactionGuard>(&append.transaction)) {
    return replica.produce_transactional(batch_of(append), *guard, /*acks=*/-1, deadline, loop,
                                         std::move(done));
  }
  return replica.produce(batch_of(append), /*acks=*/-1, deadline, loop, std::move(done));
}

}  // namespace barnabas::coordinator
