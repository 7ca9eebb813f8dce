#include "raft/node/snapshot_provider.h"

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <glog/logging.h>

#include <algorithm>
#include <string>
#include <utility>

#include "storage/disk/error_policy.h"

namespace barnabas::raft {
namespace {

// Followers that are a little behind are served from the log.
constexpr int64_t kTrailingEntries = 1000;
// The log is also kept for a follower that is fetching or has just fetched a snapshot, until it
// reaches this multiple of snapshot_after_bytes.
constexpr uint64_t kLongestLog = 10;
// The delay before retrying a snapshot that failed on a full disk.
constexpr Duration kTryForSpace = std::chrono::seconds(10);

}  // namespace

// Called only when the state machine has applied every entry that the core has passed to it.
void SnapshotProvider::consider_snapshot(bool wanted) {
  if (saving_snapshot_ || !driver_.running() || clock_.now() < no_snapshot_before_) return;
  const uint64_t size = persistence_.log().size_bytes();
  snapshot_at_bytes_ = std::min(snapshot_at_bytes_, size);
  const auto latest = persistence_.snapshots().latest();
  const bool base_uncovered = latest.has_value()
                                  ? latest->last.index < driver_.core().log().base().index
                                  : driver_.core().log().base().index.value() > 0;
  if (!wanted && !base_uncovered && size - snapshot_at_bytes_ < options_.snapshot_after_bytes)
    return;
  const EntryId last{machine_.applied(), machine_.applied_term()};
  if (latest.has_value() && last.index <= latest->last.index) return;
  saving_snapshot_ = true;
  const uint64_t before = std::exchange(snapshot_at_bytes_, size);
  persistence_.snapshots().save(
      last, machine_.snapshot(),
      [this, before, life = driver_.life()](const absl::StatusOr<SnapshotOffer>& saved) {
        if (life != driver_.life() || !driver_.running()) return;
        saving_snapshot_ = false;
        if (saved.ok()) {
          snapshot_saved(*saved);
        } else if (storage::action_of(saved.status()) == storage::DiskAction::kWaitForSpace) {
          // The node keeps running, and its log grows meanwhile.
          LOG(WARNING) << "no room for a snapshot: " << saved.status().message();
          no_snapshot_before_ = clock_.now() + kTryForSpace;
          snapshot_at_bytes_ = before;
        } else {
          trouble_.storage_failed(saved.status());
        }
      },
      driver_.core().configurations().at(last.index));
}

// S4: the log is compacted only up to durable applied state. If the store has no space to flush,
// the log grows, but the node stays in the quorum.
void SnapshotProvider::snapshot_saved(const SnapshotOffer& snapshot) {
  const absl::Status flushed = machine_.flush();
  if (!flushed.ok() && storage::action_of(flushed) != storage::DiskAction::kWaitForSpace) {
    trouble_.storage_failed(flushed);
    return;
  }
  driver_.feed(SnapshotTaken{snapshot});
  compact(std::min(snapshot.last.index, machine_.durable_applied()));
}

void SnapshotProvider::compact(LogIndex behind) {
  if (!driver_.running()) return;
  LogIndex target{behind.value() - kTrailingEntries};
  if (persistence_.log().size_bytes() < kLongestLog * options_.snapshot_after_bytes) {
    target = std::min(target, driver_.core().needed_above());
  }
  if (target <= driver_.core().log().base().index) return;
  const absl::StatusOr<LogIndex> first =
      persistence_.drop_log_through(target, driver_.core().configurations().at(target));
  if (!first.ok()) {
    trouble_.storage_failed(first.status());
    return;
  }
  const LogIndex base{first->value() - 1};
  snapshot_at_bytes_ = std::min(snapshot_at_bytes_, persistence_.log().size_bytes());
  driver_.feed(Compacted{{base, *driver_.core().log().term_at(base)}});
}

void SnapshotProvider::send_chunk(const VoterId& to, const SnapshotChunkRequest& request) {
  if (!driver_.running()) return;
  // A corrupt snapshot would be fetched and rejected forever (F41).
  if (request.position == 0) verify_snapshot(request.last);
  absl::StatusOr<std::string> bytes =
      persistence_.snapshots().read(request.last, request.position, options_.snapshot_chunk_bytes);
  SnapshotChunk chunk{request.last, request.position, {}, !bytes.ok()};
  const bool gone = chunk.gone;
  if (!gone) chunk.bytes = Buffer::own(*std::move(bytes));
  connections_.send_transfer(to, driver_.core().term(), Channel::kRaftBulk, std::move(chunk));
  if (!gone) driver_.feed(SnapshotRead{to, request.last, request.position});
}

void SnapshotProvider::verify_snapshot(const EntryId& snapshot) {
  const absl::Status status = persistence_.snapshots().load(snapshot).status();
  if (!absl::IsDataLoss(status)) return;
  LOG(ERROR) << status << ". Creating another one";
  consider_snapshot(/*wanted=*/true);
}

void SnapshotProvider::offer_state(const VoterId& to, const StateWanted& wanted) {
  if (!driver_.running()) return;
  const auto latest = persistence_.snapshots().latest();
  if (latest.has_value() && latest->last.index >= wanted.at_least) {
    connections_.send_transfer(to, driver_.core().term(), Channel::kRaft, StateFound{*latest});
  } else if (machine_.applied() >= wanted.at_least) {
    consider_snapshot(/*wanted=*/true);  // the peer will ask again
  }
}

}  // namespace barnabas::raft
