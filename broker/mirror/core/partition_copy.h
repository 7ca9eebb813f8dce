// The copy of one partition during one local leader epoch. A pure state machine: each call gets the
// replica's position, and changes of the committed state go out as a proposal.
//
//   ask() --> the source --> fetched() --+--> append, and follow the log start
//     ^                                  +--> propose the origin or a new source epoch, and fetch
//     again
//     '----------------------------------+--> propose a stop, with its cause
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/mirror/core/continuation.h"
#include "broker/mirror/core/copy_progress.h"
#include "broker/mirror/replica/copy_position.h"
#include "common/backoff.h"
#include "kafka/errors.h"

namespace barnabas::mirror {

// One partition of a fetch request.
struct Ask {
  Offset offset{0};
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // the source's
  friend bool operator==(const Ask&, const Ask&) = default;
};

// One partition of a fetch response.
struct Fetched {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Offset high_watermark = kNoOffset;
  Offset log_start = kNoOffset;
  Offset diverges_at = kNoOffset;
  std::string_view records{};
  WallTime asked_at{};
};

class PartitionCopy {
 public:
  // Named limit: the leader fetches no more while this much waits for its followers.
  static constexpr size_t kMaxUncommittedBytes = size_t{16} << 20;
  // How long the source must stay unchanged before a promotion.
  static constexpr Duration kQuiet = std::chrono::seconds(5);

  struct Now {
    Instant time;
    WallTime wall;
  };

  struct Step {
    Buffer append{};                // at the position's end
    bool needs_leader = false;      // look up the source's metadata
    bool needs_start = false;       // call source_starts_at()
    bool needs_settings = false;    // call source_keeps_tombstones()
    bool needs_last_batch = false;  // call last_batch_is()
  };

  // nullopt: do not fetch now.
  std::optional<Ask> ask(const CopyPosition& local, Instant now);
  // Ignores the response if the position has changed since `asked`.
  Step fetched(const CopyPosition& local, const Ask& asked, const Fetched& data, Now now);
  void append_failed(std::string why, Instant now);
  // The batch at the end of the local log; empty if it cannot be read.
  void last_batch_is(const CopyPosition& local, std::string_view bytes);
  void last_batch_is_unavailable(Instant now);
  void source_starts_at(const CopyPosition& local, Offset start);
  // The topic's delete.retention.ms in the source; INT64_MAX if it is not compacted there.
  void source_keeps_tombstones(const CopyPosition& local, int64_t ms, Instant now);
  void source_is_gone(const CopyPosition& local, std::string detail);
  // The source's log ended at `end` at `asked_at`, or later.
  void source_ends_at(const CopyPosition& local, Offset end, Instant asked_at);
  void promotion_begins() { quiet_.reset(); }
  // About once a second. `unchanged_at`: the source had no news for the partition at that time.
  void tick(const CopyPosition& local, std::optional<WallTime> unchanged_at, Now now);

  // The state to commit; nullptr if there is none. It has the version that it replaces.
  const metadata::MirrorState* proposal(const CopyPosition& local);
  // The log start offset that the leader should have; -1: its own.
  Offset start_to_follow(const CopyPosition& local) const;
  // Why the partition cannot be promoted yet; empty: it can.
  std::string waiting_for(const CopyPosition& local) const;
  // Why it does not advance; empty: it does.
  std::string problem(const CopyPosition& local) const;
  // Whether the last response has shown that the source continues the copy.
  bool is_verified() const { return is_verified_; }
  const CopyProgress& progress() const { return progress_; }
  // The high watermark, or the origin while the log is filled up to there.
  static Offset copied(const CopyPosition& local) {
    return std::max(local.high_watermark, local.mirror->origin);
  }

 private:
  struct Uncommitted {
    Offset end;
    size_t bytes;
  };
  struct Quiet {
    Offset end;
    Instant since, until;
  };

  struct Tombstones {
    int64_t kept_ms;
    Instant read_at;
    Offset end;  // of the copy at that time
  };

  // The source's epoch is in doubt, so its batch at the end of the copy is compared.
  struct Comparison {
    Offset diverges_at;
    std::optional<uint32_t> crc{};  // of the local batch
  };

  Ask position(const CopyPosition& local) const;
  Step failed(const CopyPosition& local, kafka::ErrorCode error, Instant now);
  Step diverged(const CopyPosition& local, Offset at);
  void compare(const CopyPosition& local, const Fetched& data);
  void stop_as_diverged(const CopyPosition& local, Offset at);
  Step accept_batches(const CopyPosition& local, const Continuation& next, Now now);
  std::optional<Step> check_gap(const CopyPosition& local, Now now);
  void refuse(const CopyPosition& local, Continuation::Flaw flaw, Instant now);
  bool has_epoch(const CopyPosition& local, LeaderEpoch source);
  WallTime synced(const CopyPosition& local) const;
  metadata::MirrorState& propose(const CopyPosition& local);
  // As propose(), but the copy goes on meanwhile.
  metadata::MirrorState& propose_aside(const CopyPosition& local);
  bool is_first_copy(const CopyPosition& local) const {
    return local.mirror->is_first_copy && !has_caught_up_;
  }
  void note_caught_up(const CopyPosition& local);
  void skip_to(const CopyPosition& local, Offset start);
  void stop(const CopyPosition& local, const char* cause, std::string detail);
  void back_off(Instant now);

  std::optional<metadata::MirrorState> proposal_;
  bool waits_for_commit_ = false;
  bool has_caught_up_ = false;  // since the origin was proposed, by this leader
  CopyProgress progress_;
  Offset source_start_ = kNoOffset;
  WallTime began_{};  // when the first records were asked for
  // The source refused this offset, although its log did not start later.
  Offset refused_ = kNoOffset;
  bool refused_again_ = false;
  std::vector<Uncommitted> uncommitted_;
  size_t uncommitted_bytes_ = 0;
  std::optional<Quiet> quiet_;
  std::optional<Comparison> comparison_;
  std::optional<Tombstones> tombstones_;  // of the source
  bool tombstones_asked_ = false;
  bool is_verified_ = false;  // by the last response
  std::string trouble_;
  Instant not_before_{};
  Backoff backoff_{std::chrono::milliseconds(10), std::chrono::seconds(1)};
};

}  // namespace barnabas::mirror
