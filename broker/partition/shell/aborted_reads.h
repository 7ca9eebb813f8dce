// The aborted transactions in a read_committed Fetch response.
//
// A consumer drops a producer's transactional batches from the listed first offset up to the next
// ABORT marker. Listing a transaction whose marker is gone would make it drop committed records. So
// a response lists only transactions with a batch in it: compaction removes the batches first.

#pragma once

#include <absl/status/status.h>

#include "broker/partition/replica/partition.h"
#include "broker/partition/replica/producer_tracker.h"

namespace barnabas::partition {

// Sets `answer.aborted` for `answer.records`, which it may shorten.
absl::Status list_aborted_transactions(ProducerTracker& producers, FetchResult& answer,
                                       storage::ColdBytes* cold);
// The same, from the aborted transactions that overlap `answer.records`.
void list_aborted_transactions(const storage::AbortedLookup& aborted, FetchResult& answer);

}  // namespace barnabas::partition
