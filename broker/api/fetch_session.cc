#include "broker/api/fetch_session.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace barnabas::api {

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

Instant FetchSessions::next_idle(Instant now) {
  Instant oldest = now;
  for (const auto& [id, session] : sessions_) {
    if (!session->busy_) oldest = std::min(oldest, session->used_);
  }
  return oldest + idle_;
}

bool FetchSessions::make_slot(bool for_replica, const std::string& user, Instant now) {
  if (!for_replica && no_slot_.has_value() && now < no_slot_->until) {
    const auto known = no_slot_->counts.find(user);
    if (no_slot_->most <= (known == no_slot_->counts.end() ? 0 : known->second) + 1) return false;
  }
  visited_ += sessions_.size();
  absl::flat_hash_map<std::string_view, size_t> counts;
  for (const auto& [id, session] : sessions_)
    counts[session->user_] += session->is_replica_ ? 0 : 1;
  const size_t own = counts[user];
  // Evict idle sessions first, then those of the user with the most, then the least recently used.
  const auto rank = [&](const FetchSession& session) {
    return std::tuple(now - session.used_ >= idle_, counts.at(session.user_), now - session.used_,
                      session.id_);
  };
  const FetchSession* victim = nullptr;
  for (const auto& [id, session] : sessions_) {
    // If a busy session is evicted, its parked fetch completes and the consumer opens a new one.
    const bool is_heavier = !session->is_replica_ && counts.at(session->user_) > own + 1;
    const bool is_spare = now - session->used_ >= idle_ || (for_replica && !session->is_replica_);
    if (!is_heavier && (!is_spare || session->busy_)) continue;
    if (victim == nullptr || rank(*session) > rank(*victim)) victim = session.get();
  }
  if (victim != nullptr) return sessions_.erase(victim->id()) > 0;
  no_slot_ = NoSlot{{}, 0, next_idle(now)};
  for (const auto& [name, count] : counts) {
    no_slot_->counts[std::string(name)] = count;
    no_slot_->most = std::max(no_slot_->most, count);
  }
  return false;
}

bool FetchSessions::reserve(FetchSession& session, size_t partitions, Instant now) {
  const size_t bytes = partitions * kPartitionBytes;
  // The charge never shrinks, because containers keep their capacity when partitions are removed.
  if (bytes <= session.charge_.bytes() || session.charge_.try_set(bytes)) return true;
  if (MutexLock lock(mutex_); now >= next_sweep_) {
    visited_ += sessions_.size();
    absl::erase_if(sessions_, [&](const auto& known) {
      return !known.second->busy_ && now - known.second->used_ >= idle_;
    });
    next_sweep_ = next_idle(now);
  }
  if (session.charge_.try_set(bytes)) return true;
  session.charge_.count_refusal();
  return false;
}

std::shared_ptr<FetchSession> FetchSessions::open(std::optional<BrokerId> replica, Instant now,
                                                  const std::string& user, const Uuid& directory,
                                                  uint8_t fetcher) {
  MutexLock lock(mutex_);
  // Each fetcher of a follower has one session, so a new one means that it has lost the old.
  if (replica.has_value()) {
    absl::erase_if(sessions_, [&](const auto& known) {
      return known.second->owner_ == *replica && known.second->directory_ == directory &&
             known.second->fetcher_ == fetcher;
    });
  }
  if (sessions_.size() >= slots_ && !make_slot(replica.has_value(), user, now)) return nullptr;
  int32_t id = 0;
  while (id == 0 || sessions_.contains(id)) {
    id = static_cast<int32_t>(random_->below(INT32_MAX));
  }
  auto session = std::make_shared<FetchSession>(id, quiet_rechecks_);
  session->is_replica_ = replica.has_value();
  session->owner_ = replica.value_or(kNoBroker);
  session->directory_ = directory;
  session->fetcher_ = fetcher;
  session->used_ = now;
  session->user_ = user;
  if (!replica.has_value()) session->charge_ = {memory_.get(), MemoryUse::kSessions, user};
  sessions_.emplace(id, session);
  no_slot_.reset();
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
  session.busy_ = true;
  session.used_ = now;
  return {kafka::ErrorCode::kNone, found->second};
}

void FetchSessions::finish(const std::shared_ptr<FetchSession>& session, Instant now) {
  MutexLock lock(mutex_);
  session->busy_ = false;
  session->used_ = now;
}

void FetchSessions::close(int32_t id) {
  MutexLock lock(mutex_);
  sessions_.erase(id);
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
