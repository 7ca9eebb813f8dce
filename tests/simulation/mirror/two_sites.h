// The fixture of scenarios with two clusters. Writes and reads go straight to the leaders.
#pragma once

#include <glog/logging.h>
#include <gmock/gmock.h>

#include <functional>
#include <memory>
#include <string>

#include "kafka/records/builder.h"
#include "metadata/settings/config_keys.h"
#include "tests/simulation/mirror/copies.h"
#include "tests/simulation/mirror/mirroring.h"

namespace barnabas::simulation {

struct Writer {
  int64_t id = -1;
  int16_t epoch = 0;
  bool is_transactional = false;
  int32_t sequence = 0;
};

using BrokerTuning = std::function<void(broker::BrokerConfig&)>;

class Site {
 public:
  static constexpr Duration kLimit = std::chrono::seconds(60);

  template <class World>
  Site(World&& world, int controllers, const BrokerTuning& tune)
      : cluster(world, options(controllers, tune)) {
    cluster.start_all();
  }

  bool until(const std::function<bool()>& done, Duration limit = kLimit) {
    return cluster.simulation().run_until(done, cluster.simulation().now() + limit);
  }
  bool serves() {
    return std::ranges::all_of(cluster.broker_names(), [this](const std::string& name) {
      return cluster.broker(name) != nullptr && cluster.broker(name)->is_serving();
    });
  }

  proto::AdminAnswer ask(proto::AdminRequest request) {
    proto::AdminAnswer out;
    admin_.call(std::move(request), [&](const proto::AdminAnswer& answer, bool) { out = answer; });
    CHECK(until([this] { return !admin_.busy(); })) << admin_.describe();
    return out;
  }
  void change(proto::AdminRequest request) {
    ASSERT_EQ(ask(std::move(request)).error().message(), "");
  }

  void create(const std::string& topic, const metadata::ConfigMap& configs = {},
              int32_t partitions = 1, int32_t replicas = 3) {
    proto::AdminRequest request;
    proto::NewTopic& asked = *request.mutable_create_topics()->add_topics();
    asked.set_name(topic);
    asked.set_partitions(partitions);
    asked.set_replication_factor(replicas);
    for (const auto& [key, value] : configs) {
      asked.add_configs()->set_key(key);
      asked.mutable_configs()->rbegin()->set_value(value);
    }
    ASSERT_EQ(ask(request).create_topics().topics(0).error().message(), "");
  }
  void remove(const std::string& topic) {
    proto::AdminRequest request;
    request.mutable_delete_topics()->add_topics()->set_name(topic);
    change(request);
  }

  const metadata::PartitionImage& state(const std::string& topic, int32_t index = 0) {
    CHECK(until([&] { return state_of(cluster, topic, index) != nullptr; })) << topic;
    return *state_of(cluster, topic, index);
  }
  std::shared_ptr<partition::Partition> leader(const std::string& topic, int32_t index = 0) {
    CHECK(until([&] { return leader_of(cluster, topic, index) != nullptr; })) << topic;
    return leader_of(cluster, topic, index);
  }
  std::string leader_name(const std::string& topic, int32_t index = 0) {
    return Cluster::broker_name(state(topic, index).leader.value());
  }
  // Restarts the leader, and returns once all replicas are in sync again.
  void restart_leader(const std::string& topic) {
    const std::string name = leader_name(topic);
    const LeaderEpoch epoch = state(topic).leader_epoch;
    cluster.kill(name);
    cluster.start(name);
    ASSERT_TRUE(until([&] {
      const metadata::PartitionImage& now = *state_of(cluster, topic, 0);
      return serves() && now.leader_epoch > epoch && now.in_sync == now.replicas &&
             now.unconfirmed.empty();
    }));
  }

