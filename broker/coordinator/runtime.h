// Runs a coordinator on a broker: one state machine (state_machine.h) for each partition of its
// internal topic that this broker leads, on one of the I/O loops (shard_placement.h).
//
//   handler (a connection's loop) --ask()--> post --> shard's loop --response--> post --> handler
//
// Commands that one loop sends for one key arrive in order. Leadership follows the committed image
// (image_changed). A shard responds COORDINATOR_LOAD_IN_PROGRESS until it has loaded the log and
// the high watermark has passed the loaded records (S26).

#pragma once

#include <glog/logging.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/coordinator/internal_topic.h"
#include "broker/coordinator/loop_shards.h"
#include "broker/coordinator/shard_placement.h"
#include "broker/partition/partitions.h"
#include "broker/session/controller_session.h"
#include "common/executor.h"
#include "common/mutex.h"
#include "common/random.h"
#include "metadata/image.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::coordinator {

template <class MachineOptions>
struct RuntimeOptions {
  BrokerId self;
  InternalTopicOptions topic;
  RunnerOptions<MachineOptions> runner;
};

template <class Machine>
class Runtime {
 public:
  using Options = RuntimeOptions<typename Machine::Options>;
  using Command = typename Machine::Command;
  using Result = typename Machine::Result;
  using Facts = typename Machine::Facts;
  using Done = absl::AnyInvocable<void(Result)>;
  using AllDone = absl::AnyInvocable<void(std::vector<Result>)>;

  Runtime(const Options& options, broker::ControllerSession& session,
          const partition::Partitions& partitions, const std::vector<Executor*>& loops,
          Random& random);

  // ---- On the metadata loop ----
  // Call after the replicas have seen the image. Like them, the runtime ignores images from before
  // this broker's own registration (`registered` is false).
  void image_changed(const metadata::Image& image, const metadata::Delta& delta, bool registered);
  // All shards resign.
  void stop();

  // ---- Thread-safe ----
  InternalTopic& internal_topic() { return topic_; }
  // `done` runs once, on `from`. It gets the shard's response, NOT_COORDINATOR if another broker
  // leads the partition, or COORDINATOR_NOT_AVAILABLE if the partition has no leader.
  void ask(Command command, Executor& from, Done done);
  // For a command without a key. COORDINATOR_LOAD_IN_PROGRESS unless the shard is active here.
  void ask_partition(int32_t partition, Command command, Executor& from, Done done);
  // Sends all commands at once. `then` gets the responses in the order of the commands.
  void ask_all(std::vector<Command> commands, Executor& from, AllDone then);
  // Sends the command to every shard on this broker. `done` runs on `from`.
  void ask_each_shard(const Command& command, Executor& from, AllDone done);

  // The key's partition and its leader.
  Place locate(std::string_view key) const {
    Place place;
    session_.with_image(
        [&](const metadata::Image& image) { place = place_of(image, Machine::kNames.topic, key); });
    return place;
  }

  // Starts a new snapshot of the metrics on the shards' loops, at most once a second.
  void refresh_facts();
  // Returns the last snapshot, and calls refresh_facts(). So a caller that polls every few seconds
  // sees values no older than its previous call.
  Facts facts();

 private:
  using Shards = std::shared_ptr<LoopShards<Machine>>;  // shared with what is posted to its loop

  // Room for the batch header, and for the record's framing around its key and value.
  static constexpr size_t kBatchOverheadBytes = 1024;
  static constexpr Duration kSnapshotInterval = std::chrono::seconds(1);

  // The last metrics snapshot of each loop.
  struct Snapshots {
    Mutex mutex;
    std::vector<Facts> of_loop GUARDED_BY(mutex);
    std::optional<Instant> taken GUARDED_BY(mutex);
  };

  const Shards& shards_of(int32_t partition) const { return loops_[placement_.loop_of(partition)]; }
  void topic_deleted(const std::string& name);
  void follow(const metadata::Image& image, const metadata::TopicImage& topic, int32_t partition);

