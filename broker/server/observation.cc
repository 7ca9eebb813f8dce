#include "broker/server/observation.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "broker/directories/reports.h"
#include "broker/server/tcp_limits.h"
#include "broker/share/service/service.h"
#include "broker/transaction/service/service.h"

namespace barnabas::broker {

BrokerObservation::BrokerObservation(BrokerId self, std::vector<Loop> loops,
                                     const TcpTransport* tcp)
    : self_(self), loops_(std::move(loops)), tcp_(tcp) {}

void BrokerObservation::show(Broker& broker) {
  broker_ = &broker;
  std::vector<std::string> io_threads;
  for (size_t i = 1; i < loops_.size(); ++i) io_threads.push_back(loops_[i].name);
  {
    MutexLock lock(mutex_);
    const BrokerParts& parts = broker.parts();
    parts_ = &parts;
    metrics_ = std::make_shared<BrokerMetrics>(
        MetricsSources{
            self_, parts.metrics, parts.log_dirs->state(), *parts.session, *parts.log_dirs,
            *parts.log_dirs, directories::flush_statistics(*parts.log_dirs), *parts.groups,
            *parts.remote_offsets, *parts.quotas, parts.services->transactions->coordinator(),
            parts.services->shares, *parts.client_table, *parts.telemetry},
        std::move(io_threads));
  }
  capture_state();
}

void BrokerObservation::capture_state() {
  if (broker_ == nullptr) return;
  SessionFacts facts;
  facts.serving = broker_->is_serving();
  facts.stopping = broker_->is_stopping();
  facts.attached = !facts.stopping && broker_->session().attached();
  facts.fenced = broker_->is_fenced();
  facts.epoch = broker_->epoch();
  facts.cluster_id = broker_->cluster_id();
  MutexLock lock(mutex_);
  facts_ = std::move(facts);
}

void BrokerObservation::capture_metrics() {
  if (broker_ == nullptr || broker_->is_stopping()) return;
  broker_->groups().refresh_facts();
  const api::Services& services = *broker_->parts().services;
  services.transactions->coordinator().refresh_facts();
  services.shares->coordinator().refresh_facts();
}

void BrokerObservation::collect(const http::MetricsQuery& query, Exposition& into) {
  into.gauge("barnabas_recovery_partitions", "Partitions found in the data directory at the start",
             recovery_.found.load());
  into.gauge("barnabas_recovery_partitions_done", "Partitions recovered so far",
             recovery_.done.load());
  if (tcp_ != nullptr) collect_tcp_stats(tcp_->stats(), into);
  SessionFacts facts;
  std::shared_ptr<BrokerMetrics> metrics;
  const BrokerParts* parts = nullptr;
  {
    MutexLock lock(mutex_);
    facts = facts_;
    metrics = metrics_;
    parts = parts_;
  }
  if (parts == nullptr) return;
  scrub::DamageReport damage;
  directories::add_damage(*parts->log_dirs, damage);
  damage.collect(into);
  parts->list.run(&BrokerPart::collect, into);
  metrics->collect(facts, query, system_clock().now(), into);
}

void BrokerObservation::note(const SessionFacts& facts, http::Health& health) const {
  health.note("role", "broker");
  health.note("node", std::to_string(self_.value()));
  health.note("cluster", facts.cluster_id);
}

http::Health BrokerObservation::ready() {
  http::Health health;
  MutexLock lock(mutex_);
  note(facts_, health);
  if (facts_.stopping) {
    health.fail("this broker is stopping, or has been decommissioned");
    return health;
  }
  if (!facts_.attached) {
    health.fail(
        "no active controller is attached: this broker's metadata may be stale; check that the "
        "controllers are running and have a leader (barnabas quorum status)");
  }
  if (!facts_.serving) {
    health.fail(
        "the listeners are not open yet: metadata is not caught up, or the controller has "
        "not admitted this broker");
  } else if (facts_.fenced) {
    health.fail("the controller has fenced this broker: it received no heartbeat in time");
  }
  return health;
}

// A partition without a leader has no source to copy from, and a move may take hours.
std::vector<std::string> BrokerObservation::backlog() {
  const ControllerSession* session = nullptr;
  {
    MutexLock lock(mutex_);
    session = parts_->session;
  }
  int64_t behind = 0;
  std::string first;
  session->with_image([&](const metadata::Image& image) {
    for (const metadata::TopicPartition& id : image.partitions_of(self_)) {
      const metadata::PartitionImage& state = *image.partition(id);
      if (state.is_in_sync(self_) || state.is_adding(self_) || state.leader == kNoBroker) continue;
      if (behind++ == 0) first = absl::StrCat(image.topic(id.topic)->name, "-", id.index.value());
    }
  });
  if (behind == 0) return {};
  return {absl::StrCat("replicas outside the ISR: ", behind, ", such as ", first)};
}

http::Health BrokerObservation::startup() {
  http::Health health;
  MutexLock lock(mutex_);
  note(facts_, health);
  const int64_t found = recovery_.found.load(), done = recovery_.done.load();
  health.note("recovered", absl::StrCat(done, " of ", found, " partitions"));
  if (metrics_ == nullptr) {
    health.fail(absl::StrCat("recovering: partition ", done, " of ", found));
  }
  return health;
}

}  // namespace barnabas::broker
