// Assigns followed partitions to fetchers. Keeps one LeaderReplication per lane and leader broker,
// connected to that broker's current listener.
//
// Used on the metadata loop only.

#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/partition/shell/partition_shell.h"
#include "broker/peer/dialer.h"
#include "broker/replication/leader_replication.h"
#include "common/random.h"
#include "metadata/image.h"

namespace barnabas::partition {

class Leaders {
 public:
  Leaders(replication::FetcherOptions options, std::string listener, const peer::Dialer& dialer,
          std::vector<Executor*> loops, Random& random,
          std::shared_ptr<replication::RateLimit> limit);
  ~Leaders();

  // Follows the leader in `state`, or stops following if this broker leads or there is no leader.
  void follow(const std::shared_ptr<PartitionShell>& partition,
              const metadata::PartitionImage& state, replication::Lane lane);
  void unfollow(const metadata::TopicPartition& id);
  // Applies the changes queued by follow() and unfollow(), in one message to each leader's loop.
  void commit(const metadata::Image& image, BrokerEpoch own_epoch);
  void stop();

 private:
  using Source = std::pair<BrokerId, replication::Lane>;
  struct Followed {
    Source source;
    LeaderEpoch epoch;
  };
  struct Leader {
    std::shared_ptr<replication::LeaderReplication> replication;
    BrokerEpoch epoch = kNoBrokerEpoch;
    Endpoint at;
    bool fenced = false;
    size_t followed = 0;
    std::vector<std::shared_ptr<Follower>> to_assign;
    std::vector<metadata::TopicPartition> to_unassign;
  };

  Leader& leader(Source source);

  const replication::FetcherOptions options_;
  const std::string listener_;
  const peer::Dialer dialer_;
  const std::vector<Executor*> loops_;
  Random& random_;
  const std::shared_ptr<replication::RateLimit> limit_;
  size_t next_loop_ = 0;
  BrokerEpoch own_epoch_ = kNoBrokerEpoch;
  std::map<Source, Leader> leaders_;
  std::map<metadata::TopicPartition, Followed> followed_;
};

}  // namespace barnabas::partition