  const Options options_;
  broker::ControllerSession& session_;
  const partition::Partitions& partitions_;
  const std::unique_ptr<Random> random_;
  ShardPlacement placement_;
  InternalTopic topic_;
  std::vector<Shards> loops_;
  const std::shared_ptr<Snapshots> snapshots_ = std::make_shared<Snapshots>();
  bool has_seen_image_ = false;
  std::set<int32_t> led_;  // on the metadata loop
};

template <class Machine>
Runtime<Machine>::Runtime(const Options& options, broker::ControllerSession& session,
                          const partition::Partitions& partitions,
                          const std::vector<Executor*>& loops, Random& random)
    : options_(options),
      session_(session),
      partitions_(partitions),
      random_(random.fork(Machine::kNames.subject)),
      placement_(loops.size(), random_->fork("placement")),
      topic_(Machine::kNames, options_.topic, session) {
  CHECK(!loops.empty()) << "a coordinator needs a loop";
  for (Executor* loop : loops) loops_.push_back(std::make_shared<LoopShards<Machine>>(*loop));
  MutexLock lock(snapshots_->mutex);
  snapshots_->of_loop.resize(loops.size());
}

// ---- Leadership ----

template <class Machine>
void Runtime<Machine>::image_changed(const metadata::Image& image, const metadata::Delta& delta,
                                     bool registered) {
  if (!registered) return;
  const bool first = !std::exchange(has_seen_image_, true);
  if (first) topic_.registered(loops_.front()->loop().now());
  // A config change can affect max.message.bytes, which limits the appends of every shard.
  const bool all = delta.whole || first || !delta.configs.empty();
  for (const auto* deleted : {&delta.removed_topics, &delta.missed_topics}) {
    for (const auto& [id, name] : *deleted) topic_deleted(name);
  }
  if ((delta.features || delta.whole) && !led_.empty()) {
    for (const Shards& shards : loops_)
      shards->loop().post([shards] { shards->reconcile_topics(); });
  } else if ((!delta.trash.empty() || !delta.removed_topics.empty()) && !led_.empty()) {
    std::set<Uuid> ids = delta.trash;
    for (const auto& [id, name] : delta.removed_topics) ids.insert(id);
    for (const Shards& shards : loops_) {
      shards->loop().post([shards, ids, trash_changed = !delta.trash.empty()] {
        shards->topics_changed(ids, trash_changed);
      });
    }
  }
  const metadata::TopicImage* topic = image.topic_by_name(Machine::kNames.topic);
  if (topic == nullptr) return;
  const auto count = static_cast<int32_t>(topic->partitions.size());
  for (int32_t partition = 0; partition < count; ++partition) {
    if (all || delta.partitions.contains({topic->id, PartitionIndex{partition}})) {
      follow(image, *topic, partition);
    }
  }
}

template <class Machine>
void Runtime<Machine>::topic_deleted(const std::string& name) {
  if (name == Machine::kNames.topic) return stop();
  if (led_.empty()) return;
  for (const Shards& shards : loops_) {
    shards->loop().post([shards, name] { shards->topic_deleted(name); });
  }
}

template <class Machine>
void Runtime<Machine>::follow(const metadata::Image& image, const metadata::TopicImage& topic,
                              int32_t partition) {
  const metadata::PartitionImage& state = topic.partitions[static_cast<size_t>(partition)];
  if (state.leader == options_.self) placement_.place(partition, state.replicas.front());
  const Shards& shards = shards_of(partition);
  std::shared_ptr<partition::Partition> replica;
  if (state.leader == options_.self) {
    replica = partitions_.find({topic.id, PartitionIndex{partition}});
  }
  if (replica == nullptr) {
    if (led_.erase(partition) == 0) return;
    shards->loop().post([shards, partition] { shards->resign(partition); });
    return;
  }
  led_.insert(partition);
  auto options = options_.runner;
  options.conditions = session_.conditions();
  options.clock = session_.checked_clock();
  const auto most = static_cast<size_t>(
      metadata::topic_settings(image, topic.name, options_.self).max_message_bytes);
  const size_t max_append_bytes =
      most > 2 * kBatchOverheadBytes ? most - kBatchOverheadBytes : most / 2;
  shards->loop().post([shards, partition, epoch = state.leader_epoch, options, max_append_bytes,
                       log = coordinator_log_of(std::move(replica)),
                       random =
                           random_->fork(topic.name + "-" + std::to_string(partition) + "-" +
                                         std::to_string(state.leader_epoch.value()))]() mutable {
    shards->lead(partition, epoch, options, max_append_bytes, std::move(log), std::move(random));
  });
}

