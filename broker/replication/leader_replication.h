// Replication from one leader broker: a fetcher and a reporter on one loop, with a thread-safe
// interface to both.

#pragma once

#include <atomic>
#include <memory>
#include <set>
#include <vector>

#include "broker/peer/dialer.h"
#include "broker/replication/fetcher.h"
#include "broker/replication/follower.h"
#include "broker/replication/reporter.h"
#include "common/mutex.h"

namespace barnabas::replication {

class LeaderReplication final : public FollowerListener,
                                public std::enable_shared_from_this<LeaderReplication> {
 public:
  LeaderReplication(const FetcherOptions& options, BrokerId leader, const peer::Dialer& dialer,
                    Executor& loop, std::unique_ptr<Random> random);

  // All thread-safe; carried out on the loop, in order.
  void set_epoch(BrokerEpoch own);
  // Connects at once, also if an earlier attempt is waiting.
  void connect(const Endpoint& leader);
  void assign(std::vector<std::shared_ptr<Follower>> followers);
  void unassign(std::vector<metadata::TopicPartition> ids);
  // Closes the connections and releases all followers.
  void stop();

  void flushed(const std::shared_ptr<Follower>& follower) override;

 private:
  void post(absl::AnyInvocable<void(Fetcher&, Reporter&)> what);
  void drain_flushed();

  Executor& loop_;
  const std::unique_ptr<Random> random_;
  // On the loop; nullptr once stopped.
  std::unique_ptr<Fetcher> fetcher_;
  std::unique_ptr<Reporter> reporter_;

  Mutex mutex_;
  std::vector<metadata::TopicPartition> news_ GUARDED_BY(mutex_);
  bool posted_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::replication
