#include "tests/simulation/damage/trial.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "kafka/records/builder.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::simulation {
namespace {

using kafka::ErrorCode;
using partition::ProduceResult;
using std::chrono::seconds;

constexpr int kRecordsPerBatch = 2;
constexpr Offset kTrimmedTo{4};
constexpr int64_t kBatchIntervalMs = 600'000;
constexpr int64_t kBatchesPerSegment = 10;
constexpr ProducerId kIdempotent{7};
constexpr ProducerId kTransactional{8};
constexpr size_t kSmall = 300;
constexpr size_t kTooLargeForTheJournal = 20'000;

ClusterOptions cluster_options(int replicas) {
  ClusterOptions options;
  options.controllers = 1;
  options.brokers = replicas;
  options.broker_defaults = {{"min.insync.replicas", replicas == 1 ? "1" : "2"}};
  options.broker.retention_check = seconds(1);
  options.broker.journal_bytes = 1 << 18;
  options.broker.rescan_bytes = 1024;
  options.broker.scrub_interval = seconds(4);
  return options;
}

}  // namespace

DamageTrial::DamageTrial(int replicas)
    : replicas_(replicas), cluster_(/*seed=*/1, cluster_options(replicas)) {
  cluster_.start_all();
  create_topic();
  for (int epoch = 0; epoch < 3; ++epoch) {
    for (int i = 0; i < 8; ++i) CHECK(append(kSmall));
    if (epoch == 1) abort_transaction();
    const std::string restarted = leader();
    cluster_.stop(restarted);
    wait("a stop", [&] { return !cluster_.running(restarted); });
    cluster_.start(restarted);
    wait("a full ISR", [this] { return is_whole(); });
  }
  on(leader(), [&](Executor& loop) {
    replica(leader())->delete_records(kTrimmedTo, loop.now() + seconds(5), loop,
                                      [](const partition::DeleteRecordsResult&) {});
  });
  batches_.erase(batches_.begin(), batches_.lower_bound(kTrimmedTo));
  CHECK(append(kTooLargeForTheJournal));
  recovery_point_ = replica(kVictim)->view().log_end;
  const std::string line = absl::StrCat("t 0 ", recovery_point_.value(), "\n");
  wait("a checkpoint", [&] {
    return storage::read_file(disk(), "/broker/recovery-point-offset-checkpoint")
        .value_or("")
        .ends_with(line);
  });
  for (const size_t bytes : {kSmall, kSmall, kTooLargeForTheJournal, kTooLargeForTheJournal}) {
    CHECK(append(bytes));
  }
  locate_batches();
}

void DamageTrial::wait(const char* what, absl::AnyInvocable<bool()> done) {
  Simulation& simulation = cluster_.simulation();
  CHECK(simulation.run_until(std::move(done), simulation.now() + seconds(60))) << what;
}

void DamageTrial::on(const std::string& node, absl::FunctionRef<void(Executor&)> task) {
  bool done = false;
  SimExecutor& loop = *cluster_.simulation().node(node);
  loop.post([&] {
    task(loop);
    done = true;
  });
  wait("a task", [&] { return done; });
}

const metadata::PartitionImage* DamageTrial::state() {
  ControllerProcess* const active = cluster_.active_controller();
  return active == nullptr ? nullptr : active->controller().committed_image().partition(id_);
}

DamageTrial::Replica DamageTrial::replica(const std::string& broker) {
  broker::Broker* const running = cluster_.broker(broker);
  return running == nullptr ? nullptr : running->partitions().find(id_);
}

bool DamageTrial::is_whole() {
  const metadata::PartitionImage* const now = state();
  if (now == nullptr || now->leader == kNoBroker || std::ssize(now->in_sync) != replicas_) {
    return false;
  }
  return std::ranges::all_of(cluster_.broker_names(), [&](const std::string& name) {
    const Replica here = replica(name);
    return here != nullptr && here->view().leader_epoch == now->leader_epoch &&
           here->view().trouble.empty();
  });
}

