#include "broker/api/unread_records.h"

#include <algorithm>

#include "kafka/records/batch.h"

namespace barnabas::api {

void UnreadSearch::read(std::string_view batches,
                        std::vector<std::pair<ProducerId, Offset>> aborted) {
  timestamp_ms = -1;
  may_abort = false;
  kafka::BatchStream stream(batches);
  while (const auto batch = stream.next()) {
    const auto has_begun = [&](const std::pair<ProducerId, Offset>& transaction) {
      return transaction.first == batch->producer_id() &&
             transaction.second <= batch->base_offset();
    };
    if (batch->control()) {
      std::erase_if(aborted, has_begun);
    } else if (batch->next_offset() > first && batch->record_count() > 0 &&
               !(batch->transactional() && std::ranges::any_of(aborted, has_begun))) {
      timestamp_ms = batch->first_timestamp();
      return;
    }
    first = std::max(first, batch->next_offset());
  }
}

void UnreadSearch::read(partition::Partition& replica, const partition::PartitionView& view,
                        size_t& bytes_read) {
  for (size_t bytes = kUnreadSearchBytes;; bytes = kUnreadSkipStep) {
    const Offset at = first;
    const bool is_unstable = at >= view.last_stable_offset;
    if (is_unstable || at < view.local_start) {  // or tiered
      timestamp_ms = replica.timestamp_near(at).value_or(-1);
      may_abort = is_unstable;
      return;
    }
    partition::FetchArgs args;
    args.offset = at;
    args.max_bytes = bytes;
    args.at_least_one = args.read_committed = args.any_replica = true;
    const partition::FetchResult answer = replica.fetch(args);
    std::vector<std::pair<ProducerId, Offset>> aborted;
    aborted.reserve(answer.aborted.size());
    for (const auto& one : answer.aborted) aborted.emplace_back(one.producer, one.first);
    read(answer.records.view(), std::move(aborted));
    bytes_read += answer.records.view().size();
    if (is_over(view.high_watermark) || first == at || bytes_read >= kMaxUnreadSkipBytes) return;
  }
}

}  // namespace barnabas::api
