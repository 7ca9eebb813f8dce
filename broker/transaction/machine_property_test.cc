// Runs the state machine with producers of both protocols, replaced and abandoned instances, lost
// responses, failed appends, failovers and failing markers. Checks that transactions are atomic,
// that acknowledged outcomes hold, that none hangs, and that replaced instances are fenced.

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/transaction/machine.h"
#include "common/sim/bug_search.h"

namespace barnabas::transaction {
namespace {

class TxnWorld {
 public:
  explicit TxnWorld(uint64_t seed) : random_(seeded_random(seed)) {
    Metadata nearly_exhausted;
    nearly_exhausted.producer = {0, kFinalEpoch - 4};
    nearly_exhausted.timeout_ms = kTimeoutMs;
    nearly_exhausted.updated_ms = now_.wall.time_since_epoch().count();
    log_.push_back(encode_record("a", &nearly_exhausted));
    load(/*new_leader=*/true);
  }

  // The first violation, or "".
  std::string run() {
    for (int i = 0; i < 600 && violation_.empty(); ++i) random_step();
    for (int i = 0; i < 4; ++i) {
      pass(std::chrono::milliseconds(kTimeoutMs));
      while (!uncommitted_.empty()) commit_one();
      while (!markers_.empty()) deliver_markers(/*may_fail=*/false);
      while (!uncommitted_.empty()) commit_one();
    }
    check(open_.empty(), "a request has no response");
    for (const Txn& txn : txns_) {
      check(txn.unmarked == 0, "a transaction hangs");
      check(txn.outcomes.size() <= 1, "a transaction is partly committed");
      check(txn.commit_sent || !txn.outcomes.contains(true), "a commit that nobody asked for");
      if (!txn.acknowledged.has_value()) continue;
      check(!txn.outcomes.contains(!*txn.acknowledged), "an acknowledged outcome has changed");
      commits += *txn.acknowledged ? 1 : 0;
    }
    return violation_;
  }

  int commits = 0;

 private:
  using ErrorCode = kafka::ErrorCode;
  static constexpr int32_t kTimeoutMs = 2000;

  struct Txn {
    bool commit_sent = false;
    std::optional<bool> acknowledged;
    int unmarked = 0;  // writes
    std::set<bool> outcomes;
  };
  struct Instance {
    std::string id;
    bool version_2 = false;
    Producer producer{};
    Txn* txn = nullptr;
    std::optional<Command> request{};  // sent again until it has a final result
    bool waiting = false;
    bool stopped = false;
    bool replaced = false;  // a later instance has been told its epoch
    bool sent_when_replaced = false;
    int markers_at_send = 0;
  };
  struct PartitionState {  // of one producer id
    int16_t epoch = 0;
    int markers = 0;
    std::vector<Txn*> writes;
  };

  void check(bool holds, const char* violation) {
    if (!holds && violation_.empty()) violation_ = violation;
  }

  void random_step() {
    const uint64_t dice = random_->below(100);
    if (dice < 3 || instances_.empty()) {
      instances_.push_back({random_->chance(50) ? "a" : "b", random_->chance(50)});
    } else if (dice < 55) {
      const size_t back = random_->below(std::min<size_t>(instances_.size(), 3));
      act(instances_[instances_.size() - 1 - back]);
    } else if (dice < 80) {
      if (!uncommitted_.empty()) commit_one();
    } else if (dice < 92) {
      if (!markers_.empty()) deliver_markers(/*may_fail=*/true);
    } else if (dice < 98) {
      pass(std::chrono::milliseconds(random_->below(random_->chance(15) ? 3000 : 100)));
    } else {
      fail();
    }
  }

  // ---- The coordinator and its log ----

