// The accounts of a broker's clients. A client stays for a while after its last connection has
// closed, so that one that keeps reconnecting or failing can be found. Thread-safe.

#pragma once

#include <list>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "broker/clients/account.h"

namespace barnabas::clients {

inline constexpr size_t kMaxClients = 10'000;
inline constexpr Duration kClosedClientKept = std::chrono::minutes(10);

class ClientTable : public std::enable_shared_from_this<ClientTable> {
 public:
  // `clock` must outlive the accounts.
  explicit ClientTable(const Clock& clock, size_t limit = kMaxClients)
      : clock_(clock), limit_(limit) {}

  // For a new connection, which counts as open until the result and its copies are gone. A full
  // table forgets the client that has been closed for longest. If all are connected, the result is
  // an account that all further clients share, with an empty identity.
  std::shared_ptr<Account> open(const Identity& identity, std::string_view listener);

  struct Row {
    std::shared_ptr<Account> account;
    int32_t connections = 0;
  };
  std::vector<Row> rows();
  struct Counts {
    size_t connected = 0;
    size_t closed = 0;
    uint64_t overflows = 0;  // connections that got the shared account
  };
  Counts counts();

 private:
  struct Closed {
    const Account* account;
    Instant at;
  };
  struct Entry {
    Row row;
    std::list<Closed>::iterator closed = {};  // valid while it has no connection
  };
  struct ByIdentity {
    bool operator()(const Identity* a, const Identity* b) const { return *a < *b; }
  };

  void close(const Account& account);
  // Forgets the closed clients that are too old, or in the way of `room` new ones.
  void forget(size_t room) REQUIRES(mutex_);

  const Clock& clock_;
  const size_t limit_;
  Mutex mutex_;
  std::map<const Identity*, Entry, ByIdentity> entries_ GUARDED_BY(mutex_);  // keys are accounts'
  std::list<Closed> closed_ GUARDED_BY(mutex_);                              // the oldest first
  uint64_t overflows_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::clients
