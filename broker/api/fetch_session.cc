#include "broker/api/fetch_session.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace barnabas::api {
namespace {

// A follower discards the response for a partition that it has assigned to its fetcher again, for
// example in a new leader epoch. It then names the partition without a higher offset.
bool may_have_missed_response(const SessionPartition& known, const SessionPartition& asked) {
  INJECTED_BUG("broker: a session sends a follower each high watermark only once", return false);
  return asked.offset <= known.offset;
}

}  // namespace

class SessionWakeups::Watcher final : public partition::Waiter {
 public:
  Watcher(std::weak_ptr<SessionWakeups> news, const metadata::TopicPartition& id)
      : news_(std::move(news)), id_(id) {}
  void wake() override {
    if (const std::shared_ptr<SessionWakeups> news = news_.lock()) news->woken(id_);
  }

 private:
  const std::weak_ptr<SessionWakeups> news_;
  const metadata::TopicPartition id_;
};

std::shared_ptr<partition::Waiter> SessionWakeups::watcher(const metadata::TopicPartition& id) {
  return std::make_shared<Watcher>(weak_from_this(), id);
}

std::vector<metadata::TopicPartition> SessionWakeups::take() {
  MutexLock lock(mutex_);
  return std::exchange(woken_, {});
}

bool SessionWakeups::call(std::weak_ptr<partition::Waiter> waiter) {
  MutexLock lock(mutex_);
  waiter_ = std::move(waiter);
  return !woken_.empty();
}

void SessionWakeups::woken(const metadata::TopicPartition& id) {
  std::shared_ptr<partition::Waiter> waiter;
  {
    MutexLock lock(mutex_);
    woken_.push_back(id);
    waiter = waiter_.lock();
  }
  if (waiter != nullptr) waiter->wake();
}

void FetchSession::set(const SessionPartition& asked) {
  const auto [place, is_new] = places_.try_emplace(asked.id, partitions_.size());
  awake_.insert(place->second);
  if (is_new) {
    partitions_.push_back(asked);
    return;
  }
  SessionPartition& known = partitions_[place->second];
  if (owner_ != kNoBroker && may_have_missed_response(known, asked)) {
    known.told_high_watermark = kNoOffset;
  }
  known.offset = asked.offset;
  known.leader_epoch = asked.leader_epoch;
  known.last_fetched_epoch = asked.last_fetched_epoch;
  known.local_start = asked.local_start;
  known.max_bytes = asked.max_bytes;
  known.directory = asked.directory;
  known.on_disk = asked.on_disk;
  known.quiet = false;
}

void FetchSession::forget(const metadata::TopicPartition& id) {
  const auto found = places_.find(id);
  if (found == places_.end()) return;
  const size_t place = found->second;
  places_.erase(found);
  const size_t last = partitions_.size() - 1;
  if (place != last) {
    partitions_[place] = std::move(partitions_[last]);
    places_[partitions_[place].id] = place;
    set_quiet(place, partitions_[place].quiet);
  }
  awake_.erase(last);
  partitions_.pop_back();
}

void FetchSession::set_quiet(size_t place, bool quiet) {
  partitions_[place].quiet = quiet;
  if (quiet) {
    awake_.erase(place);
  } else {
    awake_.insert(place);
  }
}

std::vector<size_t> FetchSession::woken() {
  std::vector<size_t> places;
  for (const metadata::TopicPartition& id : news_->take()) {
    const auto place = places_.find(id);
    if (place == places_.end()) continue;
    partitions_[place->second].watched = false;
    set_quiet(place->second, false);
    places.push_back(place->second);
  }
  return places;
}

std::vector<size_t> FetchSession::awake(Instant now) {
  woken();
  if (now >= recheck_at_) {
    recheck_at_ = now + kRecheckEvery;
    for (size_t i = 0; i < std::min(partitions_.size(), quiet_rechecks_); ++i) {
      set_quiet(next_recheck_++ % partitions_.size(), false);
    }
    for (const metadata::TopicPartition& id : std::exchange(to_recheck_, {})) {
      const auto place = places_.find(id);
      if (place != places_.end()) set_quiet(place->second, false);
    }
  }
  return {awake_.begin(), awake_.end()};
}

void FetchSessions::mark_used(FetchSession& session, bool busy, Instant now) {
  List& to = busy ? held_ : unheld_;
  to.splice(to.end(), session.busy_ ? held_ : unheld_, session.in_cache_);
  if (List* const own = session.of_user_) own->splice(own->end(), *own, session.in_user_);
  session.busy_ = busy;
  session.used_ = now;
}