template <class Machine>
void Runtime<Machine>::stop() {
  if (led_.empty()) return;
  led_.clear();
  for (const Shards& shards : loops_) {
    shards->loop().post([shards] { shards->resign_all(); });
  }
}

// ---- Commands ----

template <class Machine>
void Runtime<Machine>::ask(Command command, Executor& from, Done done) {
  Place place = locate(Machine::key_of(command));
  if (place.error == kafka::ErrorCode::kNone && place.leader != options_.self) {
    place.error = kafka::ErrorCode::kNotCoordinator;
  }
  if (place.error != kafka::ErrorCode::kNone) {
    from.post([done = std::move(done), result = Machine::refused(command, place.error)]() mutable {
      done(std::move(result));
    });
    return;
  }
  ask_partition(place.partition.index.value(), std::move(command), from, std::move(done));
}

template <class Machine>
void Runtime<Machine>::ask_partition(int32_t partition, Command command, Executor& from,
                                     Done done) {
  const Shards& shards = shards_of(partition);
  shards->loop().post(
      [shards, partition, command = std::move(command), &from, done = std::move(done)]() mutable {
        shards->ask(partition, std::move(command),
                    [&from, done = std::move(done)](Result result) mutable {
                      from.post([done = std::move(done), result = std::move(result)]() mutable {
                        done(std::move(result));
                      });
                    });
      });
}

template <class Machine>
void Runtime<Machine>::ask_all(std::vector<Command> commands, Executor& from, AllDone then) {
  auto gathered = std::make_shared<Gathered<Result>>(commands.size(), std::move(then));
  gathered->results.resize(commands.size());
  if (commands.empty()) return gathered->done({});
  for (size_t i = 0; i < commands.size(); ++i) {
    ask(std::move(commands[i]), from, [gathered, i](Result result) {
      gathered->results[i] = std::move(result);
      gathered->finish_one();
    });
  }
}

template <class Machine>
void Runtime<Machine>::ask_each_shard(const Command& command, Executor& from, AllDone done) {
  auto gathered = std::make_shared<Gathered<Result>>(loops_.size(), std::move(done));
  for (const Shards& shards : loops_) {
    shards->loop().post([shards, command, &from, gathered] {
      shards->ask_each(command, [&from, gathered](std::vector<Result> results) {
        from.post([gathered, results = std::move(results)]() mutable {
          for (Result& result : results) gathered->results.push_back(std::move(result));
          gathered->finish_one();
        });
      });
    });
  }
}

// ---- Metrics ----

template <class Machine>
typename Machine::Facts Runtime<Machine>::facts() {
  Facts out;
  {
    MutexLock lock(snapshots_->mutex);
    for (const Facts& one : snapshots_->of_loop) out.add(one);
  }
  refresh_facts();
  return out;
}

template <class Machine>
void Runtime<Machine>::refresh_facts() {
  {
    const Instant now = loops_.front()->loop().now();
    MutexLock lock(snapshots_->mutex);
    if (snapshots_->taken.has_value() && now - *snapshots_->taken < kSnapshotInterval) return;
    snapshots_->taken = now;
  }
  for (size_t i = 0; i < loops_.size(); ++i) {
    loops_[i]->loop().post([shards = loops_[i], snapshots = snapshots_, i] {
      Facts facts = shards->facts();
      MutexLock lock(snapshots->mutex);
      snapshots->of_loop[i] = std::move(facts);
    });
  }
}

}  // namespace barnabas::coordinator
