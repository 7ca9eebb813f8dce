// Assigns followed partitions to fetchers. For each lane and leader broker it keeps up to
// num.replica.fetchers of LeaderReplication, connected to that broker's current listener.
//
// A partition goes to the fetcher with the fewest partitions, and stays there until its leader, its
// lane or the number of fetchers changes. Its old fetcher may then still deliver one response. The
// replica ignores that unless it continues the log (follower.h).
//
// Used on the metadata loop only.

#pragma once

#include <compare>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/peer/dialer.h"
#include "broker/replication/leader_replication.h"
#include "common/random.h"
#include "common/thread_spread.h"
#include "metadata/image.h"

namespace barnabas::partition {

struct FetcherThreads {
  std::vector<Executor*> loops;
  std::shared_ptr<ThreadSpread> spread;  // over `loops`; nullptr: they have no other fetchers
  std::function<size_t()> per_leader;    // read at each commit()
};

class Leaders {
 public:
  static constexpr size_t kMaxFetchers = 64;  // for one leader and lane

  Leaders(replication::FetcherOptions options, std::string listener, const peer::Dialer& dialer,
          FetcherThreads threads, Random& random, std::shared_ptr<replication::RateLimit> limit);
  ~Leaders();

  // Follows the leader in `state`, or stops following if this broker leads or there is no leader.
  void follow(const std::shared_ptr<replication::Follower>& partition,
              const metadata::PartitionImage& state, replication::Lane lane);
  void unfollow(const metadata::TopicPartition& id);
  // Applies the changes queued by follow() and unfollow(), in one message to each fetcher's loop.
  void commit(const metadata::Image& image, BrokerEpoch own_epoch);
  void stop();

 private:
  struct Source {
    BrokerId leader;
    replication::Lane lane;
    size_t number = 0;
    friend auto operator<=>(const Source&, const Source&) = default;
  };
  struct Followed {
    std::weak_ptr<replication::Follower> partition;
    Source source;
    LeaderEpoch epoch;
  };
  struct Leader {
    std::shared_ptr<replication::LeaderReplication> replication;
    size_t loop = 0;
    BrokerEpoch epoch = kNoBrokerEpoch;
    Endpoint at;
    bool fenced = false;
    size_t followed = 0;
    std::vector<std::shared_ptr<replication::Follower>> to_assign;
    std::vector<metadata::TopicPartition> to_unassign;
  };

  Leader& leader(const Source& source);
  size_t fetchers_of(replication::Lane lane) const;
  Source least_loaded(BrokerId id, replication::Lane lane) const;
  void add(const Followed& followed);
  void set_fetchers(size_t count);
  void stop_fetcher(const Source& source, Leader& fetcher);

  const replication::FetcherOptions options_;
  const std::string listener_;
  const peer::Dialer dialer_;
  FetcherThreads threads_;
  Random& random_;
  const std::shared_ptr<replication::RateLimit> limit_;
  size_t fetchers_ = 1;
  BrokerEpoch own_epoch_ = kNoBrokerEpoch;
  std::map<Source, Leader> leaders_;
  std::map<metadata::TopicPartition, Followed> followed_;
};

}  // namespace barnabas::partition
