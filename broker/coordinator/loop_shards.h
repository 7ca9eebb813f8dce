// The shards of one I/O loop. Use only on that loop; the runtime posts its calls there.

#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordinator/shard_runner.h"
#include "common/executor.h"

namespace barnabas::coordinator {

// Collects the results of `count` steps on one loop, and passes them to `then` after the last.
template <class Result>
struct Gathered {
  using Done = absl::AnyInvocable<void(std::vector<Result>)>;
  Gathered(size_t count, Done then) : pending(count), done(std::move(then)) {}
  void finish_one() {
    if (--pending == 0) done(std::move(results));
  }

  size_t pending;
  std::vector<Result> results;
  Done done;
};

template <class Machine>
class LoopShards {
 public:
  using Runner = ShardRunner<Machine>;
  using Command = typename Machine::Command;
  using Result = typename Machine::Result;
  using Facts = typename Machine::Facts;
  using AllDone = absl::AnyInvocable<void(std::vector<Result>)>;

  explicit LoopShards(Executor& loop) : loop_(loop) {}

  // This broker leads the partition in this epoch: starts a shard and loads it. If the shard exists
  // already, only updates `max_append_bytes`.
  void lead(int32_t partition, LeaderEpoch epoch, const typename Runner::Options& options,
            size_t max_append_bytes, std::shared_ptr<CoordinatorLog> log,
            std::unique_ptr<Random> random);
  // This broker does not lead the partition: stops its shard, if there is one.
  void resign(int32_t partition);
  void resign_all();

  // Responds COORDINATOR_LOAD_IN_PROGRESS if there is no shard yet: the caller has already seen
  // that this broker leads the partition.
  void ask(int32_t partition, Command command, typename Runner::Done done);
  // Sends the command to every shard of this loop.
  void ask_each(const Command& command, AllDone done);
  void topic_deleted(const std::string& topic);
  void reconcile_topics();
  void topics_changed(const std::set<Uuid>& ids, bool trash_changed);

  Facts facts() const;

  Executor& loop() const { return loop_; }

 private:
  Executor& loop_;
  std::map<int32_t, std::shared_ptr<Runner>> shards_;
  Facts past_;  // the counters of shards that have resigned
};

template <class Machine>
void LoopShards<Machine>::lead(int32_t partition, LeaderEpoch epoch,
                               const typename Runner::Options& options, size_t max_append_bytes,
                               std::shared_ptr<CoordinatorLog> log,
                               std::unique_ptr<Random> random) {
  const auto known = shards_.find(partition);
  if (known != shards_.end() && known->second->epoch() == epoch) {
    return known->second->limit_appends(max_append_bytes);
  }
  // If this broker also led the previous epoch, that epoch's open requests fail.
  resign(partition);
  auto shard = std::make_shared<Runner>(options, std::move(log), epoch, loop_, std::move(random));
  shards_[partition] = shard;
  shard->limit_appends(max_append_bytes);
  shard->start();
}

template <class Machine>
void LoopShards<Machine>::resign(int32_t partition) {
  const auto found = shards_.find(partition);
  if (found == shards_.end()) return;
  const std::shared_ptr<Runner> shard = std::move(found->second);
  shards_.erase(found);
  shard->resign();
  shard->add_facts(past_);
}

template <class Machine>
void LoopShards<Machine>::resign_all() {
  while (!shards_.empty()) resign(shards_.begin()->first);
}

template <class Machine>
void LoopShards<Machine>::ask(int32_t partition, Command command, typename Runner::Done done) {
  const auto found = shards_.find(partition);
  if (found == shards_.end()) {
    return done(Machine::refused(command, kafka::ErrorCode::kCoordinatorLoadInProgress));
  }
  found->second->ask(std::move(command), std::move(done));
}

template <class Machine>
void LoopShards<Machine>::ask_each(const Command& command, AllDone done) {
  // The extra step is this function, so that `done` also runs if there is no shard.
  const auto all = std::make_shared<Gathered<Result>>(shards_.size() + 1, std::move(done));
  for (const auto& [partition, shard] : shards_) {
    shard->ask(command, [all](Result result) {
      all->results.push_back(std::move(result));
      all->finish_one();
    });
  }
  all->finish_one();
}

template <class Machine>
void LoopShards<Machine>::topic_deleted(const std::string& topic) {
  for (const auto& [partition, shard] : shards_) shard->topic_deleted(topic);
}

template <class Machine>
void LoopShards<Machine>::topics_changed(const std::set<Uuid>& ids, bool trash_changed) {
  for (const auto& [partition, shard] : shards_) shard->topics_changed(ids, trash_changed);
}

template <class Machine>
void LoopShards<Machine>::reconcile_topics() {
  for (const auto& [partition, shard] : shards_) shard->reconcile_topics();
}

template <class Machine>
typename Machine::Facts LoopShards<Machine>::facts() const {
  Facts out = past_;
  for (const auto& [partition, shard] : shards_) shard->add_facts(out);
  return out;
}

}  // namespace barnabas::coordinator