  template <class Step>
  void step(Step run) {
    Effects effects;
    run(effects);
    for (auto& append : effects.appends) uncommitted_.push_back(std::move(append));
    for (MarkerWrite& write : effects.markers) {
      const Metadata stored = committed_state(write.id);
      check(stored.prepared() && stored.commits() == write.commit &&
                stored.producer == write.producer,
            "a marker has no committed decision");
      markers_.push_back(std::move(write));
    }
    for (const auto& answer : effects.answers) {
      const auto request = open_.extract(answer.token);
      check(!request.empty(), "a request has two responses");
      if (!request.empty() && request.mapped() != nullptr) {
        responded(*request.mapped(), answer.result);
      }
    }
  }
  Metadata committed_state(const std::string& id) const {
    const std::string key = encode_record(id, nullptr).key;
    const auto last = std::find_if(log_.rbegin(), log_.rend(),
                                   [&](const auto& record) { return record.key == key; });
    if (last == log_.rend()) return {};
    return decode_record(last->key, last->value).value()->metadata.value_or(Metadata());
  }
  void send(Command command, Instance* from) {
    open_[++last_token_] = from;
    step([&](Effects& effects) {
      machine_->handle(last_token_, std::move(command), now_, effects);
    });
  }
  AppendId persist_one() {
    const coordinator::Append append = std::move(uncommitted_.front());
    uncommitted_.pop_front();
    log_.insert(log_.end(), append.records.begin(), append.records.end());
    return append.id;
  }
  void commit_one() {
    const AppendId id = persist_one();
    step([&](Effects& effects) { machine_->committed(id, now_, effects); });
  }
  void fail() {
    const bool reload = !uncommitted_.empty() && random_->chance(50);
    step([&](Effects& effects) {
      if (!reload) return machine_->resign(effects);
      machine_->append_failed(uncommitted_.front().id, ErrorCode::kRequestTimedOut, effects);
    });
    while (!uncommitted_.empty() && random_->chance(50)) persist_one();
    uncommitted_.clear();
    // Partitions reject late markers, so only the reports of the earlier life still arrive.
    const std::deque<MarkerWrite> stale = std::exchange(markers_, {});
    load(!reload);
    for (const MarkerWrite& write : stale) send(MarkerReport{write.id, write.stamp, {}}, nullptr);
  }
  void load(bool new_leader) {
    if (new_leader) {
      machine_ = std::make_unique<Machine>(MachineOptions(), *random_);
      ++leader_epoch_;
    }
    machine_->loading(LeaderEpoch{leader_epoch_});
    for (const auto& record : log_) {
      check(machine_->replay(record.key, record.value).ok(), "a record cannot be replayed");
    }
    step([&](Effects& effects) { machine_->loaded(now_, effects); });
  }
  void pass(std::chrono::milliseconds time) {
    now_ = {now_.steady + time, now_.wall + time};
    if (machine_->next_deadline().value_or(Instant::max()) > now_.steady) return;
    step([&](Effects& effects) { machine_->tick(now_, effects); });
  }

  // ---- Partitions ----

  void deliver_markers(bool may_fail) {
    const MarkerWrite write = std::move(markers_.front());
    markers_.pop_front();
    MarkerReport report{write.id, write.stamp, {}};
    for (const NamedPartition& partition : write.partitions) {
      if (may_fail && random_->chance(20)) {
        report.failed.insert(partition);
        if (random_->chance(50)) continue;  // otherwise only the response is lost
      }
      PartitionState& state = partitions_[{partition.index, write.producer.id}];
      check(write.producer.epoch >= state.epoch, "a marker has an old epoch");
      state.epoch = write.producer.epoch;
      ++state.markers;
      for (Txn* txn : std::exchange(state.writes, {})) {
        --txn->unmarked;
        txn->outcomes.insert(write.commit);
      }
    }
    send(std::move(report), nullptr);
  }
  PartitionState& target_of(const AddCommand& add) {
    return partitions_[{add.partitions.begin()->index, add.producer.id}];
  }

  // ---- Producers ----

