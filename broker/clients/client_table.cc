#include "broker/clients/client_table.h"

#include <utility>

namespace barnabas::clients {

std::shared_ptr<Account> ClientTable::open(const Identity& identity, std::string_view listener) {
  const Instant now = clock_.now();
  const MutexLock lock(mutex_);
  auto found = entries_.find(&identity);
  if (found == entries_.end()) forget(/*room=*/1);
  const bool overflows = found == entries_.end() && entries_.size() >= limit_;
  const Identity shared;
  if (overflows) {
    ++overflows_;
    found = entries_.find(&shared);
  }
  if (found == entries_.end()) {
    auto account = std::make_shared<Account>(overflows ? shared : identity, now);
    const Identity* const key = &account->identity;
    found = entries_.emplace(key, Entry{{std::move(account)}}).first;
  } else if (found->second.row.connections == 0) {
    closed_.erase(found->second.closed);
  }
  Row& row = found->second.row;
  ++row.connections;
  row.account->connected(listener, now);
  return {row.account.get(), [table = weak_from_this(), owner = row.account](Account*) {
            if (const auto alive = table.lock()) alive->close(*owner);
          }};
}

void ClientTable::close(const Account& account) {
  const MutexLock lock(mutex_);
  Entry& entry = entries_.at(&account.identity);
  if (--entry.row.connections > 0) return;
  entry.closed = closed_.insert(closed_.end(), {&account, clock_.now()});
}

void ClientTable::forget(size_t room) {
  const Instant oldest = clock_.now() - kClosedClientKept;
  while (!closed_.empty() && (closed_.front().at < oldest || entries_.size() + room > limit_)) {
    entries_.erase(entries_.find(&closed_.front().account->identity));
    closed_.pop_front();
  }
}

std::vector<ClientTable::Row> ClientTable::rows() {
  const MutexLock lock(mutex_);
  forget(/*room=*/0);
  std::vector<Row> all;
  all.reserve(entries_.size());
  for (const auto& [identity, entry] : entries_) all.push_back(entry.row);
  return all;
}

ClientTable::Counts ClientTable::counts() {
  const MutexLock lock(mutex_);
  forget(/*room=*/0);
  return {entries_.size() - closed_.size(), closed_.size(), overflows_};
}

}  // namespace barnabas::clients
