// The comparison of every partition's replicas, at the end of a run.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/status.h"
#include "kafka/records/batch.h"
#include "kafka/records/record.h"
#include "metadata/settings/config_keys.h"
#include "storage/log/segment/txn_index.h"
#include "tests/simulation/checks/log/equal_replicas.h"
#include "tests/simulation/checks/log/replica_contents.h"
#include "tests/simulation/checks/log/tiered_batches.h"
#include "tests/simulation/runner/run.h"

namespace barnabas::simulation {
namespace {

constexpr Duration kBetweenComparisons = std::chrono::seconds(1);
constexpr char kReplicasAreReadable[] = "I63 every replica ends up readable";

void add_committed(const partition::FetchResult& answer, Offset& position, ReplicaState& state) {
  for (kafka::BatchStream batches(answer.records.view()); const auto batch = batches.next();) {
    position = batch->next_offset();
    if (batch->control()) continue;
    if (batch->record_count() > 0) state.writers.insert(batch->producer_id().value());
    const auto aborts = [&](const storage::AbortedTransaction& aborted) {
      return aborted.producer == batch->producer_id() && aborted.first <= batch->base_offset() &&
             batch->base_offset() < aborted.last;
    };
    if (batch->transactional() && std::ranges::any_of(answer.aborted, aborts)) continue;
    kafka::RecordReader reader(*batch, batch->payload());
    while (const auto record = reader.next()) {
      if (record->offset < state.log_start) continue;
      state.records[record->offset] = {std::string(record->key.value_or("")),
                                       std::optional<std::string>(record->value)};
    }
  }
}

// S42: every replica must also know the producers whose batches are only in the store.
absl::Status add_tiered_writers(const StoredObjects& objects, const partition::PartitionView& view,
                                ReplicaState& state) {
  ASSIGN_OR_RETURN(
      const std::string bytes,
      read_tiered_batches(objects, *view.tier, std::max(view.log_start, view.tier->foreign_end),
                          view.local_start));
  for (kafka::BatchStream batches(bytes); const auto batch = batches.next();) {
    if (!batch->control()) state.writers.insert(batch->producer_id().value());
  }
  return absl::OkStatus();
}

// The state of the local log.
absl::StatusOr<ReplicaState> read_replica(partition::Partition& replica, bool compacted,
                                          const StoredObjects& objects) {
  const partition::PartitionView view = replica.view();
  ReplicaState state{view.local_start, view.log_end, view.last_stable_offset};
  for (const partition::ActiveProducer& producer : replica.describe_producers().producers) {
    state.producers[producer.id.value()] = {producer.epoch.value(), producer.last_sequence};
    if (producer.transaction_start == kNoOffset) continue;
    state.open_transactions[producer.id.value()] = producer.transaction_start;
  }
  partition::FetchArgs args;
  args.max_bytes = 1 << 20;
  args.at_least_one = args.read_committed = args.any_replica = true;
  for (args.offset = state.log_start; args.offset < state.last_stable;) {
    const partition::FetchResult answer = replica.fetch(args);
    if (answer.records.empty()) {
      return absl::DataLossError(absl::StrCat("no records at offset ", args.offset.value(), ": ",
                                              std::string(kafka::error_name(answer.error))));
    }
    add_committed(answer, args.offset, state);
  }
  if (view.tier && view.leading) RETURN_IF_ERROR(add_tiered_writers(objects, view, state));
  if (compacted) state.keep_latest_of_each_key();
  return state;
}

// One partition's replicas, with the leader first.
class ReplicaSet {
 public:
  ReplicaSet(Cluster& cluster, const metadata::TopicImage& topic, int32_t index, Findings& findings)
      : cluster_(cluster), name_(absl::StrCat(topic.name, "-", index)), findings_(findings) {
    const metadata::PartitionImage& state = topic.partitions[static_cast<size_t>(index)];
    if (state.leader == kNoBroker) findings.report(kReplicasAreReadable, name_ + " has no leader");
    for (const BrokerId id : state.replicas) {
      const std::string name = Cluster::broker_name(id.value());
      broker::Broker* const broker = cluster.broker(name);
      auto replica = broker == nullptr
                         ? nullptr
                         : broker->partitions().find({topic.id, PartitionIndex(index)});
      if (replica == nullptr) {
        findings.report(kReplicasAreReadable, absl::StrCat(name_, " is not open at ", name));
      } else {
        replicas_.emplace(id == state.leader ? replicas_.begin() : replicas_.end(), name,
                          std::move(replica));
      }
    }
  }

