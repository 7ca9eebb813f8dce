#include "storage/journal/flush_scheduler.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "common/invariant.h"
#include "common/mutex.h"
#include "common/probe.h"
#include "storage/journal/journal.h"
#include "storage/journal/round.h"

namespace barnabas::storage {

struct FlushScheduler::State : std::enable_shared_from_this<FlushScheduler::State> {
  struct Participant {
    std::shared_ptr<FlushClient> client;
    FlushTicket ticket;
  };
  // The work of a round while it is being collected.
  struct Round {
    SyncSet set;
    std::vector<Participant> participants;
    std::vector<JournalEntry> entries;
    std::vector<std::shared_ptr<FlushClient>> journaled;
    std::vector<FilePtr> write_back;
    std::vector<FlushWork::Pages> unread;
    size_t room = 0;  // in the journal
    uint64_t bytes = 0;
  };

  State(Disk& disk, Executor& loop) : disk(disk), loop(loop) {}

  void add(const std::shared_ptr<FlushClient>& client) EXCLUDES(mutex);
  // `here`: the loop that runs this.
  void begin_round_on(Executor& here);
  void begin_round(Executor& here) EXCLUDES(mutex);
  void collect(const std::shared_ptr<FlushClient>& client, Round& round);
  void collect_within_limit(const std::vector<std::shared_ptr<FlushClient>>& clients, Round& round);
  void sync_old_journal_logs(Round& round);
  // Not OK if an invariant is broken. That fails the log directory, as a failed sync does.
  absl::Status check_invariants();
  void advise(Round round, const Executor& here);
  void end_round(std::vector<Participant> round, const absl::Status& status) EXCLUDES(mutex);
  void prepare_journal_files();
  void schedule_journal_check(Duration age);

  Disk& disk;
  Executor& loop;
  std::vector<Executor*> serving;  // not changed once there are clients

  // Owned by the current round, without a lock: only one round runs at a time, on any of the loops.
  std::unique_ptr<Journal> journal;
  Invariants invariants;
  Executor* maker = nullptr;
  std::deque<std::shared_ptr<FlushClient>> backlog;  // dirty, and left out of a full round

  mutable Mutex mutex;
  std::unique_ptr<Journal> next_journal GUARDED_BY(mutex);  // for the next round
  struct Made {
    Journal::NewFile wanted;
    absl::StatusOr<FilePtr> file;
  };
  std::optional<Made> made GUARDED_BY(mutex);
  bool timer_set GUARDED_BY(mutex) = false;
  std::vector<std::shared_ptr<FlushClient>> dirty GUARDED_BY(mutex);
  // The loop of the newest dirty client. The next round begins there, because another loop may be
  // blocked reading old records.
  Executor* newest GUARDED_BY(mutex) = nullptr;
  std::optional<Instant> dirty_since GUARDED_BY(mutex);    // of the oldest in `dirty`
  std::optional<Instant> syncing_since GUARDED_BY(mutex);  // of the oldest in the round
  bool busy GUARDED_BY(mutex) = false;                     // a round is running or posted
  bool stopped GUARDED_BY(mutex) = false;
  absl::Status failure GUARDED_BY(mutex);
  FlushStatistics statistics;
};

void FlushScheduler::State::add(const std::shared_ptr<FlushClient>& client) {
  const auto served = std::find_if(serving.begin(), serving.end(),
                                   [](const Executor* each) { return each->here(); });
  Executor& here = served == serving.end() ? loop : **served;
  bool begin = false;
  {
    MutexLock lock(mutex);
    if (stopped) return;
    if (dirty.empty()) dirty_since = loop.now();
    dirty.push_back(client);
    newest = &here;
    begin = !std::exchange(busy, true);
  }
  if (begin) begin_round_on(here);
}

void FlushScheduler::State::begin_round_on(Executor& here) {
  here.post([self = shared_from_this(), &here] { self->begin_round(here); });
}

void FlushScheduler::State::begin_round(Executor& here) {
  std::vector<std::shared_ptr<FlushClient>> clients;
  absl::Status failed;
  {
    MutexLock lock(mutex);
    if (stopped) return;
    clients.swap(dirty);
    if (backlog.empty()) syncing_since = dirty_since;
    dirty_since.reset();
    failed = failure;
    if (next_journal != nullptr) journal = std::move(next_journal);
  }
  Round round;
  if (journal != nullptr && failed.ok()) {
    prepare_journal_files();
    round.room = journal->room(loop.now());
  }
  round.participants.reserve(clients.size());
  collect_within_limit(clients, round);
  if (!failed.ok()) reached("storage: nothing is flushed after a failure");
  if (!failed.ok()) return end_round(std::move(round.participants), failed);
  if (journal != nullptr) sync_old_journal_logs(round);
  if (round.participants.empty() && (journal == nullptr || !journal->waits_for_name())) {
    return end_round({}, absl::OkStatus());
  }
  SyncSet set = std::exchange(round.set, {});
  if (!round.entries.empty()) set.write = journal->write(round.entries, round.journaled);
  if (const absl::Status broken = check_invariants(); !broken.ok()) {
    return end_round(std::move(round.participants), broken);
  }
  if (journal != nullptr) journal->add_names(set);
  std::sort(set.directories.begin(), set.directories.end());
  set.directories.erase(std::unique(set.directories.begin(), set.directories.end()),
                        set.directories.end());
  statistics.clients.add(static_cast<int64_t>(round.participants.size()));
  statistics.bytes.add(static_cast<int64_t>(round.bytes));
  // A journal-only write does not block, so it completes on a network loop if there is one.
  const bool lone_write = set.files.empty() && set.directories.empty();
  Executor& then = !lone_write ? loop : serving.empty() || &here != &loop ? here : *serving[0];
  disk.sync(std::move(set), then,
            [self = shared_from_this(), participants = std::move(round.participants),
             begun = loop.now()](absl::Status status) mutable {
              self->statistics.sync.add((self->loop.now() - begun).count());
              if (!status.ok()) self->statistics.failures.add(1);
              INJECTED_BUG("storage: a failed sync counts", status = absl::OkStatus());
              self->end_round(std::move(participants), status);
            });
  advise(std::move(round), here);
}

absl::Status FlushScheduler::State::check_invariants() {
  const char* broken = invariants.broken();
  if (broken == nullptr && journal != nullptr) broken = journal->check_invariants();
  if (broken == nullptr) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("broken invariant: ", broken));
}