  Command next_request(Instance& instance) {
    if (!instance.producer.exists() || random_->chance(4)) {
      return InitCommand{instance.id, kTimeoutMs, instance.producer, -1};
    }
    if (random_->chance(25) && (instance.txn != nullptr || instance.version_2)) {
      const bool commit = instance.txn != nullptr && random_->chance(75);
      if (commit) instance.txn->commit_sent = true;
      return EndCommand{instance.id, instance.producer, commit, instance.version_2, -1};
    }
    using Mode = AddCommand::Mode;
    // Now and then a faulty client writes to a partition that it has not added.
    const bool skips = instance.txn != nullptr && random_->chance(10);
    const Mode mode = instance.version_2 ? Mode::kFromLeader
                      : skips            ? Mode::kVerify
                                         : Mode::kFromClient;
    return AddCommand{
        instance.id, instance.producer, mode, {{"topic", static_cast<int32_t>(random_->below(3))}}};
  }
  void act(Instance& instance) {
    if (instance.waiting || instance.stopped) return;
    if (!instance.request.has_value()) instance.request = next_request(instance);
    if (const auto* add = std::get_if<AddCommand>(&*instance.request)) {
      instance.markers_at_send = target_of(*add).markers;
    }
    instance.waiting = true;
    instance.sent_when_replaced = instance.replaced;
    send(*instance.request, &instance);
  }
  void responded(Instance& instance, const Result& result) {
    instance.waiting = false;
    if (result.needs_producer_id) {
      if (auto* init = std::get_if<InitCommand>(&*instance.request)) {
        init->new_producer_id = ++last_producer_id_;
      } else {
        std::get<EndCommand>(*instance.request).new_producer_id = ++last_producer_id_;
      }
      return;
    }
    if (kafka::is_retriable(result.error) || result.error == ErrorCode::kConcurrentTransactions) {
      return;
    }
    if (result.error != ErrorCode::kNone) {
      check(result.error != ErrorCode::kInvalidTxnState, "a correct client is in a wrong state");
      instance.stopped = true;
      return;
    }
    check(!instance.sent_when_replaced, "a replaced instance is not fenced");
    if (random_->chance(10)) return;  // the response is lost
    std::visit([&](const auto& request) { succeeded(instance, request, result); },
               *std::exchange(instance.request, std::nullopt));
  }
  void adopt(Instance& instance, Producer producer) {
    const Instance*& owner = owners_[{producer.id, producer.epoch}];
    check(owner == nullptr || owner == &instance, "two instances have one epoch");
    check(producer.epoch < kFinalEpoch, "a producer has the final epoch");
    owner = &instance;
    instance.producer = producer;
    instance.txn = nullptr;
  }
  void succeeded(Instance& instance, const InitCommand& init, const Result& result) {
    for (Instance& other : instances_) {
      other.replaced |= !init.expected.exists() && other.id == init.id && other.producer.exists();
    }
    adopt(instance, result.producer);
  }
  void succeeded(Instance& instance, const EndCommand& end, const Result& result) {
    if (instance.txn != nullptr) instance.txn->acknowledged = end.commit;
    check((result.producer != end.producer) == end.bump_epoch, "a wrong epoch bump");
    adopt(instance, result.producer);
  }
  void succeeded(Instance& instance, const AddCommand& add, const Result& result) {
    if (instance.txn == nullptr) instance.txn = &txns_.emplace_back();
    if (add.mode == AddCommand::Mode::kFromClient) {
      instance.request =
          AddCommand{add.id, add.producer, AddCommand::Mode::kVerify, add.partitions};
      return;
    }
    PartitionState& state = target_of(add);
    const bool guard_holds = state.markers == instance.markers_at_send;
    if (!result.missing.empty() || !guard_holds || add.producer.epoch < state.epoch) return;
    state.epoch = add.producer.epoch;
    state.writes.push_back(instance.txn);
    ++instance.txn->unmarked;
  }
  template <class Other>
  void succeeded(Instance&, const Other&, const Result&) {}

  std::unique_ptr<Random> random_;
  Now now_{Instant{}, WallTime{std::chrono::milliseconds(1'700'000'000'000)}};
  std::unique_ptr<Machine> machine_;
  int32_t leader_epoch_ = 0;
  std::vector<coordinator::LogRecord> log_;
  std::deque<coordinator::Append> uncommitted_;
  std::deque<MarkerWrite> markers_;
  std::map<Token, Instance*> open_;
  Token last_token_ = 0;
  int64_t last_producer_id_ = 0;
  std::deque<Instance> instances_;
  std::deque<Txn> txns_;
  std::map<std::pair<int32_t, int64_t>, PartitionState> partitions_;
  std::map<std::pair<int64_t, int16_t>, const Instance*> owners_;
  std::string violation_;
};

constexpr uint64_t kTxnSeeds = 200;

TEST(TxnMachineProperty, TransactionsAreAtomicDurableAndFenced) {
  int commits = 0;
  for (uint64_t seed = 1; seed <= kTxnSeeds; ++seed) {
    TxnWorld world(seed);
    ASSERT_EQ(world.run(), "") << "seed " << seed;
    commits += world.commits;
  }
  EXPECT_GT(commits, 200);
}

TEST(TxnMachineProperty, FindsInjectedBugs) {
  for (const char* bug :
       {"txn: a forced abort keeps the epoch",
        "txn: a load forgets the markers of a prepared transaction", "txn: a load forgets timeouts",
        "txn: does not retry a marker", "txn: responds before the record is committed",
        "txn: sends markers before the decision is committed", "txn: verifies any partition"}) {
    const auto play = [](uint64_t seed) { return TxnWorld(seed).run(); };
    EXPECT_NE(search_for_bug(bug, 1, kTxnSeeds, play).finding, "") << bug;
  }
}

}  // namespace
}  // namespace barnabas::transaction
