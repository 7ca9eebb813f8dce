#include "raft/node/snapshot_receiver.h"

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <glog/logging.h>

#include <algorithm>

namespace barnabas::raft {
namespace {

// The minimum timeout before a chunk is requested again.
constexpr Duration kRetryChunk = std::chrono::milliseconds(500);
// A fetch that has received no chunk for this long gives way to the next offer.
constexpr Duration kSilentSource = std::chrono::seconds(5);
// A node without state asks all peers at this interval, and drops a fetch that made no progress.
constexpr Duration kAskForState = std::chrono::milliseconds(1000);

}  // namespace

// A fetch that makes progress runs to its end even if a newer snapshot is offered. A node that
// restarted on every new snapshot might never finish one.
void SnapshotReceiver::fetch(const SnapshotFetch& what) {
  if (fetching_.has_value()) {
    if (fetching_->finishing || clock_.now() - fetching_->heard < kSilentSource) return;
    end_fetch();
  }
  const absl::StatusOr<uint64_t> position = persistence_.snapshots().begin(what.snapshot);
  if (!position.ok()) {
    trouble_.storage_failed(position.status());
    return;
  }
  fetching_ = Fetching{what, clock_.now(), kRetryChunk};
  ask_for_chunk();
}

void SnapshotReceiver::end_fetch() {
  retry_timer_.cancel();
  fetching_.reset();
}

void SnapshotReceiver::ask_for_chunk() {
  CHECK(fetching_.has_value());
  Fetching& now = *fetching_;
  retry_timer_.cancel();
  const SnapshotOffer& offer = now.what.snapshot;
  if (persistence_.snapshots().arrived() >= offer.size) {
    now.finishing = true;
    persistence_.snapshots().finish(
        [this, life = driver_.life()](const absl::StatusOr<SnapshotOffer>& arrived) {
          if (life != driver_.life() || (!driver_.running() && !persistence_.wanted().has_value()))
            return;
          end_fetch();
          if (arrived.ok() && !driver_.running()) {
            // The log continues from this snapshot, so a normal start is now possible.
            state_timer_.after(Duration{0}, [this] { restart_(); });
          } else if (arrived.ok()) {
            driver_.feed(SnapshotArrived{*arrived});
          } else if (absl::IsDataLoss(arrived.status())) {
            LOG(WARNING) << arrived.status();  // offered again with the next heartbeat
          } else {
            trouble_.storage_failed(arrived.status());
          }
        });
    return;
  }
  const TransferBody request = SnapshotChunkRequest{offer.last, persistence_.snapshots().arrived()};
  connections_.send_transfer(now.what.from, persistence_.record().hard.term, Channel::kRaftBulk,
                             request);
  retry_timer_.after(now.patience, [this] {
    fetching_->patience *= 2;
    ask_for_chunk();
  });
}

void SnapshotReceiver::received(const VoterId& from, const SnapshotChunk& chunk) {
  if (!fetching_.has_value() || fetching_->finishing || fetching_->what.from != from ||
      fetching_->what.snapshot.last != chunk.last) {
    return;
  }
  if (chunk.gone) {
    end_fetch();  // the leader offers a newer one
    return;
  }
  if (chunk.position != persistence_.snapshots().arrived() || chunk.bytes.empty()) return;
  const absl::Status added = persistence_.snapshots().add(chunk.position, chunk.bytes.view());
  if (!added.ok()) {
    trouble_.storage_failed(added);
    return;
  }
  // Adapt the timeout: each retry duplicates a chunk, and duplicates would saturate a slow link.
  fetching_->patience = std::max(kRetryChunk, 2 * (clock_.now() - fetching_->heard));
  fetching_->heard = clock_.now();
  ask_for_chunk();
}

void SnapshotReceiver::install(const SnapshotOffer& snapshot) {
  // Run the callbacks for already applied entries before the state is replaced. They cannot
  // propose, because a node that installs a snapshot is a follower.
  driver_.run_deferred();
  const absl::Status status = persistence_.install(snapshot);
  if (!status.ok()) return trouble_.storage_failed(status);
  driver_.feed_next(SnapshotInstalled{snapshot});
}

void SnapshotReceiver::ask_for_state() {
  state_timer_.cancel();
  if (!connections_.is_open() || !persistence_.wanted().has_value()) return;
  state_timer_.after(kAskForState, [this] { ask_for_state(); });
  if (fetching_.has_value() && !fetching_->finishing) {
    const uint64_t arrived = persistence_.snapshots().arrived();
    if (arrived > std::exchange(fetching_->arrived, arrived)) return;
    end_fetch();
  }
  if (fetching_.has_value()) return;
  for (const ControllerId peer : connections_.reached()) {
    connections_.send_transfer(directory_.voter(peer), persistence_.record().hard.term,
                               Channel::kRaft, StateWanted{*persistence_.wanted()});
  }
}

void SnapshotReceiver::state_found(const VoterId& from, const StateFound& found) {
  if (driver_.running() || !persistence_.wanted().has_value() || fetching_.has_value()) return;
  if (found.snapshot.last.index < *persistence_.wanted()) return;
  LOG(INFO) << "controller " << self_ << " installs the snapshot at entry "
            << found.snapshot.last.index << " from controller " << from.id;
  fetch(SnapshotFetch{from, found.snapshot});
}

}  // namespace barnabas::raft
