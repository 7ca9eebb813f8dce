// The compacted topic that stores a coordinator's state: the partition for a key, and the creation
// of the topic on first use.
//
// The topic gets the configured replication factor, but at most one replica per registered broker.
// So a one-broker cluster works with the default settings and logs what it did, where Apache Kafka
// would reject every request. A registered broker counts even while it is down, because its replica
// catches up later. A broker that has just registered first waits for other brokers. Otherwise the
// first offsets of a starting cluster would have one copy. The controller adds replicas when more
// brokers join (controller/moves/internal_growth.h).
//
// Thread-safe.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/session/controller_session.h"
#include "common/executor.h"
#include "common/mutex.h"
#include "kafka/errors.h"
#include "metadata/image.h"

namespace barnabas::coordinator {

struct Names {
  std::string_view topic;                // "__consumer_offsets"
  std::string_view subject;              // "groups": for log messages and the random stream
  std::string_view replication_setting;  // "offsets.topic.replication.factor"
};

struct InternalTopicOptions {
  int32_t partitions = 50;
  int32_t replication = 3;
  int64_t segment_bytes = 104'857'600;
  std::vector<std::pair<std::string, std::string>> configs{};  // override internal_topic_configs()
};

// The partition that stores a key. COORDINATOR_NOT_AVAILABLE: no such topic, or no leader.
struct Place {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  metadata::TopicPartition partition;
  BrokerId leader = kNoBroker;
  LeaderEpoch epoch = kNoLeaderEpoch;
  bool topic_exists = false;
};
Place place_of(const metadata::Image& image, std::string_view name, std::string_view key);

class InternalTopic {
 public:
  InternalTopic(Names names, InternalTopicOptions options, broker::ControllerSession& session)
      : names_(names), options_(std::move(options)), session_(session) {}

  // How long after its own registration a broker waits for other brokers.
  static constexpr Duration kGathering = std::chrono::seconds(3);
  // Notes that this broker registered at `now`.
  void registered(Instant now);

  // How long a request waits for the creation, because a client that gets "not available" backs
  // off. Creation happens once per cluster, and many partitions take a while on a slow disk.
  static constexpr Duration kMoment = std::chrono::seconds(3);

  // Creates the topic unless it exists. Call on `loop`. `then` runs there once: when the topic is
  // in this broker's image, the creation has failed, or kMoment has passed. While this broker still
  // waits for other brokers, `then` runs at once and nothing is created.
  void create(Executor& loop, Task then);

 private:
  struct Waiter;
  int32_t brokers() const;
  bool waits_for_brokers(Instant now);
  void ask(Executor& loop);
  void report(Executor& loop, std::string trouble);
  void finished();

  const Names names_;
  const InternalTopicOptions options_;
  broker::ControllerSession& session_;
  Mutex mutex_;
  Instant gathered_ GUARDED_BY(mutex_){};
  bool under_way_ GUARDED_BY(mutex_) = false;
  std::vector<std::shared_ptr<Waiter>> waiters_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::coordinator