  // Runs `append(leader, loop, done)`. Without `waits`, a parked request counts as a success.
  template <class Append>
  partition::ProduceResult call(const std::string& topic, int32_t index, bool waits,
                                Append append) {
    const auto replica = waits ? leader(topic, index) : leader_of(cluster, topic, index);
    partition::ProduceResult unavailable;
    unavailable.error = kafka::ErrorCode::kLeaderNotAvailable;
    if (replica == nullptr) return unavailable;
    Executor& loop = *cluster.simulation().node(leader_name(topic, index));
    const auto late = std::make_shared<std::optional<partition::ProduceResult>>();
    *late =
        append(*replica, loop, [late](const partition::ProduceResult& answer) { *late = answer; });
    if (waits && !until([&] { return late->has_value(); })) return unavailable;
    return late->value_or(partition::ProduceResult());
  }
  // One batch with a record for each key. A key that ends in '-' is a tombstone of the rest.
  partition::ProduceResult write(const std::string& topic, const std::vector<std::string>& keys,
                                 Writer* writer = nullptr, int32_t index = 0, bool waits = true) {
    const Writer by = writer == nullptr ? Writer() : *writer;
    auto answer =
        call(topic, index, waits, [&](partition::Partition& to, Executor& loop, auto done) {
          kafka::BatchOptions options{.transactional = by.is_transactional};
          if (writer != nullptr) {
            options.producer_id = ProducerId{by.id};
            options.producer_epoch = ProducerEpoch{by.epoch};
            options.base_sequence = by.sequence;
          }
          kafka::BatchBuilder builder(options);
          for (const std::string& key : keys) {
            const std::string value = cluster.names().back() + "/" + std::to_string(++written_);
            const bool deletes = key.ends_with('-');
            builder.append(loop.clock().wall().time_since_epoch().count(),
                           key.substr(0, key.size() - (deletes ? 1 : 0)),
                           deletes ? std::nullopt : std::optional<std::string_view>(value));
          }
          const Buffer batch = Buffer::own(builder.finish());
          if (!by.is_transactional) return to.produce(batch, -1, loop.now() + kLimit, loop, done);
          const auto guard = to.guard_transaction(options.producer_id, options.producer_epoch);
          return to.produce_transactional(batch, guard, -1, loop.now() + kLimit, loop, done);
        });
    if (writer != nullptr && answer.error == kafka::ErrorCode::kNone) {
      writer->sequence += static_cast<int32_t>(keys.size());
    }
    return answer;
  }
  void write_many(const std::string& topic, int batches, const std::string& key = "k") {
    while (batches-- > 0) ASSERT_EQ(write(topic, {key}).error, kafka::ErrorCode::kNone);
  }
  partition::ProduceResult end_transaction(const std::string& topic, const Writer& by, bool commit,
                                           int32_t coordinator_epoch = 0, int32_t index = 0,
                                           bool waits = true) {
    return call(topic, index, waits, [&](partition::Partition& to, Executor& loop, auto done) {
      return to.append_marker(
          {{ProducerId{by.id}, ProducerEpoch{by.epoch}, commit, coordinator_epoch}},
          loop.now() + kLimit, loop, done);
    });
  }
  void trim(const std::string& topic, int64_t to) {
    Executor& loop = *cluster.simulation().node(leader_name(topic));
    leader(topic)->delete_records(Offset{to}, loop.now() + kLimit, loop, [](const auto&) {});
    ASSERT_TRUE(
        until([&] { return leader_of(cluster, topic, 0)->view().local_start == Offset{to}; }));
  }
  std::map<int64_t, SeenRecord> read(const std::string& topic, bool committed = true) {
    return read_records(*leader(topic), committed).value();
  }
  int64_t end(const std::string& topic, int32_t index = 0) {
    return leader(topic, index)->view().high_watermark.value();
  }