void DamageTrial::create_topic() {
  wait("all brokers", [this] {
    ControllerProcess* const active = cluster_.active_controller();
    return active != nullptr &&
           std::ranges::count_if(active->controller().committed_image().brokers(),
                                 [](const auto& broker) { return !broker.second.fenced; }) ==
               replicas_;
  });
  proto::AdminRequest request;
  proto::NewTopic& topic = *request.mutable_create_topics()->add_topics();
  topic.set_name("t");
  topic.set_partitions(-1);
  topic.set_replication_factor(-1);
  proto::ReplicaAssignment& assignment = *topic.add_assignments();
  for (int broker = 1; broker <= replicas_; ++broker) assignment.add_brokers(broker);
  for (const auto& [key, value] :
       std::map<std::string, int64_t>{{"segment.ms", kBatchesPerSegment * kBatchIntervalMs - 1},
                                      {"index.interval.bytes", 1000}}) {
    proto::ConfigEntry& config = *topic.add_configs();
    config.set_key(key);
    config.set_value(absl::StrCat(value));
  }
  std::optional<proto::AdminAnswer> answer;
  on(cluster_.active_controller_name(), [&](Executor& loop) {
    // Hours old, and far younger than the retention of seven days.
    timestamp_ = loop.clock().wall().time_since_epoch().count() - 29 * kBatchIntervalMs;
    cluster_.active_controller()->controller().call(
        request, [&](proto::AdminAnswer said) { answer = std::move(said); });
  });
  wait("the topic", [&] { return answer.has_value(); });
  const proto::CreatedTopic& created = answer->create_topics().topics(0);
  CHECK_EQ(created.error().code(), 0) << created.error().message();
  id_ = {Uuid::from_bytes(created.id()).value(), PartitionIndex{0}};
  wait("a full ISR", [this] { return is_whole(); });
}

bool DamageTrial::append(size_t value_bytes, bool transactional) {
  kafka::BatchOptions options;
  options.transactional = transactional;
  options.producer_id = transactional ? kTransactional : kIdempotent;
  options.producer_epoch = ProducerEpoch{0};
  options.base_sequence = transactional ? 0 : sequence_;
  if (!transactional) sequence_ += kRecordsPerBatch;
  kafka::BatchBuilder builder(options);
  timestamp_ += kBatchIntervalMs;
  for (int i = 0; i < kRecordsPerBatch; ++i) {
    builder.append(timestamp_, "k", std::string(value_bytes, 'v'));
  }
  const Buffer batch = Buffer::own(builder.finish());
  const auto answer = std::make_shared<std::optional<ProduceResult>>();
  on(leader(), [&](Executor& loop) {
    const Replica to = replica(leader());
    const auto done = [answer](ProduceResult said) { *answer = std::move(said); };
    const Instant deadline = loop.now() + seconds(5);
    *answer = transactional ? to->produce_transactional(
                                  batch, to->guard_transaction(kTransactional, ProducerEpoch{0}),
                                  -1, deadline, loop, done)
                            : to->produce(batch, -1, deadline, loop, done);
  });
  wait("a response", [&] { return answer->has_value(); });
  if (transactional) aborted_ = (*answer)->base_offset;
  return remember(**answer);
}

void DamageTrial::abort_transaction() {
  CHECK(append(kSmall, /*transactional=*/true));
  std::optional<ProduceResult> answer;
  on(leader(), [&](Executor& loop) {
    partition::MarkerArgs args;
    args.marker.producer = kTransactional;
    args.marker.epoch = ProducerEpoch{0};
    args.marker.commit = false;
    args.marker.coordinator_epoch = 0;
    answer = replica(leader())->append_marker(args, loop.now() + seconds(5), loop,
                                              [&](ProduceResult said) { answer = said; });
  });
  wait("a response", [&] { return answer.has_value(); });
  CHECK(remember(*answer));
}

bool DamageTrial::remember(const ProduceResult& answer) {
  if (answer.error != ErrorCode::kNone) return false;
  const Buffer bytes =
      replica(leader())->read_log(answer.base_offset, 1, Offset{INT64_MAX}).value();
  batches_[answer.base_offset] = {std::string(bytes.view()),
                                  kafka::BatchView::parse(bytes.view())->max_timestamp(), "", 0};
  return true;
}

void DamageTrial::locate_batches() {
  for (const std::string& path : files()) {
    if (!path.ends_with(storage::kLogSuffix)) continue;
    const std::string content = storage::read_file(disk(), path).value();
    for (auto& [offset, batch] : batches_) {
      if (const size_t at = content.find(batch.bytes); at != std::string::npos) {
        batch.path = path;
        batch.position = at;
      }
    }
  }
}

std::vector<std::string> DamageTrial::files() {
  std::vector<std::string> paths;
  for (const std::string directory : {"/broker/", kReplica}) {
    const std::vector<std::string> names = disk().list(directory).value();
    for (const std::string& name : names) {
      if (name == "t-0" || name == "reserve" || name == ".lock") continue;
      if (!name.ends_with(storage::kDeletedSuffix)) paths.push_back(directory + name);
    }
  }
  return paths;
}

