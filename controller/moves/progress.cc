#include "controller/moves/progress.h"

#include <absl/algorithm/container.h>
#include <absl/container/flat_hash_set.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "controller/decide/rules/partition_sweep.h"
#include "controller/moves/cluster_layout.h"

namespace barnabas::controller {

using metadata::Image;
using metadata::PartitionImage;
using metadata::TopicPartition;

namespace {

constexpr int kBlockedPartitionsListed = 10;  // for each decommission
constexpr char kNoLeader[] = "it has no leader to copy from";

class MoveList {
 public:
  MoveList(const Image& image, const StorageUsage& usage, size_t limit,
           proto::ListReassignmentsAnswer& answer)
      : image_(image), usage_(usage), limit_(limit), answer_(answer) {}

  void add_topic(const metadata::TopicImage& topic) {
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      if (topic.partitions[i].has_move()) add({topic.id, PartitionIndex{static_cast<int32_t>(i)}});
    }
  }

  void add(const TopicPartition& id) {
    const PartitionImage* partition = image_.partition(id);
    if (partition == nullptr || !partition->has_move() || !seen_.insert(id).second) return;
    const bool blocked = !why_blocked(image_, usage_, id).empty();
    const bool running = partition->is_moving();
    answer_.set_running(answer_.running() + (running ? 1 : 0));
    answer_.set_queued(answer_.queued() + (running ? 0 : 1));
    answer_.set_blocked(answer_.blocked() + (blocked ? 1 : 0));
    answer_.set_bytes_left(answer_.bytes_left() + bytes_left(id, *partition));
    std::vector<TopicPartition>& list = blocked ? blocked_ : (running ? running_ : queued_);
    if (list.size() < limit_) list.push_back(id);
  }

  void finish() {
    for (const std::vector<TopicPartition>* list : {&blocked_, &running_, &queued_}) {
      for (const TopicPartition& id : *list) {
        if (static_cast<size_t>(answer_.moves_size()) < limit_) describe(id, *answer_.add_moves());
      }
    }
  }

 private:
  int64_t bytes_left(const TopicPartition& id, const PartitionImage& partition) const {
    const int64_t size = usage_.partition_bytes(id, partition);
    int64_t left = 0;
    for (const BrokerId replica : new_replicas(partition)) {
      if (partition.is_in_sync(replica)) continue;
      left += std::max<int64_t>(size - usage_.replica_bytes(id, replica), 0);
    }
    return left;
  }

  void describe(const TopicPartition& id, proto::MoveView& view) const {
    const PartitionImage& partition = *image_.partition(id);
    view.set_topic(image_.topic(id.topic)->name);
    view.set_partition(id.index.value());
    for (const BrokerId replica : partition.original_replicas()) view.add_from(replica.value());
    for (const BrokerId replica : partition.target) view.add_to(replica.value());
    view.set_queued(!partition.is_moving());
    view.set_bytes(usage_.partition_bytes(id, partition) *
                   static_cast<int64_t>(new_replicas(partition).size()));
    view.set_bytes_left(bytes_left(id, partition));
    view.set_throttle(partition.move_throttle);
    view.set_blocked(why_blocked(image_, usage_, id));
  }

  const Image& image_;
  const StorageUsage& usage_;
  const size_t limit_;
  proto::ListReassignmentsAnswer& answer_;
  absl::flat_hash_set<TopicPartition> seen_;
  std::vector<TopicPartition> blocked_;
  std::vector<TopicPartition> running_;
  std::vector<TopicPartition> queued_;
};

void describe_decommission(const Image& image, const StorageUsage& usage, BrokerId broker,
                           const std::set<BrokerId>& leaving, proto::DecommissionView& view) {
  view.set_broker(broker.value());
  image.for_each_partition_of(broker, [&](const TopicPartition& id, const PartitionImage& state) {
    const bool planned = !absl::c_linear_search(state.final_replicas(), broker);
    const int64_t size = usage.partition_bytes(id, state);
    int64_t copied = 0;
    if (planned && !state.adding.empty()) {
      copied = size;
      for (const BrokerId id_added : state.adding) {
        if (!state.is_in_sync(id_added))
          copied = std::min(copied, usage.replica_bytes(id, id_added));
      }
    }
    view.set_replicas_left(view.replicas_left() + 1);
    view.set_bytes_left(view.bytes_left() + size - copied);
    if (view.blocked_size() == kBlockedPartitionsListed) return;
    const std::string reason =
        planned ? why_blocked(image, usage, id) : why_stranded(image, usage, id, leaving);
    if (!reason.empty()) view.add_blocked(absl::StrCat(partition_name(image, id), ": ", reason));
  });
}

}  // namespace

