#include "broker/share/service/sessions.h"

#include <vector>

#include "common/refusals.h"

namespace barnabas::share {

using kafka::ErrorCode;

std::shared_ptr<Session> Sessions::remove(Entries::iterator entry) {
  std::shared_ptr<Session> session = std::move(entry->second.session);
  const auto names = by_connection_.find(entry->second.connection);
  names->second.erase(entry->first);
  if (names->second.empty()) by_connection_.erase(names);
  entries_.erase(entry);
  return session;
}

Sessions::Found Sessions::open(std::string_view group, std::string_view member,
                               ConnectionId connection, size_t max_sessions) {
  const Name name(group, member);
  std::shared_ptr<Session> previous;
  std::shared_ptr<Session> session;
  {
    MutexLock lock(mutex_);
    const auto found = entries_.find(name);
    if (found != entries_.end()) {
      const bool same_connection = found->second.connection == connection;
      (same_connection ? session : previous) = remove(found);
    } else if (entries_.size() >= max_sessions) {
      ++refused_;
      note_refusal(SharedLimit::kShareSessions, group);
      return {.error = ErrorCode::kShareSessionLimitReached};
    }
    if (session == nullptr) session = std::make_shared<Session>(name.first, ++last_member_);
    entries_.emplace(name, Entry{session, connection});
    by_connection_[connection].insert(name);
  }
  // The member has lost that connection, and this broker has not noticed yet.
  if (previous != nullptr) end(*previous, /*back_off=*/true);
  MutexLock lock(session->mutex);
  for (auto& [id, partition] : session->partitions) partition.fetched = false;
  return {.session = session};
}

Sessions::Found Sessions::resume(std::string_view group, std::string_view member, int32_t epoch) {
  MutexLock lock(mutex_);
  const auto found = entries_.find(Name(group, member));
  if (found == entries_.end()) return {.error = ErrorCode::kShareSessionNotFound};
  if (epoch == kCloseEpoch) return {.session = remove(found)};
  Entry& entry = found->second;
  if (epoch != entry.next_epoch) return {.error = ErrorCode::kInvalidShareSessionEpoch};
  entry.next_epoch = epoch == INT32_MAX ? 1 : epoch + 1;
  return {.session = entry.session};
}

void Sessions::end(Session& session, bool back_off) {
  ++session.fetches;
  MutexLock lock(session.mutex);
  for (const auto& [id, partition] : session.partitions) {
    if (partition.runner != nullptr) partition.runner->release(session.member, back_off);
  }
  session.partitions.clear();
}

void Sessions::connection_closed(ConnectionId connection) {
  std::vector<std::shared_ptr<Session>> closed;
  {
    MutexLock lock(mutex_);
    while (by_connection_.contains(connection)) {
      closed.push_back(remove(entries_.find(*by_connection_[connection].begin())));
    }
  }
  for (const std::shared_ptr<Session>& session : closed) end(*session, /*back_off=*/true);
}

void Sessions::add_facts(DeliveryFacts& facts) const {
  MutexLock lock(mutex_);
  facts.sessions += static_cast<int64_t>(entries_.size());
  facts.over_limit += refused_;
}

}  // namespace barnabas::share
