// Which of a topic's offsets `barnabas consume` can print: not markers, and with read_committed
// neither aborted records nor those behind an open transaction.

#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "client/kafka_admin/fetch_partition.h"
#include "client/kafka_admin/wire_cluster.h"
#include "client/kafka_client.h"

namespace barnabas::cli {

class VisibleRecords {
 public:
  using Offsets = std::map<int32_t, int64_t>;  // by partition

  VisibleRecords(client::WireCluster& cluster, std::string topic, client::Isolation isolation)
      : cluster_(cluster), topic_(std::move(topic)), isolation_(isolation) {}

  // The offset of the first of the last `count` records in [start, end).
  int64_t start_of_last(int32_t partition, int64_t count, int64_t start, int64_t end);
  // "6 records exist", or "up to 6 records exist" if not all markers were counted. Empty for none.
  std::string count_text(const Offsets& starts, const Offsets& ends);
  // Those of the partitions in `of`; a partition is left out if its leader does not respond.
  Offsets high_watermarks(const std::vector<int32_t>& of);

 private:
  client::WireCluster& cluster_;
  const std::string topic_;
  const client::Isolation isolation_;
};

// The level in effect, which -X may have set.
client::Isolation isolation_of(rd_kafka_t* consumer);

// Names the first partition whose last stable offset is below its high watermark; empty if none is.
// The high watermarks must have been read first.
std::string open_transaction_note(const VisibleRecords::Offsets& high_watermarks,
                                  const VisibleRecords::Offsets& last_stable);

}  // namespace barnabas::cli