std::vector<BrokerId> new_replicas(const PartitionImage& partition) {
  std::vector<BrokerId> out = partition.target;
  std::erase_if(out,
                [&](BrokerId id) { return partition.has_replica(id) && !partition.is_adding(id); });
  return out;
}

std::string partition_name(const Image& image, const TopicPartition& id) {
  return absl::StrCat(image.topic(id.topic)->name, "-", id.index.value());
}

std::string why_blocked(const Image& image, const StorageUsage& usage, const TopicPartition& id) {
  const PartitionImage& partition = *image.partition(id);
  if (partition.leader == kNoBroker) return kNoLeader;
  const auto is_running = may_lead_in(image);
  const auto is_demoted = [&](BrokerId replica) {
    return is_running(replica) && image.broker(replica)->is_demoted(partition);
  };
  bool copying = false;
  for (const BrokerId replica : new_replicas(partition)) {
    if (partition.is_in_sync(replica)) continue;
    copying = true;
    if (!is_running(replica)) return absl::StrCat("broker ", replica.value(), " is not running");
    if (is_demoted(replica)) return absl::StrCat("broker ", replica.value(), " is demoted");
    const int64_t needed = partition.is_moving() ? 0 : usage.partition_bytes(id, partition);
    const StorageUsage::Disk disk = usage.disk(replica);
    if (std::min(room_for_starts(disk), largest_for_starts(disk)) < needed) {
      return absl::StrCat("broker ", replica.value(), " has too little free disk space");
    }
  }
  if (copying) return "";
  // All new replicas are in sync, so the move waits for existing replicas in its target.
  for (const BrokerId replica : partition.target) {
    if (partition.is_in_sync(replica) || (is_running(replica) && !is_demoted(replica))) continue;
    return absl::StrCat("too few replicas would be in sync while broker ", replica.value(),
                        is_demoted(replica) ? " is demoted" : " is not running");
  }
  return "";
}

std::string why_stranded(const Image& image, const StorageUsage& usage, const TopicPartition& id,
                         const std::set<BrokerId>& leaving) {
  const PartitionImage& partition = *image.partition(id);
  if (partition.leader == kNoBroker) return kNoLeader;
  const std::vector<BrokerId>& replicas = partition.final_replicas();
  const auto needed = absl::c_count_if(replicas, [&](BrokerId r) { return leaving.contains(r); });
  const int64_t size = usage.partition_bytes(id, partition);
  int64_t running = 0;
  int64_t with_room = 0;
  for (const auto& [other, broker] : image.brokers()) {
    if (!broker.may_lead() || broker.is_demoted(Uuid()) || leaving.contains(other) ||
        absl::c_linear_search(replicas, other)) {
      continue;
    }
    ++running;
    const StorageUsage::Disk disk = usage.disk(other);
    with_room += std::min(room_for_plans(disk), largest_for_plans(disk)) >= size ? 1 : 0;
  }
  if (running < needed) {
    return absl::StrCat("too few other brokers are running for replication factor ",
                        replicas.size());
  }
  return with_room < needed ? "no other broker has enough free disk space" : "";
}

proto::ListReassignmentsAnswer list_reassignments(const Image& image, const StorageUsage& usage,
                                                  const proto::ListReassignmentsRequest& request) {
  proto::ListReassignmentsAnswer answer;
  MoveList list(image, usage,
                request.has_limit() ? static_cast<size_t>(std::max(request.limit(), 0)) : SIZE_MAX,
                answer);
  if (request.topics().empty()) {
    for (const auto& [name, id] : image.topics_by_name()) list.add_topic(*image.topic(id));
  }
  absl::flat_hash_set<Uuid> whole_topics;
  for (const proto::TopicPartitions& asked : request.topics()) {
    const metadata::TopicImage* topic = image.topic_by_name(asked.name());
    if (topic == nullptr) continue;
    if (asked.partitions().empty() && whole_topics.insert(topic->id).second) list.add_topic(*topic);
    for (const int32_t index : asked.partitions()) list.add({topic->id, PartitionIndex{index}});
  }
  list.finish();
  const std::set<BrokerId> leaving = decommissioning_brokers(image);
  for (const BrokerId broker : leaving) {
    describe_decommission(image, usage, broker, leaving, *answer.add_decommissioning());
  }
  const auto& configs = image.all_configs();
  for (auto entry = configs.lower_bound({metadata::ResourceType::kRetiredBroker, ""});
       entry != configs.end() && entry->first.first == metadata::ResourceType::kRetiredBroker;
       ++entry) {
    int32_t id = 0;
    if (absl::SimpleAtoi(entry->first.second, &id) && image.broker(BrokerId{id}) == nullptr) {
      answer.add_decommissioned(id);
    }
  }
  return answer;
}

}  // namespace barnabas::controller
