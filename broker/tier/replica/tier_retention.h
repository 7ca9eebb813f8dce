// A replica's decisions for a tiered partition: how much of it stays on the local disk and, for the
// leader, what to upload and where the partition starts.
//
//   log start <= local start <= tiered end <= upload end <= last stable offset
//
// Not thread-safe: the caller holds the partition lock, and the partition is tiered.

#pragma once

#include <algorithm>

#include "broker/partition/replica/producer_tracker.h"
#include "broker/partition/replica/replica.h"
#include "broker/tier/read/loader.h"
#include "broker/tier/replica/tier_source.h"

namespace barnabas::tier {

class TierRetention {
 public:
  // Named limit: a follower relies on its leader's confirmation for this long.
  static constexpr Duration kConfirmationLasts = std::chrono::seconds(2);

  TierRetention(const partition::Replica& replica, const partition::ProducerTracker& producers,
                Loader& loader)
      : replica_(replica), producers_(producers), loader_(loader) {}

  // Applies the total and the local retention settings.
  absl::Status apply_retention();
  void want_start(Offset start) { wanted_start_ = std::max(wanted_start_, start); }
  // Forgets all decisions. Call it when the role changes.
  void reset();
  // As in RemoteLog. True: more records wait for a confirmation.
  bool peer_starts_at(Offset start);

  // As TierSource::confirm(). It does not count for records that are to be deleted later.
  void confirm(Offset end) { confirmed_end_ = std::max(confirmed_end_, std::min(end, target())); }
  // How far the local log may be trimmed (S41, S75, S87).
  Offset local_start() const;
  void add_to(TierWork& work) const;

 private:
  storage::Log& log() const { return replica_.log(); }
  const metadata::TierState& committed() const { return *replica_.core().state().tier; }
  // As Log::retention_start(), over both tiers.
  absl::StatusOr<Offset> total_retention_start(const storage::RetentionRules& rules) const;
  uint64_t bytes_after(Offset offset) const;
  // The start that the current local retention settings call for.
  Offset wanted_local_start() const;
  // The local start once all records are uploaded and confirmed.
  Offset target() const { return std::max(wanted_local_start(), peer_start_); }
  Offset unconfirmed_from() const;
  void add_uploads(TierWork& work) const;
  // The limits of remote.copy.lag.ms and .bytes; nothing if uploads do not wait.
  std::optional<storage::RetentionRules> copy_lag() const;
  // Segments from this offset on are too new to upload.
  Offset upload_limit() const;

  const partition::Replica& replica_;
  const partition::ProducerTracker& producers_;
  Loader& loader_;
  Offset wanted_start_{0};
  Offset local_start_{0};
  Offset confirmed_end_{0};
  Offset aged_end_{0};             // the segments below it have passed copy_lag()
  uint32_t settings_version_ = 0;  // that `local_start_` and `aged_end_` come from
  Offset peer_start_ = kNoOffset;  // the highest one in this leader epoch
  // For a follower: the last response was made after the first time, and came at the second.
  Instant asked_at_ = replica_.clock().now();
  Instant heard_at_ = asked_at_;
};

}  // namespace barnabas::tier
