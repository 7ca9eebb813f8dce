// IP network helpers, and a record of the automatically advertised addresses already logged.

#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/mutex.h"

namespace barnabas::api {

// Whether both are numeric addresses of one family that agree in their first `prefix` bits.
bool in_same_network(std::string_view one, std::string_view other, int prefix);
// The network of an address, such as "10.1.2.0/24". Returns a non-numeric address unchanged.
std::string network_of(std::string_view address, int prefix);

// The address advertised to the clients of one listener and network, and the reason.
struct Guess {
  std::string listener;
  std::string network;
  std::string told;
  std::string reason;
};

// Keeps one Guess for each listener and network. It holds at most a few hundred, because untrusted
// clients choose the networks. Thread-safe.
class GuessLog {
 public:
  bool is_new(const std::string& listener, const std::string& network) const;
  // Returns false if the listener and network are already known, or the log is full.
  bool add(Guess guess);
  // The first ones, at most `limit`, by listener and network.
  std::vector<Guess> first(size_t limit) const;

 private:
  mutable Mutex mutex_;
  std::map<std::pair<std::string, std::string>, Guess> told_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::api
