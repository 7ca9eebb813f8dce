// Leader brokers that have just closed their replication connection to this broker.
//
// A follower sees a closed connection within a millisecond, but learns the new leaders only after
// the controller has probed the broker and committed an election. A Metadata response in between
// would name the dead leader, and many clients refresh only after half a second or more. So the
// Metadata handler may delay its response, and keeps listing the lost broker for kMoment
// (api/metadata.cc). This is only a hint: no decision depends on it, and it expires by itself.
//
// Thread-safe: fetchers write from their loops, and connections read from theirs.

#pragma once

#include <algorithm>
#include <atomic>
#include <map>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "common/mutex.h"

namespace barnabas::replication {

class LostLeaders {
 public:
  // Longer than a controller needs for a broker whose port refuses connections.
  static constexpr Duration kMoment = std::chrono::milliseconds(250);

  void lost(BrokerId leader, Instant now) {
    MutexLock lock(mutex_);
    lost_at_[leader] = now;
    count_ = lost_at_.size();
  }
  void back(BrokerId leader) {
    if (count_ == 0) return;
    MutexLock lock(mutex_);
    lost_at_.erase(leader);
    count_ = lost_at_.size();
  }
  // The leaders lost less than kMoment before `now`. Takes no lock while there are none.
  std::vector<BrokerId> recent(Instant now) {
    std::vector<BrokerId> out;
    if (count_ == 0) return out;
    MutexLock lock(mutex_);
    for (auto entry = lost_at_.begin(); entry != lost_at_.end();) {
      if (now - entry->second >= kMoment) {
        entry = lost_at_.erase(entry);
      } else {
        out.push_back((entry++)->first);
      }
    }
    count_ = lost_at_.size();
    return out;
  }

 private:
  Mutex mutex_;
  std::map<BrokerId, Instant> lost_at_ GUARDED_BY(mutex_);
  std::atomic<size_t> count_{0};
};

}  // namespace barnabas::replication
