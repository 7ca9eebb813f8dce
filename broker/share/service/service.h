// Everything that a broker runs for the delivery to share groups: the share partitions that it
// leads, their members' sessions, and the share coordinator. docs/internals/share-groups.md
// describes how they work together.

#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/api/services.h"
#include "broker/peer/dialer.h"
#include "broker/share/service/admin.h"
#include "broker/share/service/partition_runner.h"
#include "broker/share/service/sessions.h"
#include "broker/share/state/coordinator.h"
#include "common/mutex.h"
#include "common/task_scope.h"
#include "metadata/settings/broker_settings.h"

namespace barnabas::share {

class Service {
 public:
  // Registers itself in `services`, which must outlive it. `listener`: the inter-broker listener.
  Service(const metadata::ShareSettings& settings, api::Services& services,
          const peer::Dialer& dialer, const std::string& listener,
          const std::vector<Executor*>& loops, Random& random);
  ~Service();

  // ---- On the metadata loop ----
  void image_changed(const metadata::Image& image, const metadata::Delta& delta, bool registered);
  // About once a second.
  void tick();
  void stop();

  // ---- Thread-safe ----
  const metadata::ShareSettings& settings() const { return settings_; }
  Coordinator& coordinator() { return coordinator_; }
  const std::shared_ptr<Sessions>& sessions() const { return sessions_; }
  // Grows when the settings of a group may have changed. Never 0.
  uint64_t settings_version() const { return settings_version_.load(); }
  DeliveryFacts facts() const;

  struct Found {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    std::shared_ptr<PartitionRunner> runner{};
  };
  // The share partition, which is loaded if necessary. The caller has seen in the image that this
  // broker leads the partition in `epoch`.
  Found runner(const Key& key, LeaderEpoch epoch);

 private:
  static constexpr int kTicksPerSweep = 5;
  using Runners = std::map<Key, std::shared_ptr<PartitionRunner>>;

  std::shared_ptr<Links> links_of(const Executor& loop) const;
  void load_unattended();
  Runners::iterator remove(Runners::iterator runner) REQUIRES(mutex_);

  const metadata::ShareSettings settings_;
  api::Services& services_;
  Coordinator coordinator_;
  std::vector<std::shared_ptr<Links>> links_;  // by I/O loop
  Admin admin_;
  TaskScope sweeps_;  // on an I/O loop, so that no heartbeat waits for a walk over all states
  const std::shared_ptr<Sessions> sessions_ = std::make_shared<Sessions>();
  std::atomic<uint64_t> settings_version_{1};
  int ticks_ = 0;

  mutable Mutex mutex_;
  const std::unique_ptr<Random> random_ PT_GUARDED_BY(mutex_);
  Runners runners_ GUARDED_BY(mutex_);
  size_t created_ GUARDED_BY(mutex_) = 0;
  bool stopped_ GUARDED_BY(mutex_) = false;
  DeliveryFacts past_ GUARDED_BY(mutex_);  // the counters of removed runners, and refusals
};

}  // namespace barnabas::share