  // Asks the group's coordinator, once it has loaded. `error_of` reads the response.
  template <class Command, class ErrorOf>
  typename Command::Answer ask_group(const Command& command, ErrorOf error_of) {
    for (int attempt = 0; attempt < 100; ++attempt) {
      const std::string name = cluster.broker_names()[static_cast<size_t>(attempt) % 3];
      Executor& loop = *cluster.simulation().node(name);
      std::optional<typename Command::Answer> out;
      loop.post([&, &groups = cluster.broker(name)->groups()] {
        groups.offsets_topic().create(loop, [&] {
          groups.call(command, loop,
                      [&](typename Command::Answer answer) { out = std::move(answer); });
        });
      });
      CHECK(until([&] { return out.has_value(); }));
      if (error_of(*out) == kafka::ErrorCode::kNone) return *out;
      cluster.simulation().run_for(std::chrono::milliseconds(100));
    }
    LOG(FATAL) << "no broker coordinates " << command.group;
  }
  void commit(const std::string& group, const std::string& topic, int64_t offset, int32_t epoch) {
    group::CommitOffsetsCommand command;
    command.group = group;
    command.topics = {
        {topic, {{0, offset, epoch, "note"}}, image_of(cluster)->topic_by_name(topic)->id}};
    ask_group(command, [](const auto& answer) { return answer.topics[0].partitions[0].error; });
  }
  group::FetchedOffset committed(const std::string& group, const std::string& topic) {
    const group::FetchOffsetsCommand command{group,
                                             std::vector<group::TopicPartitions>{{topic, {0}}}};
    return ask_group(command, [](const auto& answer) { return answer.error; })
        .topics[0]
        .partitions[0];
  }

  // ---- Of the mirror "m" ----

  void alter(const std::function<void(proto::AlterMirrorRequest&)>& edit) {
    proto::AdminRequest request;
    request.mutable_alter_mirror()->set_name("m");
    edit(*request.mutable_alter_mirror());
    change(request);
    cluster.simulation().run_for(std::chrono::milliseconds(100));
  }
  void set_paused(bool paused) {
    alter([&](auto& request) { request.set_paused(paused); });
  }
  proto::MirrorView view() {
    proto::AdminRequest request;
    request.mutable_describe_mirrors()->set_partitions(true);
    return ask(request).describe_mirrors().mirrors(0);
  }
  // Repeats the request for up to `limit`. Empty: it is done. Otherwise, why not.
  std::string promote(Duration limit = kLimit, const std::string& topic = "") {
    const Instant deadline = cluster.simulation().now() + limit;
    proto::AdminRequest request;
    request.mutable_promote_mirror()->set_name("m");
    if (!topic.empty()) request.mutable_promote_mirror()->add_topics(topic);
    while (true) {
      const proto::AdminAnswer answer = ask(request);
      if (answer.error().code() != 0 || answer.promote_mirror().done())
        return answer.error().message();
      if (cluster.simulation().now() > deadline) return answer.promote_mirror().waiting_for(0);
      request.mutable_promote_mirror()->set_promotion(answer.promote_mirror().promotion());
      cluster.simulation().run_for(std::chrono::milliseconds(300));
    }
  }
  // Returns the last view, also if the time runs out.
  proto::MirrorView view_once(const std::function<bool(const proto::MirrorView&)>& is_expected) {
    proto::MirrorView seen = view();
    for (int seconds = 0; seconds < 150 && !is_expected(seen); ++seconds) {
      cluster.simulation().run_for(std::chrono::seconds(1));
      seen = view();
    }
    return seen;
  }
  proto::FailoverMirrorAnswer fail_over() {
    proto::AdminRequest request;
    request.mutable_failover_mirror()->set_name("m");
    return ask(request).failover_mirror();
  }
  std::string stop_cause(const std::string& topic) {
    until([&] { return state(topic).mirror->is_stopped(); }, std::chrono::seconds(20));
    return state(topic).mirror->stop_cause;
  }

  Cluster cluster;

 private:
  static ClusterOptions options(int controllers, const BrokerTuning& tune) {
    ClusterOptions out;
    out.controllers = controllers;
    out.broker.offsets_partitions = 3;
    out.broker.compaction_pause = std::chrono::seconds(1);
    if (tune) tune(out.broker);
    return out;
  }

