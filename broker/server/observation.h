// Provides a broker's state to the metrics and health port.
//
//   starting (directory, recovery) --show()--> started --> serving
//
// It is created before the Broker, so that a slow startup can report its progress.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/metrics/metrics.h"
#include "broker/server/broker.h"
#include "common/mutex.h"
#include "common/net/tcp.h"
#include "monitoring/operations_port.h"

namespace barnabas::broker {

class BrokerObservation final : public http::Observed {
 public:
  // `loops`: the metadata loop first, then those of the I/O threads.
  // `tcp`, if given, must outlive the port.
  BrokerObservation(BrokerId self, std::vector<Loop> loops, const TcpTransport* tcp = nullptr);

  // Broker::start() updates it.
  partition::RecoveryProgress& recovery() { return recovery_; }
  // Call it on the metadata loop once the broker has started. `broker` must outlive the port.
  void show(Broker& broker);

  std::vector<Loop> loops() override { return loops_; }
  void capture_state() override;
  void capture_metrics() override;
  void collect(const http::MetricsQuery& query, Exposition& into) override;
  http::Health ready() override;
  std::vector<std::string> backlog() override;
  http::Health startup() override;

 private:
  void note(const SessionFacts& facts, http::Health& health) const;

  const BrokerId self_;
  const std::vector<Loop> loops_;
  const TcpTransport* const tcp_;
  partition::RecoveryProgress recovery_;

  Broker* broker_ = nullptr;  // on the metadata loop
  // Hold it only briefly: the metadata loop takes it too.
  Mutex mutex_;
  SessionFacts facts_ GUARDED_BY(mutex_);
  const BrokerParts* parts_ GUARDED_BY(mutex_) = nullptr;
  std::shared_ptr<BrokerMetrics> metrics_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::broker
