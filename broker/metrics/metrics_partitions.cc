#include "broker/metrics/metrics_partitions.h"

#include <algorithm>
#include <chrono>

#include "metadata/settings/config_keys.h"

namespace barnabas::broker {
namespace {

void show_counts(const std::vector<PartitionFacts>& partitions, BrokerId self, Exposition& into) {
  int leading = 0, under_replicated = 0, under_min = 0, at_min = 0, offline = 0;
  double bytes = 0;
  for (const PartitionFacts& partition : partitions) {
    offline += !partition.here || !partition.view.trouble.empty();
    bytes += static_cast<double>(partition.view.size_bytes);
    if (partition.leader != self) continue;
    ++leading;
    under_replicated += partition.in_sync < partition.replicas;
    under_min += partition.in_sync < partition.min_in_sync;
    at_min += partition.in_sync == partition.min_in_sync;
  }
  const auto gauge = [&](const char* name, const char* help, double value) {
    into.gauge(std::string("kafka_server_replicamanager_") + name, help, value);
  };
  gauge("partitioncount", "Replicas on this broker", partitions.size());
  gauge("leadercount", "Partitions that this broker leads", leading);
  gauge("underreplicatedpartitions", "Under-replicated partitions that this broker leads",
        under_replicated);
  gauge("underminisrpartitioncount", "Led partitions with an ISR below min.insync.replicas",
        under_min);
  gauge("atminisrpartitioncount", "Led partitions with an ISR at min.insync.replicas", at_min);
  gauge("offlinereplicacount", "Replicas on this broker that are damaged or out of service",
        offline);
  into.gauge("barnabas_log_bytes", "Bytes in the logs of this broker", bytes);
}

double last_stable_lag(const partition::PartitionView& view) {
  return static_cast<double>(view.high_watermark.value() - view.last_stable_offset.value());
}

double oldest_transaction_seconds(const partition::PartitionView& view) {
  return std::chrono::duration<double>(view.oldest_transaction_age).count();
}

void show_open_transactions(const std::vector<PartitionFacts>& partitions, BrokerId self,
                            Exposition& into) {
  double lag = 0;
  double oldest = 0;
  for (const PartitionFacts& partition : partitions) {
    if (partition.leader != self || !partition.here) continue;
    lag = std::max(lag, last_stable_lag(partition.view));
    oldest = std::max(oldest, oldest_transaction_seconds(partition.view));
  }
  into.gauge("barnabas_log_last_stable_lag_max",
             "Most offsets that open transactions hide from read_committed in one led partition",
             lag);
  into.gauge("barnabas_log_open_transaction_max_seconds",
             "Age of the oldest open transaction in the led partitions; 0 if none", oldest);
}

void show_partition(const PartitionFacts& partition, BrokerId self, Exposition& into) {
  const Labels labels = {{"topic", partition.topic},
                         {"partition", std::to_string(partition.id.index.value())}};
  const auto gauge = [&](const char* name, const char* help, double value) {
    into.gauge(name, help, value, labels);
  };
  if (partition.here) {
    gauge("kafka_log_log_size", "Bytes in the log of this replica", partition.view.size_bytes);
    gauge("kafka_log_log_logstartoffset", "First offset of this replica",
          partition.view.log_start.value());
    gauge("kafka_log_log_logendoffset", "Next offset of this replica",
          partition.view.log_end.value());
    gauge("barnabas_log_durable_end_offset", "Offset up to which this replica is on disk",
          partition.view.durable_end.value());
  }
  if (partition.leader != self) return;
  const bool under = partition.in_sync < partition.replicas;
  gauge("kafka_cluster_partition_replicascount", "Replicas", partition.replicas);
  gauge("kafka_cluster_partition_insyncreplicascount", "Replicas in sync", partition.in_sync);
  gauge("kafka_cluster_partition_underreplicated", "1: not all replicas are in sync", under);
  gauge("kafka_cluster_partition_underminisr", "1: the ISR is below min.insync.replicas",
        partition.in_sync < partition.min_in_sync);
  gauge("kafka_cluster_partition_atminisr", "1: the ISR is at min.insync.replicas",
        partition.in_sync == partition.min_in_sync);
  gauge("kafka_cluster_partition_laststableoffsetlag", "High watermark minus last stable offset",
        last_stable_lag(partition.view));
  gauge("barnabas_log_open_transaction_seconds",
        "Age of the partition's oldest open transaction; 0 if none",
        oldest_transaction_seconds(partition.view));
  if (const metadata::Tier& tier = partition.view.tier) {
    gauge("barnabas_log_tiered_bytes", "Bytes of a tiered partition in the object store",
          tier->is_empty() ? 0 : static_cast<double>(tier->bytes));
    gauge("barnabas_log_tiered_end_offset", "Offset up to which a tiered partition is uploaded",
          tier->end.value());
    gauge("barnabas_log_local_start_offset", "First offset of a tiered partition on the local disk",
          partition.view.local_start.value());
  }
  // kafka_exporter's names. Only the leader exports them, so they can be summed over brokers.
  gauge("kafka_topic_partition_current_offset", "High watermark",
        partition.view.high_watermark.value());
  gauge("kafka_topic_partition_oldest_offset", "First offset", partition.view.log_start.value());
  gauge("kafka_topic_partition_in_sync_replica", "Replicas in sync", partition.in_sync);
  gauge("kafka_topic_partition_leader", "Id of the leader", partition.leader.value());
  gauge("kafka_topic_partition_leader_is_preferred", "1: the preferred replica leads",
        partition.leader_is_preferred);
  gauge("kafka_topic_partition_replicas", "Replicas", partition.replicas);
  gauge("kafka_topic_partition_under_replicated_partition", "1: not all replicas are in sync",
        under);
}

}  // namespace

bool matches_any(const std::vector<std::string>& asked, const std::string& name) {
  return asked.empty() ||
         std::ranges::any_of(asked, [&](const std::string& one) { return matches(one, name); });
}

bool matches(const std::string& asked, const std::string& name) {
  if (asked.empty()) return true;
  if (asked.back() != '*') return asked == name;
  return name.starts_with(asked.substr(0, asked.size() - 1));
}

std::vector<PartitionFacts> collect_partition_facts(const ControllerSession& session,
                                                    const partition::Partitions& partitions,
                                                    BrokerId self) {
  std::vector<PartitionFacts> out;
  session.with_image([&](const metadata::Image& image) {
    const std::vector<metadata::TopicPartition> ours = image.partitions_of(self);
    out.reserve(ours.size());
    const metadata::TopicImage* topic = nullptr;  // of the previous partition; `ours` is sorted
    metadata::TopicSettings settings;
    PartitionIndex tells;
    for (const metadata::TopicPartition& id : ours) {
      if (topic == nullptr || topic->id != id.topic) {
        topic = image.topic(id.topic);
        if (topic == nullptr) continue;
        settings = metadata::topic_settings(image, topic->name);
        // The first partition with a leader reports the topic's partition count.
        size_t first = 0;
        while (first + 1 < topic->partitions.size() &&
               topic->partitions[first].leader == kNoBroker) {
          ++first;
        }
        tells = PartitionIndex(static_cast<int32_t>(first));
      }
      const metadata::PartitionImage& state =
          topic->partitions[static_cast<size_t>(id.index.value())];
      PartitionFacts& facts = out.emplace_back();
      facts.id = id;
      facts.topic = topic->name;
      facts.replicas = state.replication_factor();
      facts.in_sync = state.in_sync.size();
      facts.min_in_sync = static_cast<size_t>(
          metadata::effective_min_in_sync(settings, state.replication_factor()));
      facts.leader = state.leader;
      facts.leader_is_preferred = state.leader == state.replicas.front();
      if (id.index == tells) facts.partitions_of_topic = topic->partitions.size();
    }
  });
  for (PartitionFacts& facts : out) {
    const auto replica = partitions.find(facts.id);
    facts.here = replica != nullptr;
    if (facts.here) facts.view = replica->view();
  }
  return out;
}

void PartitionCollector::collect(const std::vector<PartitionFacts>& partitions, BrokerId self,
                                 const http::MetricsQuery& query, Exposition& into) {
  show_counts(partitions, self, into);
  show_open_transactions(partitions, self, into);
  for (const PartitionFacts& partition : partitions) {
    if (partition.here) traffic_.see(partition.id, partition.topic, partition.view.traffic);
  }
  traffic_.end();
  const partition::TrafficView& all = traffic_.all();
  show_traffic(all, {}, into);
  into.counter("kafka_server_replicamanager_isrshrinks_total", "ISR shrinks, counted by the leader",
               all.in_sync_shrinks);
  into.counter("kafka_server_replicamanager_isrexpands_total",
               "ISR expansions, counted by the leader", all.in_sync_expands);
  if (!query.full) return;
  for (const auto& [topic, traffic] : traffic_.topics()) {
    if (matches_any(query.topics, topic)) show_traffic(traffic, {{"topic", topic}}, into);
  }
  for (const PartitionFacts& partition : partitions) {
    if (!matches_any(query.topics, partition.topic)) continue;
    if (partition.leader == self && partition.partitions_of_topic > 0) {
      into.gauge("kafka_topic_partitions", "Partitions of a topic", partition.partitions_of_topic,
                 {{"topic", partition.topic}});
    }
    show_partition(partition, self, into);
  }
}

}  // namespace barnabas::broker
