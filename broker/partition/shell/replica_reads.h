// Serves the requests that read a replica: Fetch, ListOffsets, OffsetForLeaderEpoch, and the
// durable reports of followers. They keep no state; follower progress goes to the core.
//
// The caller holds the partition lock. `cold` and `unlocked` are as in storage::Log::read().

#pragma once

#include "broker/partition/replica/outcome.h"
#include "broker/partition/replica/partition.h"
#include "broker/partition/replica/producer_tracker.h"
#include "broker/partition/replica/replica.h"

namespace barnabas::partition {

// Fills `answer`. Returns false if the request ended early and `outcome` needs no carrying out.
[[nodiscard]] bool serve_fetch(Replica& replica, ProducerTracker& producers, const FetchArgs& args,
                               storage::ColdBytes* cold, storage::FileRead& unlocked,
                               FetchResult& answer, Outcome& outcome);
// True if a fetch would return records or an error now, so that it need not wait.
bool fetch_is_ready(const Replica& replica, const ProducerTracker& producers,
                    const FetchArgs& args);
// Fills `answer`. Returns false if the sender was rejected and `outcome` needs no carrying out.
[[nodiscard]] bool serve_report(Replica& replica, const ReplicaIdentity& from,
                                const DurableReport& report, DurableReportAnswer& answer,
                                Outcome& outcome);

ListOffsetsResult serve_list_offsets(Replica& replica, const ProducerTracker& producers,
                                     const ListOffsetsArgs& args, storage::ColdBytes* cold,
                                     storage::TimestampSearch& search, Outcome& outcome);
EpochEndResult serve_epoch_end(const Replica& replica, LeaderEpoch asked, LeaderEpoch current);
// As Partition::read_log().
absl::StatusOr<Buffer> serve_read_log(Replica& replica, Offset from, size_t max_bytes, Offset below,
                                      storage::ColdBytes* cold, storage::FileRead& unlocked,
                                      Outcome& outcome);

}  // namespace barnabas::partition
