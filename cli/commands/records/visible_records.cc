#include "cli/commands/records/visible_records.h"

#include <absl/strings/str_cat.h>

#include "client/kafka_admin/record_scan.h"

namespace barnabas::cli {

int64_t VisibleRecords::start_of_last(int32_t partition, int64_t count, int64_t start,
                                      int64_t end) {
  return client::RecordScan(cluster_.pool(), {topic_, partition}, isolation_, client::kMaxScanBytes)
      .start_of_last(count, start, end);
}

std::string VisibleRecords::count_text(const Offsets& starts, const Offsets& ends) {
  int64_t count = 0;
  bool complete = true;
  bool transactional = false;
  for (const auto& [partition, end] : ends) {
    const auto start = starts.find(partition);
    if (start == starts.end() || start->second < 0) continue;
    client::RecordScan scan(cluster_.pool(), {topic_, partition}, isolation_, /*max_bytes=*/1);
    complete = scan.read(start->second, end) && complete;
    transactional = transactional || !scan.hidden().empty();
    count += scan.hidden().visible(start->second, end);
  }
  if (count == 0) return "";
  return absl::StrCat(transactional && !complete ? "up to " : "", count,
                      count == 1 ? " record exists" : " records exist");
}

VisibleRecords::Offsets VisibleRecords::high_watermarks(const std::vector<int32_t>& of) {
  std::map<client::TopicPartition, int64_t> wanted;
  for (const int32_t partition : of) wanted[{topic_, partition}] = client::kAtEnd;
  const auto found = cluster_.offsets(wanted);
  Offsets out;
  if (!found) return out;
  for (const auto& [partition, result] : found.value()) {
    if (result.code == kafka::ErrorCode::kNone) out[partition.partition] = result.offset;
  }
  return out;
}

client::Isolation isolation_of(rd_kafka_t* consumer) {
  char level[32] = "";
  size_t size = sizeof level;
  rd_kafka_conf_get(rd_kafka_conf(consumer), "isolation.level", level, &size);
  return std::string_view(level) == "read_committed" ? client::Isolation::kReadCommitted
                                                     : client::Isolation::kReadUncommitted;
}

std::string open_transaction_note(const VisibleRecords::Offsets& high_watermarks,
                                  const VisibleRecords::Offsets& last_stable) {
  for (const auto& [partition, stable] : last_stable) {
    const auto high = high_watermarks.find(partition);
    if (high == high_watermarks.end() || stable < 0 || stable >= high->second) continue;
    return absl::StrCat("an open transaction holds partition ", partition, " at offset ", stable,
                        " of ", high->second, " (barnabas txn find-hanging --all)");
  }
  return "";
}

}  // namespace barnabas::cli
