#include "broker/health/health_monitor.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "broker/partition/partitions.h"

namespace barnabas::health {

HealthMonitor::HealthMonitor(BrokerId self, std::string listener, peer::Dialer dialer,
                             const directories::LogDirs& dirs, Executor& loop)
    : self_(self),
      listener_(std::move(listener)),
      dialer_(std::move(dialer)),
      dirs_(dirs),
      loop_(loop) {
  dialer_.conditions = nullptr;  // the fetchers report a login that fails
}

void HealthMonitor::image_changed(const metadata::Image& image, const metadata::Delta& delta) {
  if (is_stopped_ || (!delta.whole && delta.brokers.empty())) return;
  const metadata::BrokerImage* own = image.broker(self_);
  set_running(own != nullptr && own->served == own->epoch &&
              image.brokers().size() >= metadata::kMinBrokersForDemotion);
  if (own != nullptr && timer_.pending()) update_peers(image, *own);
}

void HealthMonitor::stop() {
  is_stopped_ = true;
  set_running(false);
}

void HealthMonitor::set_running(bool running) {
  if (running == timer_.pending()) return;
  disks_.clear();
  peers_.clear();
  timer_.cancel();
  if (!running) return;
  for (const directories::LogDir* dir : dirs_.online()) disks_.emplace_back(*dir, loop_);
  awake_since_ = loop_.now();
  tick_due_ = loop_.now() + kSampleEvery;
  timer_.at(tick_due_, [this] { tick(); });
}

// A fence of either end drops the link's samples, because the fence has dealt with that fault.
void HealthMonitor::update_peers(const metadata::Image& image, const metadata::BrokerImage& own) {
  std::erase_if(peers_, [&](const auto& entry) {
    const metadata::BrokerImage* broker = image.broker(entry.first);
    return !own.may_lead() || broker == nullptr || !broker->may_lead() ||
           broker->epoch != entry.second.peer_epoch();
  });
  if (!own.may_lead()) return;
  for (const auto& [id, broker] : image.brokers()) {
    if (id == self_ || !broker.may_lead() || peers_.contains(id)) continue;
    if (const std::optional<Endpoint> at = partition::endpoint_of(broker, listener_)) {
      peers_.try_emplace(id, PeerProbe::Identity{self_, own.epoch},
                         PeerProbe::Identity{id, broker.epoch}, *at, dialer_, loop_);
    }
  }
}

void HealthMonitor::tick() {
  const Instant now = loop_.now();
  const Duration pause = std::max(now - tick_due_, Duration::zero());
  if (pause >= kPause) {
    ++pauses_;
    awake_since_ = now;
  }
  for (DiskProbe& disk : disks_) disk.tick(pause);
  for (auto& [id, probe] : peers_) probe.tick(pause);
  probe_in_turn(last_suspect_probed_, /*suspects=*/true);
  probe_in_turn(last_probed_, /*suspects=*/false);
  tick_due_ = now + kSampleEvery;
  timer_.at(tick_due_, [this] { tick(); });
}

void HealthMonitor::probe_in_turn(BrokerId& last, bool suspects) {
  auto next = peers_.upper_bound(last);
  for (size_t seen = 0, sent = 0; seen < peers_.size() && sent < kMaxProbesPerTick;
       ++seen, ++next) {
    if (next == peers_.end()) next = peers_.begin();
    if (next->second.window().is_suspect() != suspects || !next->second.probe()) continue;
    last = next->first;
    ++sent;
  }
}

void HealthMonitor::add_to(proto::Heartbeat& heartbeat) const {
  if (!timer_.pending()) return;
  proto::HealthReport& report = *heartbeat.mutable_health();
  // After a pause, a heartbeat can come before the tick that counts it.
  const bool has_paused = loop_.now() - tick_due_ >= kPause;
  report.set_pauses(pauses_ + (has_paused ? 1 : 0));
  report.set_awake_ms(has_paused ? 0 : (loop_.now() - awake_since_) / std::chrono::milliseconds(1));
  for (const DiskProbe& disk : disks_) disk.add_to(report);
  std::vector<proto::HealthReport::Peer> known;
  for (const auto& [id, probe] : peers_) {
    std::optional<proto::HealthReport::Latency> round_trip = probe.window().summary();
    if (!round_trip.has_value()) continue;
    proto::HealthReport::Peer& out = known.emplace_back();
    out.set_broker(id.value());
    out.set_epoch(probe.peer_epoch().value());
    *out.mutable_round_trip() = *std::move(round_trip);
  }
  // The slow links, and then those to the lowest ids, from which the controller takes its baseline.
  std::ranges::stable_partition(known, [](const proto::HealthReport::Peer& one) {
    const proto::HealthReport::Latency& latency = one.round_trip();
    return Duration(std::max({latency.mean(), latency.repeated(), latency.recurring()})) >=
           kSuspectLatency;
  });
  known.resize(std::min(known.size(), kMaxReportedPeers));
  for (proto::HealthReport::Peer& one : known) *report.add_peers() = std::move(one);
}

}  // namespace barnabas::health
