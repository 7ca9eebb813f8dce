// A broker's /metrics, collected at each scrape. The request path only updates atomic counters.

#pragma once

#include <map>
#include <string>

#include "broker/api/services.h"
#include "broker/group/coordinator.h"
#include "broker/metrics/metrics_groups.h"
#include "broker/metrics/metrics_partitions.h"
#include "broker/metrics/metrics_requests.h"
#include "broker/metrics/remote_offsets.h"
#include "broker/partition/partitions.h"
#include "broker/session/controller_session.h"
#include "broker/transaction/coordinator.h"
#include "common/metrics/metrics.h"
#include "monitoring/operations_port.h"
#include "storage/journal/flush_scheduler.h"

namespace barnabas::broker {

// Everything here is thread-safe, and outlives the collector.
struct MetricsSources {
  BrokerId self;
  const api::RequestMetrics& requests;
  const api::DiskState& disk;
  const ControllerSession& session;
  const partition::Partitions& partitions;
  const partition::LogDirAccess& log_dirs;
  std::vector<const storage::FlushStatistics*> flushes;  // of each log directory; not empty
  group::Coordinator& groups;
  RemoteOffsets& remote_offsets;
  const quota::Quotas& quotas;
  transaction::Coordinator& transactions;
  share::Service* shares;
  clients::ClientTable& client_table;
  const clients::Telemetry& telemetry;
};

// A copy of state that only the metadata loop may access, from the last
// BrokerObservation::capture_state().
struct SessionFacts {
  bool serving = false;
  bool stopping = false;
  bool attached = false;  // to an active controller
  bool fenced = true;
  BrokerEpoch epoch = kNoBrokerEpoch;
  std::string cluster_id;
};

class BrokerMetrics {
 public:
  // `io_threads`: the names of the threads that serve requests.
  BrokerMetrics(MetricsSources sources, std::vector<std::string> io_threads)
      : sources_(std::move(sources)), io_threads_(std::move(io_threads)) {}

  // One caller at a time.
  void collect(const SessionFacts& facts, const http::MetricsQuery& query, Instant now,
               Exposition& into);

 private:
  void show_session(const SessionFacts& facts, Exposition& into) const;
  void show_disk(Exposition& into) const;
  void show_log_dirs(Exposition& into) const;
  void show_idle(Instant now, Exposition& into);

  const MetricsSources sources_;
  const std::vector<std::string> io_threads_;
  RequestCollector requests_;
  PartitionCollector partitions_;
  GroupCollector groups_;
  // For computing the idle share of the I/O threads since the previous scrape.
  Instant looked_at_{};
  double busy_seconds_ = 0;
  double idle_ = 1;
};

}  // namespace barnabas::broker
