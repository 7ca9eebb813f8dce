// A broker's HealthReport: it samples each log directory and each running peer, and notices the
// pauses of this process. It does nothing in a cluster that cannot demote a broker.
//
// Used on the metadata loop.

#pragma once

#include <deque>
#include <map>
#include <string>

#include "broker/directories/log_dirs.h"
#include "broker/health/disk_probe.h"
#include "broker/health/peer_probe.h"
#include "common/timer.h"

namespace barnabas::health {

class HealthMonitor {
 public:
  // Named limits. More peers are probed in turn, and as many suspect ones in addition.
  static constexpr size_t kMaxProbesPerTick = 16;
  static constexpr size_t kMaxReportedPeers = 32;
  static constexpr Duration kPause = std::chrono::seconds(1);

  // `listener`: the inter-broker one.
  HealthMonitor(BrokerId self, std::string listener, peer::Dialer dialer,
                const directories::LogDirs& dirs, Executor& loop);

  // For images that include this broker's registration.
  void image_changed(const metadata::Image& image, const metadata::Delta& delta);
  void add_to(proto::Heartbeat& heartbeat) const;
  void stop();

 private:
  void set_running(bool running);
  void update_peers(const metadata::Image& image, const metadata::BrokerImage& own);
  void tick();
  void probe_in_turn(BrokerId& last, bool suspects);

  const BrokerId self_;
  const std::string listener_;
  peer::Dialer dialer_;
  const directories::LogDirs& dirs_;
  Executor& loop_;
  bool is_stopped_ = false;
  std::deque<DiskProbe> disks_;
  std::map<BrokerId, PeerProbe> peers_;
  BrokerId last_probed_ = kNoBroker;
  BrokerId last_suspect_probed_ = kNoBroker;
  uint32_t pauses_ = 0;
  Instant awake_since_;
  Instant tick_due_;
  Timer timer_{loop_};  // pending while it measures
};

}  // namespace barnabas::health