  void compare_files() {
    // Each replica drops its beginning when it gets to it.
    Offset start(0);
    for (const auto& [name, replica] : replicas_)
      start = std::max(start, replica->view().local_start);
    const Offset end = replicas_.front().second->view().high_watermark;
    ReplicaContents contents(findings_);
    for (const auto& [name, replica] : replicas_) {
      contents.holds(name_, name, cluster_.read_log(name, *replica, end, start));
    }
    contents.judge();
  }

  void find_other_copies() {
    for (const auto& [name, replica] : replicas_) {
      const std::optional<size_t> committed = cluster_.directory_of(name, replica->id());
      for (size_t i = 0; i < cluster_.disk_count(name); ++i) {
        const auto has = [&disk = cluster_.disk(name, i), i](const std::string& folder) {
          return disk.exists(absl::StrCat(Cluster::directory_path(i), "/", folder));
        };
        if (has(name_) == (i == committed) && !has(directories::future_name(replica->id())))
          continue;
        findings_.report("S48 a replica ends up only in its committed directory",
                         absl::StrCat(name_, " in ", name, Cluster::directory_path(i)));
      }
    }
  }

  void compare_states(bool compacted) {
    std::optional<ReplicaState> leader;
    for (const auto& [broker, replica] : replicas_) {
      const std::string name = absl::StrCat(name_, " at ", broker);
      const absl::StatusOr<ReplicaState> state =
          read_replica(*replica, compacted, cluster_.objects().objects());
      if (!state.ok()) {
        return findings_.report(kReplicasAreReadable, name + ": " + state.status().ToString());
      }
      if (!leader.has_value()) leader = *state;
      judge_replica(name, *state, *leader, findings_);
    }
  }

 private:
  Cluster& cluster_;
  const std::string name_;
  Findings& findings_;
  std::vector<std::pair<std::string, std::shared_ptr<partition::Partition>>> replicas_;
};

void judge_all_replicas(Cluster& cluster, bool with_states, Findings& findings) {
  ControllerProcess* const active = cluster.active_controller();
  if (active == nullptr) return findings.report(kReplicasAreReadable, "no controller is active");
  const metadata::Image& image = active->controller().committed_image();
  for (const auto& [name, id] : image.topics_by_name()) {
    const metadata::TopicImage& topic = *image.topic(id);
    const bool compacted = metadata::topic_settings(image, name).compacted;
    for (int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
      ReplicaSet replicas(cluster, topic, index, findings);
      if (findings.any()) return;
      if (!compacted) replicas.compare_files();
      if (!with_states) continue;
      replicas.compare_states(compacted);
      replicas.find_other_copies();
    }
  }
}

}  // namespace

// Undamaged files are equal at once. Log starts and repairs follow within the liveness limit.
bool Run::compare_replicas() {
  if (!faults_.has_damaged() && whole()) judge_all_replicas(cluster_, false, findings_);
  Findings last;
  Instant next;
  until(
      [&] {
        if (cluster_.simulation().now() < next) return false;
        next = cluster_.simulation().now() + kBetweenComparisons;
        last = {};
        judge_all_replicas(cluster_, true, last);
        return !last.any();
      },
      options_.liveness_limit, "");
  if (last.any()) findings_.report(last.invariant(), last.what());
  return !findings_.any();
}

}  // namespace barnabas::simulation