// Starts writeback early, so that a journaled log's later sync is short and delays no round. Also
// evicts unread pages. Both may block briefly, so they run on the disk loop.
void FlushScheduler::State::advise(Round round, const Executor& here) {
  if (round.write_back.empty() && round.unread.empty()) return;
  auto advise = [write_back = std::move(round.write_back), unread = std::move(round.unread)] {
    for (const FilePtr& file : write_back) file->begin_write_back();
    for (const auto& [file, from, to] : unread) file->evict_from_page_cache(from, to);
  };
  if (&here == &loop) {
    advise();
  } else {
    loop.post(std::move(advise));
  }
}

void FlushScheduler::State::collect(const std::shared_ptr<FlushClient>& client, Round& round) {
  std::optional<FlushWork> work = client->begin_flush(round.room);
  if (!work.has_value()) return;
  std::move(work->set.files.begin(), work->set.files.end(), std::back_inserter(round.set.files));
  std::move(work->set.directories.begin(), work->set.directories.end(),
            std::back_inserter(round.set.directories));
  round.bytes += work->bytes;
  if (work->write_back != nullptr) round.write_back.push_back(std::move(work->write_back));
  if (work->unread.file != nullptr) round.unread.push_back(std::move(work->unread));
  invariants.require(!work->ticket.journaled || (work->journal.has_value() && round.room > 0),
                     "a log counts as journaled without an entry in the round (S22)");
  if (work->journal.has_value() && round.room > 0) {
    round.room -= std::min(round.room, kEntryHeaderBytes + work->journal->batches.size());
    round.entries.push_back(*std::move(work->journal));
    if (work->ticket.journaled) round.journaled.push_back(client);
  }
  round.participants.push_back({client, work->ticket});
}

void FlushScheduler::State::collect_within_limit(
    const std::vector<std::shared_ptr<FlushClient>>& clients, Round& round) {
  const auto syncs = [&] { return round.set.files.size() + round.set.directories.size(); };
  const auto add_client = [&](const std::shared_ptr<FlushClient>& client) {
    // Clear before begin_flush(), so that any later append marks the client dirty again.
    client->queued_.store(false);
    collect(client, round);
  };
  // A log that may not fit waits for the next round, which costs less than a sync of its own.
  const size_t for_one = std::min(round.room / 8, kEntryHeaderBytes + kMaxJournaledBytes);
  const size_t for_backlog = backlog.empty() ? 0 : round.room / 2;
  auto next = clients.begin();
  for (; next != clients.end() && syncs() < kSyncsPerRound && round.room >= for_backlog + for_one;
       ++next) {
    add_client(*next);
  }
  for (; !backlog.empty() && syncs() < 2 * kSyncsPerRound && round.room >= for_one;
       backlog.pop_front()) {
    add_client(backlog.front());
  }
  backlog.insert(backlog.end(), next, clients.end());
}

