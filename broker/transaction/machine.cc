#include "broker/transaction/machine.h"

#include <absl/strings/escaping.h>
#include <glog/logging.h>

#include <algorithm>
#include <type_traits>

#include "common/probe.h"
#include "common/refusals.h"

namespace barnabas::transaction {

using kafka::ErrorCode;

void Facts::add(const Facts& other) {
  for (size_t i = 0; i < kStateCount; ++i) ids_by_state[i] += other.ids_by_state[i];
  oldest_open_ms = std::min(oldest_open_ms, other.oldest_open_ms);
  oldest_prepared_ms = std::min(oldest_prepared_ms, other.oldest_prepared_ms);
  commits += other.commits;
  aborts += other.aborts;
  timeouts += other.timeouts;
  expired_ids += other.expired_ids;
  evicted_ids += other.evicted_ids;
  marker_retries += other.marker_retries;
  over_limit += other.over_limit;
}

std::string_view Machine::key_of(const Command& command) {
  return std::visit(
      [](const auto& one) -> std::string_view {
        if constexpr (std::is_same_v<std::decay_t<decltype(one)>, ListCommand>) {
          return {};
        } else {
          return one.id;
        }
      },
      command);
}

// ---- Entries ----

Machine::Entry* Machine::find(std::string_view id) {
  const auto found = entries_.find(id);
  return found == entries_.end() ? nullptr : &found->second;
}

Machine::Entry& Machine::create(std::string id, const std::string& user) {
  const auto [place, inserted] = entries_.try_emplace(std::move(id));
  CHECK(inserted);
  Entry& entry = place->second;
  entry.id = place->first;
  entry.timer = timers_.add(&entry);
  idle_.add(entry.place, entry.id, user);
  return entry;
}

void Machine::erase(Entry& entry) {
  CHECK(entry.completion == nullptr) << "an id is erased before its markers are written";
  timers_.remove(entry.timer);
  idle_.remove(entry.place, entry.id);
  uncount(entry);
  entries_.erase(entries_.find(entry.id));
}

void Machine::note_change(Entry& entry) {
  const Metadata& metadata = entry.metadata;
  idle_.set_idle_since(entry.place, entry.id,
                       metadata.open() ? std::nullopt : std::optional(metadata.updated_ms));
  uncount(entry);
  entry.counted = Counted{metadata.state, metadata.started_ms, metadata.updated_ms};
  ++totals_.ids_by_state[static_cast<size_t>(metadata.state)];
  if (metadata.open()) totals_.open_since_ms.insert(metadata.started_ms);
  if (metadata.prepared()) totals_.prepared_since_ms.insert(metadata.updated_ms);
}

void Machine::uncount(Entry& entry) {
  if (!entry.counted.has_value()) return;
  const auto [state, started_ms, updated_ms] = *std::exchange(entry.counted, std::nullopt);
  --totals_.ids_by_state[static_cast<size_t>(state)];
  const bool prepared = state == State::kPrepareCommit || state == State::kPrepareAbort;
  if (prepared || state == State::kOngoing) totals_.open_since_ms.extract(started_ms);
  if (prepared) totals_.prepared_since_ms.extract(updated_ms);
}

// Evicts at most one id. A user who is short of memory loses one of that user's own ids.
bool Machine::make_room(const InitCommand& command, Now now, Effects& effects) {
  constexpr size_t kIdLengthSlack = 64;  // an id with a counter in it grows
  std::optional<std::string_view> victim;
  if (!idle_.has_memory(command.user, command.id)) {
    victim = idle_.longest_idle_of(command.user);
    if (!victim.has_value() || victim->size() + kIdLengthSlack < command.id.size()) {
      idle_.count_refusal(command.user);
      return false;
    }
  } else if (entries_.size() >= options_.max_ids) {
    victim = idle_.longest_idle_of_heaviest();
    if (!victim.has_value()) {
      note_refusal(SharedLimit::kTransactionalIds, command.user);
      return false;
    }
  } else {
    return true;
  }
  Entry& entry = *find(*victim);
  CHECK(!entry.metadata.open());
  last_tombstone_ = append(encode_record(entry.id, nullptr), now, effects);
  ++counted_.evicted_ids;
  erase(entry);
  return true;
}

// ---- Loading ----

void Machine::loading(LeaderEpoch epoch) {
  leader_epoch_ = epoch;
  kept_.clear();
  idle_.clear();
  totals_ = {};
  entries_.clear();
  timers_.clear();
}

absl::Status Machine::replay(std::string_view key, std::optional<std::string_view> value) {
  absl::StatusOr<std::optional<Record>> decoded = decode_record(key, value);
  if (!decoded.ok() || !decoded->has_value()) return decoded.status();
  Record& record = **decoded;
  if (!record.kept_for.is_none()) {
    kept_.replay(std::move(record));
    return absl::OkStatus();
  }
  Entry* entry = find(record.id);
  if (record.metadata.has_value()) {
    if (entry == nullptr) entry = &create(std::move(record.id), /*user=*/"");
    entry->metadata = *std::move(record.metadata);
    note_change(*entry);
  } else if (entry != nullptr) {
    erase(*entry);
  }
  return absl::OkStatus();
}

void Machine::loaded(Now now, Effects& effects) {
  closed_ = ErrorCode::kNone;
  // The first check is early, so that frequent failovers do not keep ids forever.
  constexpr Duration kFirstExpiry = std::chrono::minutes(1);
  next_expiry_ = now.steady + std::min<Duration>(options_.id_expiration_check, kFirstExpiry);
  const int64_t wall = now.wall.time_since_epoch().count();
  for (auto& [id, entry] : entries_) {
    const Metadata& metadata = entry.metadata;
    if (metadata.state == State::kOngoing) {
      INJECTED_BUG("txn: a load forgets timeouts", continue);
      // The clamp bounds the effect of a difference between the two coordinators' clocks.
      const int64_t started = std::clamp(metadata.started_ms, wall - metadata.timeout_ms, wall);
      timers_.set(entry.timer,
                  now.steady + std::chrono::milliseconds(started + metadata.timeout_ms - wall));
    } else if (metadata.prepared()) {
      begin_completion(entry);
      INJECTED_BUG("txn: a load forgets the markers of a prepared transaction",
                   entry.completion->remaining.clear());
      send_markers(entry, effects);
    }
  }
}

void Machine::handle(Token token, Command command, Now now, Effects& effects) {
  if (closed_ != ErrorCode::kNone) {
    effects.answers.push_back({token, refused(command, closed_)});
    return;
  }
  std::visit([&](auto& one) { run(token, one, now, effects); }, command);
}

// ---- The log ----

// The records of one step share a batch, and so a sync: above all a Complete record and the first
// record of the next transaction.
AppendId Machine::append(coordinator::LogRecord record, Now now, Effects& effects) {
  const size_t bytes = size_in_batch(record);
  if (!effects.appends.empty() && last_append_bytes_ + bytes <= max_append_bytes_) {
    CHECK_EQ(effects.appends.back().id + 1, uncommitted_.next());
    last_append_bytes_ += bytes;
    effects.appends.back().records.push_back(std::move(record));
    return effects.appends.back().id;
  }
  last_append_bytes_ = bytes;
  std::vector<coordinator::LogRecord> records;
  records.push_back(std::move(record));
  return uncommitted_.append(std::move(records), now.wall, [](Now, Effects&) {}, effects);
}

void Machine::store(Entry& entry, Now now, Effects& effects) {
  CHECK_EQ(entry.metadata.prepared(), entry.completion != nullptr);
  entry.metadata.updated_ms = now.wall.time_since_epoch().count();
  note_change(entry);
  entry.last_append = append(encode_record(entry.id, &entry.metadata), now, effects);
}

void Machine::committed(AppendId id, Now now, Effects& effects) {
  if (!uncommitted_.commit_through(id, now, effects)) return;
  while (!preparing_.empty() && preparing_.front().first <= id) {
    send_markers(*preparing_.front().second, effects);
    preparing_.pop_front();
  }
}

void Machine::append_failed(AppendId id, ErrorCode error, Effects& effects) {
  if (!uncommitted_.knows(id)) return;
  drop(error == ErrorCode::kNotLeaderOrFollower ? ErrorCode::kNotCoordinator
                                                : ErrorCode::kCoordinatorNotAvailable,
       effects);
  closed_ = ErrorCode::kCoordinatorLoadInProgress;
  effects.reload = true;
}

void Machine::resign(Effects& effects) {
  drop(ErrorCode::kNotCoordinator, effects);
  closed_ = ErrorCode::kNotCoordinator;
}

void Machine::drop(ErrorCode error, Effects& effects) {
  for (const auto& answer : uncommitted_.drop()) {
    effects.answers.push_back({answer.token, {.error = error}});
  }
  for (const auto& [id, entry] : entries_) {
    if (entry.completion == nullptr) continue;
    for (const Parked& parked : entry.completion->parked) {
      effects.answers.push_back({parked.token, {.error = error}});
    }
  }
  preparing_.clear();
  kept_.clear();
  idle_.clear();
  totals_ = {};
  entries_.clear();
  timers_.clear();
}

// ---- Markers ----

void Machine::begin_completion(Entry& entry) {
  CHECK(entry.completion == nullptr) << "a transaction is prepared twice";
  entry.completion = std::make_unique<Completion>();
  entry.completion->remaining = entry.metadata.partitions;
  entry.completion->stamp = next_stamp();
}

void Machine::prepare(Entry& entry, bool commit, Now now, Effects& effects) {
  timers_.cancel(entry.timer);
  entry.metadata.state = commit ? State::kPrepareCommit : State::kPrepareAbort;
  begin_completion(entry);
  if (entry.metadata.partitions.empty()) return complete(entry, now, effects);
  store(entry, now, effects);
  INJECTED_BUG("txn: sends markers before the decision is committed",
               return send_markers(entry, effects));
  preparing_.emplace_back(entry.last_append, &entry);
}

void Machine::send_markers(Entry& entry, Effects& effects) {
  const Metadata& metadata = entry.metadata;
  CHECK(metadata.prepared() && !entry.completion->in_flight);
  entry.completion->in_flight = true;
  entry.completion->retry_at.reset();
  effects.markers.push_back({std::string(entry.id), entry.completion->stamp, metadata.producer,
                             metadata.commits(), metadata.version, entry.completion->remaining});
}

void Machine::run(Token token, MarkerReport& report, Now now, Effects& effects) {
  effects.answers.push_back({token, {}});
  if (auto tombstone = kept_.reported(report, now.steady)) {
    append(*std::move(tombstone), now, effects);
    return;
  }
  Entry* entry = find(report.id);
  if (entry == nullptr || entry->completion == nullptr) return;
  Completion& completion = *entry->completion;
  // A report from before a load has an older stamp.
  if (!completion.in_flight || completion.stamp != report.stamp) return;
  completion.in_flight = false;
  INJECTED_BUG("txn: forgets the markers of a topic in the trash", report.trashed.clear());
  if (report.failed.empty()) {
    // These records precede the Complete record, so the log always has the outcome.
    for (coordinator::LogRecord& record : kept_.keep(report.id, entry->metadata, report.trashed)) {
      append(std::move(record), now, effects);
    }
    return complete(*entry, now, effects);
  }
  INJECTED_BUG("txn: does not retry a marker", return complete(*entry, now, effects));
  ++counted_.marker_retries;
  completion.remaining = report.unmarked();
  completion.retry_at = now.steady + completion.backoff.next();
  schedule_completion(*entry);
}

void Machine::complete(Entry& entry, Now now, Effects& effects) {
  Metadata& metadata = entry.metadata;
  CHECK(metadata.prepared());
  std::vector<Parked> parked = std::move(entry.completion->parked);
  entry.completion.reset();
  timers_.cancel(entry.timer);
  ++(metadata.commits() ? counted_.commits : counted_.aborts);
  metadata.state = metadata.commits() ? State::kCompleteCommit : State::kCompleteAbort;
  metadata.producer = metadata.current();
  metadata.next_producer_id = -1;
  metadata.partitions.clear();
  store(entry, now, effects);
  for (Parked& request : parked) handle(request.token, std::move(request.command), now, effects);
}

// ---- Time ----

void Machine::schedule_completion(Entry& entry) {
  const Completion& completion = *entry.completion;
  Instant next = completion.retry_at.value_or(Instant::max());
  if (!completion.parked.empty()) next = std::min(next, completion.parked.front().until);
  if (next != Instant::max()) timers_.set(entry.timer, next);
}

std::optional<Instant> Machine::next_deadline() const {
  if (closed_ != ErrorCode::kNone) return std::nullopt;
  return std::min({next_expiry_, timers_.earliest().value_or(Instant::max()),
                   kept_.next_deadline().value_or(Instant::max())});
}

void Machine::tick(Now now, Effects& effects) {
  if (closed_ != ErrorCode::kNone) return;
  while (const std::optional<Entry*> entry = timers_.take_due(now.steady)) {
    timer_fired(**entry, now, effects);
  }
  kept_.tick(now.steady, [this] { return next_stamp(); }, effects);
  if (now.steady < next_expiry_) return;
  next_expiry_ = now.steady + options_.id_expiration_check;
  if (now.may_expire) expire_ids(now, effects);
}

void Machine::timer_fired(Entry& entry, Now now, Effects& effects) {
  if (entry.metadata.state == State::kOngoing) {
    ++counted_.timeouts;
    effects.timed_out.push_back({std::string(entry.id), entry.metadata.timeout_ms});
    return force_abort(entry, /*may_continue=*/true, now, effects);
  }
  CHECK(entry.completion != nullptr) << "an idle transactional id has a timer";
  Completion& completion = *entry.completion;
  while (!completion.parked.empty() && completion.parked.front().until <= now.steady) {
    effects.answers.push_back(
        {completion.parked.front().token, {.error = ErrorCode::kConcurrentTransactions}});
    completion.parked.erase(completion.parked.begin());
  }
  if (completion.retry_at.value_or(Instant::max()) <= now.steady) send_markers(entry, effects);
  schedule_completion(entry);
}

void Machine::expire_ids(Now now, Effects& effects) {
  const int64_t cutoff = (now.wall - options_.id_expiration).time_since_epoch().count();
  for (auto next = entries_.begin(); next != entries_.end();) {
    Entry& entry = (next++)->second;
    if (entry.metadata.open() || entry.metadata.updated_ms > cutoff) continue;
    last_tombstone_ = append(encode_record(entry.id, nullptr), now, effects);
    ++counted_.expired_ids;
    erase(entry);
  }
}

// ---- Output ----

void Machine::perform(const Effects& effects) {
  for (const MarkerWrite& write : effects.markers) options_.write_markers(write);
  for (const TimedOut& one : effects.timed_out) {
    LOG(INFO) << "aborting the transaction of transactional id \""
              << absl::Utf8SafeCHexEscape(one.id)
              << "\": it was open for longer than its timeout of " << one.timeout_ms << " ms";
  }
}

void Machine::add_facts(Facts& facts) const {
  facts.add(counted_);
  if (closed_ != ErrorCode::kNone) return;
  const auto oldest = [](const std::multiset<int64_t>& times) {
    return times.empty() ? INT64_MAX : *times.begin();
  };
  facts.add({.ids_by_state = totals_.ids_by_state,
             .oldest_open_ms = oldest(totals_.open_since_ms),
             .oldest_prepared_ms = oldest(totals_.prepared_since_ms)});
}

}  // namespace barnabas::transaction
