#include "console/history/sample.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/kafka_admin/record_times.h"
#include "client/operations/group_facts.h"
#include "client/operations/partition_logs.h"
#include "client/share/share_admin.h"
#include "console/history/permissions.h"
#include "console/history/unread_times.h"

namespace barnabas::console {
namespace {

// Of all groups in one sample.
constexpr size_t kMaxSampledOffsets = 50'000;
// For the timestamp of one record.
constexpr int32_t kSampleFetchBytes = 4 << 10;
constexpr int64_t kSampleSkippedBytes = 64 << 10;

double known_figure(int64_t figure) {
  return figure < 0 ? Reading().first : static_cast<double>(figure);
}

void sample_logs(client::BrokerPool& pool, client::ClusterPort& reachable,
                 const std::set<client::TopicPartition>& led, Sample& sample) {
  using enum ChartSubject::Kind;
  const client::PartitionLogs logs =
      client::look_at_logs(reachable, led, {}, /*with_sizes=*/may_describe_cluster(pool));
  std::map<ChartSubject, LogTotals> totals = {{{kCluster}, {}}};
  for (const client::Node& node : pool.nodes()) totals[{kBroker, absl::StrCat(node.id)}];
  for (const auto& [partition, log] : logs.logs) {
    totals[{kCluster}].add(partition, log);
    totals[{kBroker, absl::StrCat(pool.leader_of(partition).value_or(-1))}].add(partition, log);
    totals[{kTopic, partition.topic}].add(partition, log);
  }
  sample.logs.assign(totals.begin(), totals.end());
}

class LagSampler {
 public:
  LagSampler(client::WireCluster& brokers, client::ClusterPort& reachable)
      : brokers_(brokers), reachable_(reachable) {}

  // False once the limit is reached, or a broker has failed: each group would wait for it.
  bool goes_on() const { return !failed_ && offsets_ < kMaxSampledOffsets; }

  SampledLag consumer_group(const std::string& name) {
    SampledLag sampled;
    const auto gathered = client::gather_offsets(reachable_, {name});
    failed_ = !gathered;
    if (failed_ || gathered.value().empty()) return sampled;
    const client::GroupFacts& group = gathered.value().front();
    offsets_ += group.partitions.size() + group.untouched.size();
    if (group.view.code != kafka::ErrorCode::kNone || group.is_lower_bound()) return sampled;
    sampled.records = group.lag();
    add_unread_ranges(group.partitions, sampled);
    return sampled;
  }

  Reading share_group(const std::string& name) {
    auto offsets = client::ShareAdmin(brokers_).offsets({name});
    failed_ = !offsets;
    if (failed_) return {};
    int64_t lag = client::kUnknown;
    int64_t waiting = client::kUnknown;
    for (const auto& [partition, state] : offsets.value()[name]) {
      ++offsets_;
      if (state.lag >= 0) lag = std::max<int64_t>(lag, 0) + state.lag;
      if (state.waiting >= 0) waiting = std::max<int64_t>(waiting, 0) + state.waiting;
    }
    return {known_figure(lag), known_figure(waiting)};
  }

 private:
  void add_unread_ranges(const std::vector<client::PartitionLag>& lags, SampledLag& sampled) {
    std::set<std::string> topics;
    for (const client::PartitionLag& lag : lags) {
      if (lag.lag > 0) topics.insert(lag.partition.topic);
    }
    const std::map<std::string, Uuid> readable =
        topics_that_allow(brokers_.pool(), acl::Operation::kRead, topics);
    for (const client::PartitionLag& lag : lags) {
      if (lag.lag <= 0) continue;
      const auto topic = readable.find(lag.partition.topic);
      if (topic == readable.end()) {
        sampled.lists_all = false;
      } else {
        sampled.unread.push_back(
            UnreadRange{lag.partition, topic->second, lag.end - lag.lag, lag.end});
      }
    }
  }

