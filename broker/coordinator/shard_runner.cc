#include "broker/coordinator/shard_runner.h"

#include "kafka/records/builder.h"

namespace barnabas::coordinator {

Buffer batch_of(const Append& append) {
  kafka::BatchBuilder builder;
  const int64_t at = append.at.time_since_epoch().count();
  for (const LogRecord& record : append.records) {
    builder.append(
        at, record.key,
        record.value.has_value() ? std::optional<std::string_view>(*record.value) : std::nullopt);
  }
  return Buffer::own(builder.finish());
}

}  // namespace barnabas::coordinator