  Findings findings_;
  AdminCalls admin_{cluster, cluster.fork("operator"), findings_};
  int written_ = 0;
};

class TwoSites {
 public:
  explicit TwoSites(uint64_t seed = 1, int controllers = 1, const BrokerTuning& tune_a = {},
                    const BrokerTuning& tune_b = {})
      : a(quiet(seed), controllers, tune_a), b(a.cluster, controllers, tune_b) {
    CHECK(a.until([this] { return a.serves() && b.serves(); }));
  }

  void pass(Duration time) { a.cluster.simulation().run_for(time); }
  void mirror() { b.change(create_mirror_request(a.cluster)); }

  // Waits until `to` has caught up. Empty: it then equals `from`.
  static std::string difference(Site& from, Site& to, const std::string& topic, int32_t index = 0) {
    std::string lag;
    const bool has_caught_up = from.until([&] {
      const auto source = leader_of(from.cluster, topic, index),
                 copy = leader_of(to.cluster, topic, index);
      lag = source == nullptr || copy == nullptr ? "no leader" : lag_of(*source, *copy);
      return lag.empty();
    });
    if (!has_caught_up) return lag + "\n" + to.view().DebugString();
    return difference_of(*from.leader(topic, index), *to.leader(topic, index),
                         metadata::topic_settings(*image_of(from.cluster), topic).compacted);
  }
  std::string difference(const std::string& topic) { return difference(a, b, topic); }

  // The request with which `old` copies back from `promoted`, as `barnabas mirror reverse` makes
  // it.
  static proto::AdminRequest reversal(Site& old, Site& promoted) {
    proto::MirrorView view;
    const auto is_recorded = [](const proto::MirroredTopic& topic) {
      return std::ranges::all_of(topic.partitions(),
                                 [](const auto& one) { return one.end() >= 0; });
    };
    for (int i = 0; i == 0 || !std::ranges::all_of(view.topics(), is_recorded); ++i) {
      CHECK_LT(i, 60) << view.DebugString();
      old.cluster.simulation().run_for(std::chrono::seconds(1));
      view = promoted.view();
    }
    proto::AdminRequest request = create_mirror_request(promoted.cluster);
    proto::AdminRequest describe;
    describe.mutable_describe_cluster();
    request.mutable_create_mirror()->mutable_settings()->set_source_cluster_id(
        promoted.ask(describe).describe_cluster().cluster_id());
    for (const proto::MirroredTopic& topic : view.topics()) {
      proto::ReversedTopic& reversed = *request.mutable_create_mirror()->add_reversed();
      reversed.set_id(topic.source_id());
      reversed.set_source_id(topic.id());
      for (const proto::MirroredPartition& copied : topic.partitions()) {
        const int64_t end = old.leader(topic.name(), copied.index())->view().log_end.value();
        const bool compacted =
            metadata::topic_settings(*image_of(old.cluster), topic.name()).compacted;
        proto::ReversedTopic::Partition& cut = *reversed.add_partitions();
        cut.set_kept_end(compacted && end > copied.end() ? 0 : copied.end());
        cut.set_kept_epoch(copied.source_epoch());
        cut.set_confirmed_end(end);
        cut.set_synced_ms(copied.synced_ms());
      }
    }
    return request;
  }

  Site a;  // the source, at first
  Site b;

 private:
  static uint64_t quiet(uint64_t seed) {
    if (!VLOG_IS_ON(1)) FLAGS_minloglevel = google::GLOG_FATAL;
    return seed;
  }
};

inline const metadata::ConfigMap kCompactedQuickly = {{"cleanup.policy", "compact"},
                                                      {"segment.bytes", "400"},
                                                      {"segment.ms", "2000"},
                                                      {"min.cleanable.dirty.ratio", "0.01"},
                                                      {"delete.retention.ms", "20000"}};

}  // namespace barnabas::simulation
