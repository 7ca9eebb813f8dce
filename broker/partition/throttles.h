// Derives from the metadata which replicas are throttled, and at what rate: by a move's own
// throttle, or by Kafka's *.replication.throttled.* settings. ISR members are never throttled.
//
// Used on the metadata loop. The two limits are thread-safe.

#pragma once

#include <map>
#include <memory>
#include <utility>

#include "broker/replication/fetcher.h"
#include "broker/replication/rate_limit.h"
#include "metadata/image.h"
#include "metadata/settings/move_settings.h"

namespace barnabas::partition {

class Throttles {
 public:
  explicit Throttles(BrokerId self) : self_(self) {}

  // Call first for each new image. True: update() may now give other results for any partition.
  bool read_settings(const metadata::Image& image, const metadata::Delta& delta, bool all);
  // While this is true, a topic's own settings also change the results for its partitions.
  bool has_rates() const { return !rates_.empty(); }
  // Sets the partition's rates, and returns the lane on which this broker should fetch it.
  replication::Lane update(const metadata::Image& image, const metadata::TopicPartition& id,
                           const metadata::PartitionImage& state);
  void forget(const metadata::TopicPartition& id);

  replication::RateLimit& outgoing() { return outgoing_; }
  // Shared, because fetchers end on their own loops.
  const std::shared_ptr<replication::RateLimit>& incoming() { return incoming_; }

 private:
  enum class Side { kLeader, kFollower };

  // The rate from Kafka's throttle settings; 0: no limit.
  int64_t configured_rate(const metadata::Image& image, const metadata::TopicPartition& id,
                          BrokerId broker, Side side);

  const BrokerId self_;
  replication::RateLimit outgoing_;
  const std::shared_ptr<replication::RateLimit> incoming_ =
      std::make_shared<replication::RateLimit>();
  std::map<std::pair<BrokerId, Side>, int64_t> rates_;  // only brokers that have a rate
  LogIndex had_rates_at_{-1};  // each log directory reads the settings of one image
  // A cache, by topic.
  std::map<Uuid, std::map<std::pair<BrokerId, Side>, metadata::ThrottledPartitions>> lists_;
};

}  // namespace barnabas::partition
