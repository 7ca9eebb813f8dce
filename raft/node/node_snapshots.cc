// The node's snapshots: made, fetched in pieces, installed.

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "raft/node/node_impl.h"
#include "storage/disk/error_policy.h"

namespace barnabas::raft {
namespace {

// Followers that are a little behind are served from the log.
constexpr int64_t kTrailingEntries = 1000;
// So is whoever has just fetched a snapshot, or still does, unless the log becomes so many times
// longer than one snapshot after the other would leave it.
constexpr uint64_t kLongestLog = 10;
// Where there was no room for a snapshot there may be some after this time.
constexpr Duration kTryForSpace = std::chrono::seconds(10);
// A piece that was asked for and did not come is asked for again.
constexpr Duration kRetryChunk = std::chrono::milliseconds(500);
// Of a snapshot of which no piece came for so long, the rest is not waited for.
constexpr Duration kSilentSource = std::chrono::seconds(5);
// So is the whole, of everybody, and who gave nothing in between is not waited for.
constexpr Duration kAskForState = std::chrono::milliseconds(1000);

}  // namespace

// Called between steps' effects: everything given out has been applied.
void NodeImpl::consider_snapshot(bool wanted) {
  if (saving_snapshot_ || core_ == nullptr || loop_.now() < no_snapshot_before_) return;
  const uint64_t size = storage_.log->size_bytes();
  snapshot_at_bytes_ = std::min(snapshot_at_bytes_, size);
  const auto latest = storage_.snapshots->latest();
  const bool base_uncovered = latest.has_value() ? latest->last.index < core_->log().base().index
                                                 : core_->log().base().index.value() > 0;
  if (!wanted && !base_uncovered && size - snapshot_at_bytes_ < options_.snapshot_after_bytes)
    return;
  const EntryId last{machine_.applied(), machine_.applied_term()};
  if (latest.has_value() && last.index <= latest->last.index) return;
  saving_snapshot_ = true;
  const uint64_t before = std::exchange(snapshot_at_bytes_, size);
  storage_.snapshots->save(
      last, machine_.snapshot(),
      [this, before, life = life_](const absl::StatusOr<SnapshotOffer>& saved) {
        if (life != life_ || core_ == nullptr) return;
        saving_snapshot_ = false;
        if (saved.ok()) {
          snapshot_saved(*saved);
        } else if (storage::action_of(saved.status()) == storage::DiskAction::kWaitForSpace) {
          // The log goes on, and grows meanwhile.
          LOG(WARNING) << "no room for a snapshot: " << saved.status().message();
          no_snapshot_before_ = loop_.now() + kTryForSpace;
          snapshot_at_bytes_ = before;
        } else {
          storage_failed(saved.status());
        }
      },
      core_->configurations().at(last.index));
}

// S4: the log is cut only behind applied state that survives a crash. A store without space has a
// log that grows, and is no reason to leave the quorum.
void NodeImpl::snapshot_saved(const SnapshotOffer& snapshot) {
  const absl::Status flushed = machine_.flush();
  if (!flushed.ok() && storage::action_of(flushed) != storage::DiskAction::kWaitForSpace) {
    storage_failed(flushed);
    return;
  }
  feed(SnapshotTaken{snapshot});
  compact(std::min(snapshot.last.index, machine_.durable_applied()));
}

void NodeImpl::compact(LogIndex behind) {
  if (core_ == nullptr) return;
  LogIndex target{behind.value() - kTrailingEntries};
  if (storage_.log->size_bytes() < kLongestLog * options_.snapshot_after_bytes) {
    target = std::min(target, core_->needed_above());
  }
  if (target <= core_->log().base().index) return;
  const ConfigurationAt held = core_->configurations().at(target);
  absl::Status remembered;
  if (held.index > storage_.record.configuration.index) {
    storage_.record.configuration = held;  // snapshots can be lost, and then nothing else tells
    remembered = storage_.votes->write_and_wait(storage_.record);
  }
  const absl::StatusOr<LogIndex> first = remembered.ok() ? storage_.log->drop_below(target.next())
                                                         : absl::StatusOr<LogIndex>(remembered);
  if (!first.ok()) {
    storage_failed(first.status());
    return;
  }
  const LogIndex base{first->value() - 1};
  snapshot_at_bytes_ = std::min(snapshot_at_bytes_, storage_.log->size_bytes());
  feed(Compacted{{base, *core_->log().term_at(base)}});
}

// ---- Fetching: this node asks, piece by piece ----

// One that gets on is fetched to its end, also when there is a newer one by then: whoever began
// anew with each of them might never have any.
void NodeImpl::fetch(const SnapshotFetch& what) {
  if (fetching_.has_value()) {
    if (fetching_->finishing || loop_.now() - fetching_->heard < kSilentSource) return;
    end_fetch();
  }
  const absl::StatusOr<uint64_t> position = storage_.snapshots->begin(what.snapshot);
  if (!position.ok()) {
    storage_failed(position.status());
    return;
  }
  fetching_ = Fetching{what, loop_.now(), kRetryChunk};
  ask_for_chunk();
}

void NodeImpl::end_fetch() {
  if (fetching_.has_value()) loop_.cancel(fetching_->retry);
  fetching_.reset();
}

void NodeImpl::ask_for_chunk() {
  Fetching& now = *fetching_;
  loop_.cancel(now.retry);
  now.retry = 0;
  const SnapshotOffer& offer = now.what.snapshot;
  if (storage_.snapshots->arrived() >= offer.size) {
    now.finishing = true;
    storage_.snapshots->finish([this, life = life_](const absl::StatusOr<SnapshotOffer>& arrived) {
      if (life != life_ || (core_ == nullptr && !storage_.wanted.has_value())) return;
      end_fetch();
      if (arrived.ok() && core_ == nullptr) {
        loop_.cancel(state_timer_);
        state_timer_ = loop_.after(Duration{0}, [this] { restart_with_state(); });
      } else if (arrived.ok()) {
        feed(SnapshotArrived{*arrived});
      } else if (absl::IsDataLoss(arrived.status())) {
        LOG(WARNING) << arrived.status();  // offered again with the next heartbeat
      } else {
        storage_failed(arrived.status());
      }
    });
    return;
  }
  const TransferBody request = SnapshotChunkRequest{offer.last, storage_.snapshots->arrived()};
  links_->send(now.what.from.id, Channel::kRaftBulk,
               encode(head_to(now.what.from, storage_.record.hard.term), request));
  now.retry = loop_.after(now.patience, [this] {
    fetching_->retry = 0;
    fetching_->patience *= 2;
    ask_for_chunk();
  });
}

void NodeImpl::look_whether_sound(const EntryId& snapshot) {
  const absl::Status status = storage_.snapshots->load(snapshot).status();
  if (!absl::IsDataLoss(status)) return;
  LOG(ERROR) << status << ". Another one is made";
  consider_snapshot(/*wanted=*/true);
}

void NodeImpl::received(const FrameHead& head, const TransferBody& body) {
  if (const auto* wanted = std::get_if<StateWanted>(&body)) {
    look_for_state(head, *wanted);
    return;
  }
  if (const auto* found = std::get_if<StateFound>(&body)) {
    state_found(head, *found);
    return;
  }
  if (const auto* request = std::get_if<SnapshotChunkRequest>(&body)) {
    if (core_ == nullptr) return;
    // A rotten one would be fetched, refused and fetched again for ever (F41).
    if (request->position == 0) look_whether_sound(request->last);
    absl::StatusOr<std::string> bytes =
        storage_.snapshots->read(request->last, request->position, options_.snapshot_chunk_bytes);
    SnapshotChunk chunk{request->last, request->position, {}, !bytes.ok()};
    const bool gone = chunk.gone;
    if (!gone) chunk.bytes = Buffer::own(*std::move(bytes));
    links_->send(head.from.id, Channel::kRaftBulk,
                 encode(head_to(head.from, core_->term()), TransferBody(std::move(chunk))));
    if (!gone) feed(SnapshotRead{head.from, request->last, request->position});
    return;
  }
  const auto& chunk = std::get<SnapshotChunk>(body);
  if (!fetching_.has_value() || fetching_->finishing || fetching_->what.from != head.from ||
      fetching_->what.snapshot.last != chunk.last) {
    return;
  }
  if (chunk.gone) {
    end_fetch();  // the leader offers a newer one
    return;
  }
  if (chunk.position != storage_.snapshots->arrived() || chunk.bytes.empty()) return;
  const absl::Status added = storage_.snapshots->add(chunk.position, chunk.bytes.view());
  if (!added.ok()) {
    storage_failed(added);
    return;
  }
  // What is asked for twice comes twice, and a slow link would soon carry nothing else.
  fetching_->patience = std::max(kRetryChunk, 2 * (loop_.now() - fetching_->heard));
  fetching_->heard = loop_.now();
  ask_for_chunk();
}

// ---- The applied state and its snapshots are lost: the others have theirs ----

void NodeImpl::ask_for_state() {
  loop_.cancel(std::exchange(state_timer_, 0));
  if (links_ == nullptr || !storage_.wanted.has_value()) return;
  state_timer_ = loop_.after(kAskForState, [this] { ask_for_state(); });
  if (fetching_.has_value() && !fetching_->finishing) {
    const uint64_t arrived = storage_.snapshots->arrived();
    if (arrived > std::exchange(fetching_->arrived, arrived)) return;
    end_fetch();
  }
  if (fetching_.has_value()) return;
  for (const ControllerId peer : links_->reached()) {
    links_->send(peer, Channel::kRaft,
                 encode(head_to(voter(peer), storage_.record.hard.term),
                        TransferBody(StateWanted{*storage_.wanted})));
  }
}

void NodeImpl::look_for_state(const FrameHead& head, const StateWanted& wanted) {
  if (core_ == nullptr) return;
  const auto latest = storage_.snapshots->latest();
  if (latest.has_value() && latest->last.index >= wanted.at_least) {
    links_->send(head.from.id, Channel::kRaft,
                 encode(head_to(head.from, core_->term()), TransferBody(StateFound{*latest})));
  } else if (machine_.applied() >= wanted.at_least) {
    consider_snapshot(/*wanted=*/true);  // it asks again
  }
}

void NodeImpl::state_found(const FrameHead& head, const StateFound& found) {
  if (core_ != nullptr || !storage_.wanted.has_value() || fetching_.has_value()) return;
  if (found.snapshot.last.index < *storage_.wanted) return;
  LOG(INFO) << "controller " << options_.self << " takes the state at entry "
            << found.snapshot.last.index << " from controller " << head.from.id;
  fetch(SnapshotFetch{head.from, found.snapshot});
}

// With a snapshot that the log goes on from, this is a start like any other.
void NodeImpl::restart_with_state() {
  state_timer_ = 0;
  stop_links();
  recover_again();
}

// The snapshot is durable beside everything else. From here on a crash is finished at the next
// start (node_storage.cc), because the log does not lead to the newest snapshot.
void NodeImpl::install(const SnapshotOffer& snapshot) {
  // What was applied before belongs to the state that goes now. (A node that installs follows:
  // whoever is told cannot propose.)
  tell();
  absl::StatusOr<std::string> content = storage_.snapshots->load(snapshot.last);
  absl::Status status = content.status();
  if (status.ok()) {
    storage_.record.last_round = switching_behind(snapshot.last.index);
    status = storage_.votes->write_and_wait(storage_.record);
  }
  if (status.ok()) {
    status = machine_.restore(snapshot.last.index, snapshot.last.term, *content);
  }
  if (status.ok()) status = machine_.flush();
  if (status.ok()) status = storage_.log->restart_behind(snapshot.last);
  // Before anything is appended behind it: that is not to be thrown away with the old log.
  if (status.ok()) {
    storage_.record.last_round = storage_.log->round();
    if (snapshot.configuration.index > storage_.record.configuration.index) {
      storage_.record.configuration = snapshot.configuration;
    }
    status = storage_.votes->write_and_wait(storage_.record);
  }
  if (!status.ok()) {
    storage_failed(status);
    return;
  }
  events_.push_front(SnapshotInstalled{snapshot});
}

}  // namespace barnabas::raft
