#include "broker/metrics/metrics.h"

#include <algorithm>

#include "broker/clients/exposition.h"
#include "broker/metrics/metrics_quotas.h"
#include "broker/metrics/metrics_shares.h"
#include "broker/metrics/metrics_transactions.h"
#include "common/process/process_metrics.h"

namespace barnabas::broker {

void BrokerMetrics::collect(const SessionFacts& facts, const http::MetricsQuery& query, Instant now,
                            Exposition& into) {
  show_session(facts, into);
  show_idle(now, into);
  requests_.collect(sources_.requests, now, into);
  const std::vector<PartitionFacts> partitions =
      collect_partition_facts(sources_.session, sources_.partitions, sources_.self);
  partitions_.collect(partitions, sources_.self, query, into);
  group::CoordinatorFacts groups = sources_.groups.facts();
  select_groups(query, groups);
  sources_.session.with_image(
      [&](const metadata::Image& image) { add_uncommitted(image, groups); });
  const ShareCollector shares(sources_.shares, sources_.session);
  std::vector<group::OffsetFacts> positions = groups.offsets;
  positions.insert(positions.end(), shares.starts().begin(), shares.starts().end());
  const RemoteOffsets::Ranges remote = sources_.remote_offsets.look(positions, sources_.session);
  groups_.collect(groups, partitions, sources_.partitions, remote, system_clock().wall(), query,
                  into);
  shares.collect(partitions, remote, into);
  collect_transactions(sources_.transactions.facts(), system_clock().wall(), into);
  show_disk(into);
  show_log_dirs(into);
  show_quotas(sources_.quotas, into);
  clients::collect_clients(sources_.client_table, sources_.telemetry, into);
}

void BrokerMetrics::show_session(const SessionFacts& facts, Exposition& into) const {
  into.gauge("barnabas_info", "Node identity; always 1", 1,
             {{"role", "broker"},
              {"node", std::to_string(sources_.self.value())},
              {"cluster", facts.cluster_id}});
  // Kafka's numbers: 1 starting, 3 running, 6 stopping.
  into.gauge("kafka_server_kafkaserver_brokerstate", "1: starting, 3: running, 6: stopping",
             facts.stopping  ? 6
             : facts.serving ? 3
                             : 1);
  into.gauge("barnabas_broker_attached", "1: has a session with the active controller",
             facts.attached);
  into.gauge("barnabas_broker_fenced", "1: this broker is fenced", facts.fenced);
  int64_t index = 0;
  size_t brokers = 0;
  sources_.session.with_image([&](const metadata::Image& image) {
    index = image.index().value();
    for (const auto& [id, broker] : image.brokers()) brokers += broker.fenced ? 0 : 1;
  });
  into.gauge("barnabas_metadata_index", "Last applied entry of the metadata log", index);
  into.gauge("kafka_brokers", "Unfenced brokers; take the maximum over brokers", brokers);
}

void BrokerMetrics::show_log_dirs(Exposition& into) const {
  const std::vector<partition::LogDirView> views = sources_.log_dirs.describe();
  into.gauge("kafka_log_logmanager_offlinelogdirectorycount", "Offline log directories",
             std::ranges::count(views, nullptr, &partition::LogDirView::disk));
  for (const partition::LogDirView& view : views) {
    const Labels labels = {{"path", view.path}};
    into.gauge("barnabas_log_dir_online", "0: the log directory has failed or is missing",
               view.disk != nullptr, labels);
    if (view.disk == nullptr) continue;
    into.gauge("barnabas_log_dir_cordoned", "1: the log directory gets no new replicas",
               view.cordoned, labels);
    into.gauge("barnabas_log_dir_free_bytes", "Free space on the log directory's file system",
               view.disk->free_bytes.load(), labels);
    into.gauge("barnabas_log_dir_total_bytes", "Size of the log directory's file system",
               view.disk->total_bytes.load(), labels);
    into.gauge("barnabas_log_dir_replicas", "Open replicas in the log directory",
               view.replicas.size(), labels);
    into.gauge("barnabas_log_dir_future_replicas", "Replicas that are to move to the log directory",
               view.futures.size(), labels);
    const partition::CompactionTotals& compaction = *view.disk->compaction;
    into.counter("barnabas_compaction_read_bytes_total", "Bytes that compaction has read",
                 compaction.read.load(), labels);
    into.counter("barnabas_compaction_written_bytes_total", "Bytes that compaction has written",
                 compaction.written.load(), labels);
    into.counter("barnabas_compaction_skipped_bytes_total",
                 "Bytes of segments that compaction found unchanged and did not rewrite",
                 compaction.skipped.load(), labels);
  }
}

void BrokerMetrics::show_disk(Exposition& into) const {
  using storage::FlushStatistics;
  const auto sum_of = [this](Histogram FlushStatistics::* histogram) {
    Histogram::Snapshot sum = (sources_.flushes[0]->*histogram).snapshot();
    for (size_t i = 1; i < sources_.flushes.size(); ++i) {
      const Histogram::Snapshot one = (sources_.flushes[i]->*histogram).snapshot();
      std::ranges::transform(sum.counts, one.counts, sum.counts.begin(), std::plus());
      sum.sum += one.sum;
      sum.count += one.count;
    }
    return sum;
  };
  into.histogram("barnabas_fsync_seconds", "Duration of a flush round",
                 sum_of(&FlushStatistics::sync), 1e6);
  into.histogram("barnabas_flush_bytes", "Bytes per flush round", sum_of(&FlushStatistics::bytes),
                 1);
  into.histogram("barnabas_flush_partitions", "Partitions per flush round",
                 sum_of(&FlushStatistics::clients), 1);
  int64_t failures = 0;
  for (const FlushStatistics* flushes : sources_.flushes) failures += flushes->failures.value();
  into.counter("barnabas_fsync_failures_total",
               "Failed flush rounds; the first takes its log directory offline", failures);
  into.gauge("barnabas_kept_replicas",
             "Directories set aside after a disaster recovery or an election",
             sources_.disk.kept_replicas.load());
  into.gauge("barnabas_trash_bytes", "Bytes of deleted topics that are kept for an undelete",
             sources_.disk.trash_bytes.load());
  into.counter("barnabas_trash_dropped_replicas_total",
               "Replicas of deleted topics that were removed early because a disk ran low",
               sources_.disk.dropped_copies.load());
  into.gauge("barnabas_disk_slow_sync_seconds",
             "Slowest sync of the last minute while syncs repeatedly take 0.5 s or more; else 0",
             static_cast<double>(sources_.disk.wait_ms.load()) / 1000);
  into.gauge("barnabas_disk_free_bytes",
             "Free space on the data file system; of several, the fullest",
             sources_.disk.free_bytes.load());
  into.gauge("barnabas_disk_total_bytes", "Size of that file system",
             sources_.disk.total_bytes.load());
  into.gauge("barnabas_disk_free_min_bytes", "Free space below which produce requests are rejected",
             sources_.disk.free_min_bytes.load());
}

void BrokerMetrics::show_idle(Instant now, Exposition& into) {
  double busy = 0;
  const std::map<std::string, double> threads = thread_cpu_seconds();
  for (const std::string& name : io_threads_) {
    const auto found = threads.find(name);
    if (found != threads.end()) busy += found->second;
  }
  const double passed = std::chrono::duration<double>(now - looked_at_).count();
  // The kernel counts CPU time in 10 ms ticks, which is too coarse for intervals under a second.
  if (looked_at_ == Instant{} || passed >= 1) {
    if (looked_at_ != Instant{} && !io_threads_.empty()) {
      const double share =
          (busy - busy_seconds_) / passed / static_cast<double>(io_threads_.size());
      idle_ = std::clamp(1 - share, 0.0, 1.0);
    }
    looked_at_ = now;
    busy_seconds_ = busy;
  }
  // The network threads also handle requests, so Kafka's two idle metrics have the same value.
  into.gauge("kafka_network_socketserver_networkprocessoravgidle_percent",
             "Idle share of the network threads, from 0 to 1", idle_);
  into.gauge("kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
             "Idle share of the network threads, which also handle requests", idle_);
}

}  // namespace barnabas::broker
