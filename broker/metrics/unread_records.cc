#include "broker/metrics/unread_records.h"

#include <algorithm>

#include "kafka/records/batch.h"

namespace barnabas::broker {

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

}  // namespace barnabas::broker
