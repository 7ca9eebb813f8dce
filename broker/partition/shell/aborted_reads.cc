#include "broker/partition/shell/aborted_reads.h"

#include <absl/container/flat_hash_map.h>

#include "common/probe.h"
#include "common/status.h"
#include "kafka/records/batch.h"

namespace barnabas::partition {

absl::Status list_aborted_transactions(ProducerTracker& producers, FetchResult& answer,
                                       storage::ColdBytes* cold) {
  Offset from = kNoOffset;
  Offset to = kNoOffset;
  for (kafka::BatchStream batches(answer.records.view()); const auto batch = batches.next();) {
    if (!batch->transactional() || batch->control()) continue;
    if (from == kNoOffset) from = batch->base_offset();
    to = batch->next_offset();
  }
  if (from == kNoOffset) return absl::OkStatus();
  INJECTED_BUG("transactions: a fetch names no aborted transactions", return absl::OkStatus());
  ASSIGN_OR_RETURN(const storage::AbortedLookup aborted, producers.aborted(from, to, cold));
  // Rebuilding the index may have met damage that holds the last stable offset back.
  if (producers.last_stable() < to) answer.records = Buffer();
  list_aborted_transactions(aborted, answer);
  return absl::OkStatus();
}

void list_aborted_transactions(const storage::AbortedLookup& aborted, FetchResult& answer) {
  if (aborted.empty()) return;
  // By producer: the transaction that the consumer is dropping at this point.
  absl::flat_hash_map<int64_t, const storage::AbortedTransaction*> dropping;
  size_t size = 0;
  for (kafka::BatchStream batches(answer.records.view()); const auto batch = batches.next();) {
    const int64_t producer = batch->producer_id().value();
    if (batch->control()) {
      dropping.erase(producer);
    } else if (batch->transactional()) {
      const storage::AbortedTransaction* own =
          aborted.find(batch->producer_id(), batch->base_offset());
      const auto current = dropping.find(producer);
      if (current != dropping.end() && current->second != own) {
        // An operator has discarded the damaged marker. The next fetch starts after it.
        answer.records = answer.records.slice(0, size);
        break;
      }
      if (own != nullptr && current == dropping.end()) {
        dropping.emplace(producer, own);
        answer.aborted.push_back(*own);
      }
    }
    size += batch->size();
  }
}

}  // namespace barnabas::partition
