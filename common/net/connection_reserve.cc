#include "common/net/connection_reserve.h"

#include <glog/logging.h>
#include <sys/socket.h>

#include "common/net/received_bytes.h"

namespace barnabas {

uint64_t ConnectionReserve::add(int socket) {
  if (silent_.size() + speaking_.size() == max_candidates_) {
    if (closing_.size() == max_candidates_) return 0;
    close_one();
  }
  silent_.emplace(++last_id_, socket);
  CHECK_LE(silent_.size() + speaking_.size(), max_candidates_);
  return last_id_;
}

// The kernel is asked, because the candidate's loop may not have read its bytes yet.
void ConnectionReserve::close_one() {
  const auto most_speak = [this] { return speaking_.size() > max_candidates_ / 2; };
  while (!most_speak() && received_bytes(silent_.begin()->second) > 0) {
    speaking_.insert(silent_.extract(silent_.begin()));
  }
  std::map<uint64_t, int>& from = most_speak() ? speaking_ : silent_;
  const auto oldest = from.extract(from.begin());
  ::shutdown(oldest.mapped(), SHUT_RDWR);
  closing_.insert(oldest.key());
}

bool ConnectionReserve::confirm(uint64_t id) {
  if (brokers_.size() == max_brokers_ || silent_.erase(id) + speaking_.erase(id) == 0) return false;
  brokers_.insert(id);
  return true;
}

void ConnectionReserve::remove(uint64_t id) {
  CHECK_EQ(silent_.erase(id) + speaking_.erase(id) + closing_.erase(id) + brokers_.erase(id), 1U);
}

}  // namespace barnabas
