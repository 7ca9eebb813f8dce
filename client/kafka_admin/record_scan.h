// Reads a part of a log to tell its records from transaction markers and aborted records.

#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>

#include "client/kafka_admin/broker_pool.h"
#include "client/kafka_admin/fetch_partition.h"
#include "client/kafka_admin/hidden_offsets.h"
#include "kafka/records/batch.h"

namespace barnabas::client {

// Limits what one question reads from one partition. Offsets that were not read count as records.
inline constexpr int64_t kMaxScanBytes = 8 << 20;

// Adds markers and aborted batches to `hidden`, and passes the other batches to `visit`. Returns
// the offset after the last whole batch, or 0.
int64_t visit_batches(const FetchedBatches& fetched, HiddenOffsets& hidden,
                      absl::FunctionRef<void(const kafka::BatchView&)> visit);

class RecordScan {
 public:
  RecordScan(BrokerPool& pool, TopicPartition partition, Isolation isolation, int64_t max_bytes)
      : pool_(pool),
        partition_(std::move(partition)),
        isolation_(isolation),
        bytes_left_(max_bytes) {}

  // Reads [from, to). False if a fetch failed or the byte limit was reached first.
  bool read(int64_t from, int64_t to);
  // The offset of the first of the last `count` records in [start, end).
  int64_t start_of_last(int64_t count, int64_t start, int64_t end);

  const HiddenOffsets& hidden() const { return hidden_; }

 private:
  BrokerPool& pool_;
  const TopicPartition partition_;
  const Isolation isolation_;
  int64_t bytes_left_;
  HiddenOffsets hidden_;
};

}  // namespace barnabas::client