  client::WireCluster& brokers_;
  client::ClusterPort& reachable_;
  size_t offsets_ = 0;
  bool failed_ = false;
};

void time_sampled_lags(client::BrokerPool& pool, LagTimer& timer, bool may_fetch,
                       std::vector<SampledLag>& lags) {
  client::TimeReads reads;
  reads.max_fetch_bytes = kSampleFetchBytes;
  reads.max_skipped_bytes = kSampleSkippedBytes;
  const auto look_up = [&](const UnreadRange& range) -> std::optional<FirstUnread> {
    if (!may_fetch) return std::nullopt;
    return read_first_unread(pool, range, reads);
  };
  pool.restart_timeout();
  timer.add_ages(lags, look_up, system_clock().wall().time_since_epoch().count());
}

// Describes one group at a time, and keeps only its partitions with a lag.
void sample_lags(client::WireCluster& brokers, client::ClusterPort& reachable, LagTimer& timer,
                 bool may_fetch, Sample& sample) {
  brokers.pool().restart_timeout();
  auto listed = reachable.list_groups();
  if (!listed || listed.value().empty()) return;
  std::vector<client::GroupListing>& groups = listed.value();
  std::ranges::sort(groups, {}, [](const client::GroupListing& group) {
    return std::pair<bool, std::string_view>(group.state == "Empty", group.id);
  });
  groups.resize(std::min(groups.size(), kMaxSampledGroups));
  LagSampler sampler(brokers, reachable);
  std::vector<std::string> names;  // of `lags`
  std::vector<SampledLag> lags;
  brokers.pool().restart_timeout();
  for (const client::GroupListing& group : groups) {
    if (!sampler.goes_on()) break;
    if (group.type == "share") {
      sample.lags.push_back(
          {{ChartSubject::Kind::kShareGroup, group.id}, sampler.share_group(group.id)});
    } else {
      names.push_back(group.id);
      lags.push_back(sampler.consumer_group(group.id));
    }
  }
  time_sampled_lags(brokers.pool(), timer, may_fetch, lags);
  for (size_t i = 0; i < lags.size(); ++i) {
    sample.lags.emplace_back(
        ChartSubject{ChartSubject::Kind::kGroup, names[i]},
        Reading{known_figure(lags[i].records), known_figure(lags[i].age_ms) / 1000});
  }
}

}  // namespace

client::Result<std::set<client::TopicPartition>> led_partitions(client::BrokerPool& pool,
                                                                const std::string& topic) {
  const std::string tried = "measure the throughput";
  if (const auto link = pool.any(tried); !link) {
    client::Problem problem = link.error();
    problem.tried = tried;
    return problem;
  }
  const auto response =
      pool.metadata(topic.empty() ? std::nullopt : std::optional(std::vector{topic}));
  if (!response.ok()) return pool.broken(response.status(), tried);
  std::set<client::TopicPartition> led;
  for (const auto& described : response->body.topics) {
    const std::string name(described.name.value_or(""));
    if (client::error_of(described) != kafka::ErrorCode::kNone)
      return client::problem_of(client::error_of(described), "", tried, name);
    if (described.is_internal && topic.empty()) continue;
    for (const auto& partition : described.partitions) {
      if (partition.leader_id >= 0) led.insert({name, partition.partition_index});
    }
    if (led.size() > kMaxSizedPartitions) {
      return client::Problem{
          client::ExitCode::kUsage, tried,
          absl::StrCat("there are more than ", kMaxSizedPartitions, " partitions"), "",
          "use the brokers' metrics"};
    }
  }
  return led;
}

client::Result<Sample> take_sample(client::WireCluster& brokers, client::ClusterPort& reachable,
                                   LagTimer& timer, bool may_fetch) {
  TRY(brokers.pool().any("sample the cluster"));
  Sample sample;
  {
    const auto led = led_partitions(brokers.pool(), "");
    sample.time = system_clock().now();
    if (led) sample_logs(brokers.pool(), reachable, led.value(), sample);
  }
  sample_lags(brokers, reachable, timer, may_fetch, sample);
  return sample;
}

}  // namespace barnabas::console
