// Detects clients that fetch metadata from this broker and then send no other request. That points
// to an advertised address that they cannot reach, a cause that their own error messages omit.
//
// This is a heuristic, since a client may want only metadata, so each host is logged and counted
// once. Thread-safe. Called for Metadata requests, and once for each connection that does more.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"

namespace barnabas::api {

class UnreachedClients {
 public:
  // Records a Metadata request from `host`. Returns true once for each host: when it has sent five
  // within ten seconds, and no other request within a minute.
  bool asked(std::string_view host, Instant now);
  // Records that `host` sent a request other than Metadata or ApiVersions.
  void worked(std::string_view host, Instant now);

  uint64_t suspected() const;  // the number of hosts suspected so far
  // The suspected hosts that requested metadata in the last ten minutes and have sent no other
  // request since they were suspected. Returns the first `limit`, ordered by address.
  std::vector<std::string> unreached(size_t limit, Instant now) const;

 private:
  struct Machine {
    Instant since{};  // the start of the ten-second window
    int asked = 0;
    Instant asked_last{};
    Instant worked{};
    bool told = false;        // reported as suspected
    bool is_reached = false;  // sent another kind of request after that
  };

  Machine* find_or_add(std::string_view host) REQUIRES(mutex_);

  mutable Mutex mutex_;
  std::map<std::string, Machine, std::less<>> machines_ GUARDED_BY(mutex_);
  uint64_t suspected_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::api