void FetchSessions::erase(FetchSession& session) {
  (session.busy_ ? held_ : unheld_).erase(session.in_cache_);
  if (List* const own = std::exchange(session.of_user_, nullptr)) {
    users_by_count_.erase({own->size(), session.user_});
    own->erase(session.in_user_);
    if (own->empty()) {
      by_user_.erase(session.user_);
    } else {
      users_by_count_.emplace(own->size(), session.user_);
    }
  } else {
    by_fetcher_.erase({session.owner_, session.directory_, session.fetcher_});
  }
  session.is_erased_ = true;
  sessions_.erase(session.id());
}

bool FetchSessions::evict_idle(Instant now) {
  if (unheld_.empty()) return false;
  ++visited_;
  if (now - unheld_.front()->used_ < idle_) return false;
  erase(*unheld_.front());
  return true;
}

// Evicts an idle session, or else the least recently used one of the user with the most.
bool FetchSessions::make_slot(bool for_replica, const std::string& user, Instant now) {
  if (evict_idle(now)) return true;
  if (users_by_count_.empty()) return false;
  const auto& [most, heaviest] = *users_by_count_.rbegin();
  const auto own = by_user_.find(user);
  if (!for_replica && most <= (own == by_user_.end() ? 0 : own->second.size()) + 1) return false;
  ++visited_;
  // If a busy session is evicted, its parked fetch completes and the consumer opens a new one.
  erase(*by_user_.at(heaviest).front());
  return true;
}

bool FetchSessions::reserve(FetchSession& session, size_t partitions, Instant now) {
  const size_t bytes = partitions * kPartitionBytes;
  // The charge never shrinks, because containers keep their capacity when partitions are removed.
  if (bytes <= session.charge_.bytes() || session.charge_.try_set(bytes)) return true;
  MutexLock lock(mutex_);
  while (evict_idle(now)) {
    if (session.charge_.try_set(bytes)) return true;
  }
  session.charge_.count_refusal();
  return false;
}

std::shared_ptr<FetchSession> FetchSessions::open(std::optional<BrokerId> replica, Instant now,
                                                  const std::string& user, const Uuid& directory,
                                                  uint8_t fetcher) {
  MutexLock lock(mutex_);
  // Each fetcher of a follower has one session, so a new one means that it has lost the old.
  if (replica.has_value()) {
    const auto old = by_fetcher_.find({*replica, directory, fetcher});
    if (old != by_fetcher_.end()) erase(*old->second);
  }
  if (sessions_.size() >= slots_ && !make_slot(replica.has_value(), user, now)) return nullptr;
  int32_t id = 0;
  while (id == 0 || sessions_.contains(id)) {
    id = static_cast<int32_t>(random_->below(INT32_MAX));
  }
  auto session = std::make_shared<FetchSession>(id, quiet_rechecks_);
  session->owner_ = replica.value_or(kNoBroker);
  session->directory_ = directory;
  session->fetcher_ = fetcher;
  session->used_ = now;
  session->user_ = user;
  session->in_cache_ = held_.insert(held_.end(), session.get());
  if (replica.has_value()) {
    by_fetcher_[{*replica, directory, fetcher}] = session.get();
  } else {
    session->charge_ = {memory_.get(), MemoryUse::kSessions, user};
    List& own = by_user_[user];
    users_by_count_.erase({own.size(), user});
    session->of_user_ = &own;
    session->in_user_ = own.insert(own.end(), session.get());
    users_by_count_.emplace(own.size(), user);
  }
  sessions_.emplace(id, session);
  return session;
}

FetchSessions::Held FetchSessions::begin(int32_t id, int32_t epoch, std::optional<BrokerId> replica,
                                         Instant now) {
  MutexLock lock(mutex_);
  const auto found = sessions_.find(id);
  if (found == sessions_.end() || found->second->owner_ != replica.value_or(kNoBroker)) {
    return {kafka::ErrorCode::kFetchSessionIdNotFound, nullptr};
  }
  FetchSession& session = *found->second;
  if (session.busy_ || session.next_epoch_ != epoch) {
    return {kafka::ErrorCode::kInvalidFetchSessionEpoch, nullptr};
  }
  session.next_epoch_ = epoch == INT32_MAX ? 1 : epoch + 1;
  mark_used(session, /*busy=*/true, now);
  return {kafka::ErrorCode::kNone, found->second};
}

void FetchSessions::finish(const std::shared_ptr<FetchSession>& session, Instant now) {
  MutexLock lock(mutex_);
  if (!session->is_erased_) mark_used(*session, /*busy=*/false, now);
}

void FetchSessions::close(int32_t id) {
  MutexLock lock(mutex_);
  if (const auto found = sessions_.find(id); found != sessions_.end()) erase(*found->second);
}

uint64_t FetchSessions::visited() {
  MutexLock lock(mutex_);
  return visited_;
}

size_t FetchSessions::size() {
  MutexLock lock(mutex_);
  return sessions_.size();
}

}  // namespace barnabas::api
