#include "client/kafka_admin/record_scan.h"

#include <algorithm>
#include <set>

namespace barnabas::client {

int64_t visit_batches(const FetchedBatches& fetched, HiddenOffsets& hidden,
                      absl::FunctionRef<void(const kafka::BatchView&)> visit) {
  std::set<int64_t> aborting;  // producers whose current transaction is aborted
  auto aborted = fetched.aborted.begin();
  int64_t end = 0;
  kafka::BatchStream stream(fetched.batches);
  while (const auto batch = stream.next()) {
    end = batch->next_offset().value();
    for (; aborted != fetched.aborted.end() && aborted->first < end; ++aborted) {
      aborting.insert(aborted->second);
    }
    const int64_t producer = batch->producer_id().value();
    if (batch->control()) aborting.erase(producer);
    if (batch->control() || (batch->transactional() && aborting.contains(producer))) {
      hidden.add(batch->base_offset().value(), end);
    } else {
      visit(*batch);
    }
  }
  return end;
}

bool RecordScan::read(int64_t from, int64_t to) {
  const auto scan = [&](Connection& leader) -> absl::StatusOr<ErrorCode> {
    for (int32_t size = kSmallFetchBytes; from < to && bytes_left_ > 0; size = kLargeFetchBytes) {
      ASSIGN_OR_RETURN(const auto fetched, fetch_partition(leader, partition_, from, size,
                                                           pool_.deadline(), isolation_));
      if (is_transient_error(fetched.code)) return fetched.code;
      bytes_left_ -= std::ssize(fetched.batches);
      const int64_t end = visit_batches(fetched, hidden_, [](const kafka::BatchView&) {});
      if (end <= from) break;
      from = end;
    }
    return ErrorCode::kNone;
  };
  return pool_.ask_leader(partition_, "read records", scan).has_value() && from >= to;
}

int64_t RecordScan::start_of_last(int64_t count, int64_t start, int64_t end) {
  if (count >= end - start) return start;
  // Doubles the window until it holds enough records.
  for (int64_t scanned = end, window = count; scanned > start; window = end - scanned) {
    if (hidden_.visible(scanned, end) >= count) break;
    const int64_t from = std::max(start, scanned - window);
    if (!read(from, scanned)) break;
    scanned = from;
  }
  return std::max(start, hidden_.start_of_last(count, end));
}

}  // namespace barnabas::client