void FlushScheduler::State::sync_old_journal_logs(Round& round) {
  const std::vector<std::shared_ptr<FlushClient>> due = journal->due(loop.now(), kSyncsPerRound);
  if (due.empty()) return;
  absl::flat_hash_set<const FlushClient*> syncing;
  for (const Participant& one : round.participants) {
    if (!one.ticket.journaled) syncing.insert(one.client.get());
  }
  for (const std::shared_ptr<FlushClient>& client : due) {
    // A second begin_flush() would wrongly report it as clean.
    if (syncing.contains(client.get())) continue;
    const size_t before = round.participants.size();
    round.room = 0;
    collect(client, round);
    if (round.participants.size() == before) journal->log_synced(client.get());  // nothing to sync
  }
}

// Filling a journal file is slow, so `maker` does it, and a later round picks up the result.
void FlushScheduler::State::prepare_journal_files() {
  std::optional<Made> ready;
  {
    MutexLock lock(mutex);
    ready.swap(made);
  }
  if (ready.has_value()) journal->add(ready->wanted, std::move(ready->file), loop.now());
  std::optional<Journal::NewFile> wanted = journal->wanted(loop.now());
  if (!wanted.has_value()) return;
  maker->post([weak = weak_from_this(), &disk = disk, wanted = *std::move(wanted)]() mutable {
    absl::StatusOr<FilePtr> file = Journal::make(disk, wanted);
    const std::shared_ptr<State> self = weak.lock();
    if (self == nullptr) return;
    MutexLock lock(self->mutex);
    self->made.emplace(Made{std::move(wanted), std::move(file)});
  });
}

void FlushScheduler::State::end_round(std::vector<Participant> round, const absl::Status& status) {
  if (journal != nullptr && status.ok()) {
    journal->synced();
    for (const Participant& participant : round) {
      if (!participant.ticket.journaled) journal->log_synced(participant.client.get());
    }
    journal->reuse();
  }
  // The round itself was sound, so a failure here applies from the next one on.
  const absl::Status next = status.ok() ? check_invariants() : status;
  {
    MutexLock lock(mutex);
    if (stopped) return;
    if (!next.ok() && failure.ok()) failure = next;
    if (backlog.empty()) syncing_since.reset();
  }
  // Notify the clients before the next round can begin, possibly on another thread.
  for (const Participant& participant : round) {
    participant.client->flushed(participant.ticket, status);
  }
  std::optional<Duration> check_after;
  {
    MutexLock lock(mutex);
    if (stopped) return;
    const bool has_due_logs =
        journal != nullptr && failure.ok() && !journal->due(loop.now(), 1).empty();
    busy = !dirty.empty() || !backlog.empty() || has_due_logs;
    if (busy) return begin_round_on(dirty.empty() || newest == nullptr ? loop : *newest);
    if (journal != nullptr && !timer_set) {
      check_after = journal->next_check();
      timer_set = check_after.has_value();
    }
  }
  if (check_after.has_value()) schedule_journal_check(*check_after);
}

// Runs a round on a timer, so that logs are synced and files cleared when appends have stopped.
void FlushScheduler::State::schedule_journal_check(Duration age) {
  loop.post([weak = weak_from_this(), &loop = loop, age] {
    loop.after(age, [weak] {
      const std::shared_ptr<State> self = weak.lock();
      if (self == nullptr) return;
      {
        MutexLock lock(self->mutex);
        self->timer_set = false;
        // If a round is running, it checks the journal and sets the timer again.
        if (self->stopped || !self->failure.ok() || std::exchange(self->busy, true)) return;
      }
      self->begin_round(self->loop);
    });
  });
}

FlushScheduler::FlushScheduler(Disk& disk, Executor& loop)
    : state_(std::make_shared<State>(disk, loop)) {}

FlushScheduler::~FlushScheduler() {
  std::vector<std::shared_ptr<FlushClient>> released;
  std::unique_ptr<Journal> journal = std::move(state_->journal);
  std::unique_ptr<Journal> unused;
  state_->backlog.clear();
  MutexLock lock(state_->mutex);
  state_->stopped = true;
  released.swap(state_->dirty);
  unused = std::move(state_->next_journal);
}

void FlushScheduler::serve(std::vector<Executor*> loops) { state_->serving = std::move(loops); }

void FlushScheduler::use(std::unique_ptr<Journal> journal, Executor& maker) {
  MutexLock lock(state_->mutex);
  state_->maker = &maker;
  state_->next_journal = std::move(journal);
}

void FlushScheduler::dirty(const std::shared_ptr<FlushClient>& client) {
  if (client->queued_.exchange(true)) return;
  state_->add(client);
}

Duration FlushScheduler::oldest_wait(Instant now) const {
  MutexLock lock(state_->mutex);
  std::optional<Instant> oldest = state_->syncing_since;
  if (!oldest.has_value()) oldest = state_->dirty_since;
  return oldest.has_value() && now > *oldest ? now - *oldest : Duration::zero();
}

const FlushStatistics& FlushScheduler::statistics() const { return state_->statistics; }

absl::Status FlushScheduler::failed() const {
  MutexLock lock(state_->mutex);
  return state_->failure;
}

}  // namespace barnabas::storage