void DamageTrial::end(Ending ending) {
  for (const std::string& name : cluster_.broker_names()) {
    if (ending == Ending::kCleanStop) {
      cluster_.stop(name);
      wait("a stop", [&] { return !cluster_.running(name); });
    }
  }
  for (const std::string& name : cluster_.names()) {
    ending == Ending::kPowerCut ? cluster_.cut_power(name) : cluster_.kill(name);
  }
}

void DamageTrial::start() {
  cluster_.start(Cluster::controller_name(1));
  cluster_.start(kVictim);
  if (replicas_ > 1) run(seconds(10));
  cluster_.start_all();
  run(seconds(12));
}

uint64_t DamageTrial::damaged_files() {
  return cluster_.broker(kVictim)->log_dirs().newest().scrubber()->report().damaged_files();
}

std::string DamageTrial::judge_replica(const std::string& broker,
                                       const std::set<Offset>& may_lose) {
  const Replica here = replica(broker);
  if (here->view().local_start != kTrimmedTo) {
    return absl::StrCat(broker, " starts at ", here->view().local_start.value());
  }
  const std::vector<proto::DamagedRange> reported =
      cluster_.broker(broker)->log_dirs().newest().scrubber()->report().ranges();
  for (const auto& [offset, batch] : batches_) {
    const absl::StatusOr<Buffer> read = here->read_log(offset, 1, Offset{INT64_MAX});
    if (read.ok() && read->view() == batch.bytes) continue;
    const std::string where = absl::StrCat(broker, ", offset ", offset.value(), ": ");
    if (!may_lose.contains(offset)) {
      return absl::StrCat(where, read.ok() ? "another batch" : read.status().message());
    }
    // A wrong epoch that is plausible cannot be found without another replica, and harms no record.
    if (read.ok() && read->size() == batch.bytes.size() &&
        read->view().substr(kafka::kBatchStampSize) == batch.bytes.substr(kafka::kBatchStampSize)) {
      continue;
    }
    const int64_t lost = offset.value();
    const bool named = std::ranges::any_of(reported, [&](const proto::DamagedRange& range) {
      return range.no_good_copy() && range.first_offset() <= lost && lost <= range.last_offset();
    });
    if (!named) return where + "the loss is not reported";
  }
  return "";
}

std::string DamageTrial::judge_lookups() {
  const Replica here = replica(leader());
  for (const auto& [offset, batch] : batches_) {
    const int64_t timestamp = batch.timestamp;
    const auto first = std::ranges::find_if(
        batches_, [&](const auto& other) { return other.second.timestamp >= timestamp; });
    partition::ListOffsetsArgs args;
    args.kind = partition::ListOffsetsKind::kTimestamp;
    args.timestamp_ms = timestamp;
    if (const Offset found = here->list_offsets(args).offset; found != first->first) {
      return absl::StrCat("the timestamp of offset ", offset.value(), " gives ", found.value());
    }
  }
  partition::FetchArgs args;
  args.offset = aborted_;
  args.max_bytes = 1;
  args.at_least_one = args.read_committed = true;
  return here->fetch(args).aborted.size() == 1 ? "" : "the aborted transaction is not listed";
}

std::string DamageTrial::judge(const std::set<Offset>& may_lose, bool may_cut) {
  if (!cluster_.exits().empty()) return cluster_.exits().front().why.ToString();
  if (!is_whole()) {
    const Replica victim = replica(kVictim);
    return absl::StrCat("leader ", state()->leader.value(), ", ", state()->in_sync.size(),
                        " in sync; ", victim == nullptr ? "not open" : victim->view().trouble);
  }
  while (may_cut && may_lose.contains(batches_.rbegin()->first) &&
         batches_.rbegin()->first >= std::max(recovery_point_, replica(kVictim)->view().log_end)) {
    batches_.erase(batches_.rbegin()->first);
  }
  for (const std::string& broker : cluster_.broker_names()) {
    if (std::string wrong = judge_replica(broker, may_lose); !wrong.empty()) return wrong;
  }
  if (may_lose.empty()) {
    if (std::string wrong = judge_lookups(); !wrong.empty()) return wrong;
  } else {
    // The lost batches may be the producer's latest. A client then starts a new producer epoch.
    const partition::ActiveProducers known = replica(kVictim)->describe_producers();
    const auto producer =
        std::ranges::find(known.producers, kIdempotent, &partition::ActiveProducer::id);
    sequence_ = producer == known.producers.end() ? 0 : producer->last_sequence + 1;
  }
  timestamp_ -= kBatchIntervalMs - 1;
  return append(kSmall) ? "" : "the partition is not writable";
}

}  // namespace barnabas::simulation
