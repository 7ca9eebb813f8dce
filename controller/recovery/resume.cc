#include "controller/recovery/resume.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "controller/decide/registration.h"
#include "controller/decide/topic_name.h"
#include "controller/recovery/restore.h"
#include "metadata/config_keys.h"
#include "metadata/default_layers.h"
#include "metadata/records.h"
#include "metadata/recovery.h"

namespace barnabas::controller {
namespace {

using metadata::PartitionImage;
using ReportedLog = proto::Inventory::Log;
using Holders = std::map<BrokerId, const ReportedLog*>;

constexpr size_t kMaxReports = 10'000;
// Logs beyond these limits are not adopted; their brokers keep the directories.
constexpr int32_t kMaxAdoptedPartitions = 1'000'000;
constexpr int32_t kMaxAdoptedEpoch = std::numeric_limits<int32_t>::max() - 2 * kRecoveryEpochGap;

struct ReportedTopic {
  std::string name;
  std::map<int32_t, Holders> partitions;
  size_t logs = 0;
};

std::map<Uuid, ReportedTopic> reported_topics(const Inventories& inventories) {
  std::map<Uuid, ReportedTopic> out;
  for (const auto& [broker, command] : inventories) {
    for (const proto::Inventory::Topic& topic : command.inventory().topics()) {
      const Uuid id = Uuid::from_bytes(topic.id()).value_or(Uuid());
      if (id.is_none() || check_topic_name(topic.name()).failed()) continue;
      for (const ReportedLog& log : topic.logs()) {
        if (log.partition() < 0 || log.partition() >= kMaxAdoptedPartitions) continue;
        if (std::max(log.last_epoch(), log.lineage()) > kMaxAdoptedEpoch) continue;
        ReportedTopic& reported = out[id];
        reported.name = topic.name();
        reported.partitions[log.partition()][broker] = &log;
        ++reported.logs;
      }
    }
  }
  return out;
}

// The replicas whose logs end furthest in the highest leader epoch. A log that retention has
// emptied has no epoch, but its start still shows that logs which end earlier are outdated.
std::vector<BrokerId> newest_replicas(const std::vector<BrokerId>& replicas,
                                      const Holders& holders) {
  int64_t start = 0;
  for (const auto& [broker, log] : holders) start = std::max(start, log->start());
  const auto rank = [&](const ReportedLog* log) {
    return std::tuple(log->end() >= start, log->last_epoch(), log->end());
  };
  auto best = rank(holders.begin()->second);
  for (const auto& [broker, log] : holders) best = std::max(best, rank(log));
  std::vector<BrokerId> out;
  for (const BrokerId broker : replicas) {
    if (holders.contains(broker) && rank(holders.at(broker)) == best) out.push_back(broker);
  }
  return out;
}

class ResumePlanner {
 public:
  ResumePlanner(const metadata::Image& image, const Inventories& inventories, size_t max_records,
                proto::Decision& decision)
      : image_(image), inventories_(inventories), max_records_(max_records), decision_(decision) {}

  // False: the decision is full and more remains.
  bool plan(proto::ResumeClusterAnswer& answer) {
    register_brokers();
    const std::map<Uuid, ReportedTopic> reported = reported_topics(inventories_);
    const std::map<std::string, Uuid> adopted = choose_adopted(reported);
    for (const auto& [name, id] : image_.topics_by_name()) {
      if (adopted.contains(name)) continue;
      const auto found = reported.find(id);
      resume_topic(*image_.topic(id), found == reported.end() ? ReportedTopic() : found->second);
    }
    for (const auto& [name, id] : adopted) adopt_topic(id, reported.at(id));
    for (const auto& [key, count] : outcomes_) {
      proto::RecoveredTopic& topic = *answer.add_topics();
      topic.set_name(key.first);
      topic.set_outcome(key.second);
      topic.set_partitions(count);
    }
    return complete_;
  }

 private:
  bool has_room() {
    complete_ = complete_ && static_cast<size_t>(decision_.records_size()) < max_records_;
    return complete_;
  }
  void note(const std::string& topic, const char* outcome, size_t partitions = 1) {
    outcomes_[{topic, outcome}] += static_cast<int32_t>(partitions);
  }
  bool has_reported(BrokerId broker) const { return inventories_.contains(broker); }

  // A broker's own registration would judge its replicas by how its last process ended. Here the
  // reported logs decide, and the broker finds its incarnation already registered.
  void register_brokers() {
    for (const auto& [id, command] : inventories_) {
      const metadata::BrokerImage* known = image_.broker(id);
      if (known != nullptr && known->incarnation.view() == command.incarnation()) continue;
      add_registration_record(command, decision_).set_returning(false);
    }
  }

  // Of unknown topics with one name, the one with the most logs. A known topic keeps its name as
  // long as any broker has a log of it.
  std::map<std::string, Uuid> choose_adopted(const std::map<Uuid, ReportedTopic>& reported) {
    std::map<std::string, Uuid> out;
    for (const auto& [id, topic] : reported) {
      if (image_.topic(id) != nullptr) continue;
      const metadata::TopicImage* known = image_.topic_by_name(topic.name);
      if (known != nullptr && reported.contains(known->id)) continue;
      Uuid& chosen = out.try_emplace(topic.name, id).first->second;
      if (topic.logs > reported.at(chosen).logs) chosen = id;
    }
    for (const auto& [id, topic] : reported) {
      const auto chosen = out.find(topic.name);
      if (image_.topic(id) == nullptr && (chosen == out.end() || chosen->second != id)) {
        note(topic.name, "kept", topic.partitions.size());
      }
    }
    return out;
  }

  void resume_topic(const metadata::TopicImage& topic, const ReportedTopic& reported) {
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const auto index = static_cast<int32_t>(i);
      const auto found = reported.partitions.find(index);
      PartitionImage next = topic.partitions[i];
      if (found == reported.partitions.end()) {
        note(topic.name, resume_without_logs(next) ? "empty" : "offline");
      } else {
        if (follow_move(next, found->second)) note(topic.name, "moved");
        resume_from_logs(next, found->second);
      }
      set_directories(next, topic.partitions[i]);
      if (next != topic.partitions[i] && has_room()) {
        add_change({topic.id, PartitionIndex{index}}, topic.partitions[i], next);
      }
    }
    const size_t added = add_partitions(topic.id, topic.partitions.size(), reported,
                                        metadata::topic_settings(image_, topic.name).durability);
    if (added > 0) note(topic.name, "grown", added);
  }

  void adopt_topic(const Uuid& id, const ReportedTopic& reported) {
    const metadata::TopicImage* replaced = image_.topic_by_name(reported.name);
    // The topic's configs are lost, and the default retention could delete its records.
    metadata::ConfigMap configs = {{"retention.bytes", "-1"}, {"retention.ms", "-1"}};
    configs["cleanup.policy"] = is_internal_topic(reported.name) ? "compact" : "delete";
    if (has_room()) {
      if (replaced != nullptr) {
        decision_.add_records()->mutable_remove_topic()->set_id(replaced->id.bytes());
      }
      proto::Topic& topic = *decision_.add_records()->mutable_topic();
      topic.set_name(reported.name);
      topic.set_id(id.bytes());
      for (const auto& [key, value] : configs) {
        proto::Config& config = *decision_.add_records()->mutable_config();
        config.set_type(proto::RESOURCE_TOPIC);
        config.set_name(reported.name);
        config.set_key(key);
        config.set_value(value);
      }
    }
    const auto settings =
        metadata::topic_settings(configs, metadata::cluster_defaults(image_.all_configs()));
    note(reported.name, replaced == nullptr ? "adopted" : "replaced",
         add_partitions(id, 0, reported, settings.durability));
  }

  // Creates the partitions from `first` to the highest reported one, and returns their number.
  // One without a log starts empty, on the brokers of the next one.
  size_t add_partitions(const Uuid& topic, size_t first, const ReportedTopic& reported,
                        metadata::Durability durability) {
    auto index = static_cast<int32_t>(first);
    for (auto at = reported.partitions.lower_bound(index); at != reported.partitions.end();
         ++index) {
      PartitionImage next;
      for (const auto& [broker, log] : at->second) next.replicas.push_back(broker);
      // Spreads the preferred leaders.
      std::rotate(next.replicas.begin(), next.replicas.begin() + index % std::ssize(next.replicas),
                  next.replicas.end());
      next.durability = next.durability_wanted = durability;
      if (at->first == index) {
        resume_from_logs(next, (at++)->second);
      } else {
        next.leader_epoch = LeaderEpoch{kRecoveryEpochGap};
        next.lineage = Lineage{1};
        resume_without_logs(next);
        note(reported.name, "empty");
      }
      set_directories(next, {});
      // Partition 0 is in the decision that creates the topic.
      if (index == 0 ? complete_ : has_room()) {
        *decision_.add_records()->mutable_partition() =
            metadata::partition_record({topic, PartitionIndex{index}}, next);
      }
    }
    return static_cast<size_t>(index) - first;
  }

  // If a broker outside the assignment has a log, the partition has moved since. The holders become
  // its replicas, and old replicas fill up to the old replication factor.
  bool follow_move(PartitionImage& partition, const Holders& holders) const {
    const auto assigned = [&](const auto& holder) { return partition.has_replica(holder.first); };
    if (std::all_of(holders.begin(), holders.end(), assigned)) return false;
    std::vector<BrokerId> replicas = partition.replicas;
    for (const auto& holder : holders) {
      if (!assigned(holder)) replicas.push_back(holder.first);
    }
    const auto rank = [&](BrokerId id) {
      return std::pair(holders.contains(id), has_reported(id));
    };
    std::stable_sort(replicas.begin(), replicas.end(),
                     [&](BrokerId a, BrokerId b) { return rank(a) > rank(b); });
    replicas.resize(std::max(holders.size(), partition.replication_factor()));
    partition.replicas = std::move(replicas);
    partition.adding.clear();
    partition.removing.clear();
    partition.target.clear();
    partition.move_throttle = 0;
    return true;
  }

  // The first eligible broker to be unfenced leads. The new lineage lets the others truncate to it.
  static void resume_from_logs(PartitionImage& partition, const Holders& holders) {
    partition.eligible = newest_replicas(partition.replicas, holders);
    partition.last_known_eligible.clear();
    for (const auto& [broker, log] : holders) {
      partition.leader_epoch =
          std::max(partition.leader_epoch, LeaderEpoch{log->last_epoch() + kRecoveryEpochGap});
      partition.lineage = std::max(partition.lineage, Lineage{log->lineage() + 1});
    }
  }

  // True: the partition starts empty. Otherwise it waits for a broker that has not reported.
  bool resume_without_logs(PartitionImage& partition) const {
    const auto reported = [this](BrokerId broker) { return has_reported(broker); };
    if (std::all_of(partition.replicas.begin(), partition.replicas.end(), reported)) {
      partition.eligible = partition.replicas;
      partition.last_known_eligible.clear();
      return true;
    }
    std::erase_if(partition.eligible, reported);
    std::erase_if(partition.last_known_eligible, reported);
    return false;
  }

  void set_directories(PartitionImage& next, const PartitionImage& before) const {
    next.directories.clear();
    for (const BrokerId broker : next.replicas) {
      const auto old = std::find(before.replicas.begin(), before.replicas.end(), broker);
      next.directories.push_back(
          has_reported(broker)
              ? metadata::uuid_of(inventories_.at(broker).directories(0))
              : before.directories.at(static_cast<size_t>(old - before.replicas.begin())));
    }
  }

  void add_change(const metadata::TopicPartition& id, const PartitionImage& now,
                  const PartitionImage& next) {
    proto::PartitionChange& change = *decision_.add_records()->mutable_partition_change();
    change.set_topic_id(id.topic.bytes());
    change.set_index(id.index.value());
    change.set_partition_epoch(now.partition_epoch.next().value());
    metadata::set_brokers(next.replicas, change.mutable_replicas());
    for (const Uuid& directory : next.directories) change.add_directories(directory.bytes());
    metadata::set_brokers(next.adding, change.mutable_adding());
    metadata::set_brokers(next.removing, change.mutable_removing());
    metadata::set_brokers(next.target, change.mutable_target());
    if (next.move_throttle != now.move_throttle) change.set_move_throttle(next.move_throttle);
    metadata::set_brokers(next.eligible, change.mutable_eligible());
    metadata::set_brokers(next.last_known_eligible, change.mutable_last_known_eligible());
    if (next.leader_epoch != now.leader_epoch) change.set_leader_epoch(next.leader_epoch.value());
    if (next.lineage != now.lineage) change.set_lineage(next.lineage.value());
  }

  const metadata::Image& image_;
  const Inventories& inventories_;
  const size_t max_records_;
  proto::Decision& decision_;
  bool complete_ = true;
  std::map<std::pair<std::string, std::string>, int32_t> outcomes_;  // (topic, outcome): partitions
};

}  // namespace

proto::Refused take_report(const metadata::Image& image, const std::string& cluster_id,
                           proto::Register command, Inventories& inventories) {
  const BrokerId id{command.broker()};
  Failure failure = check_registration(image, command, cluster_id);
  if (!failure.failed() && !inventories.contains(id) && inventories.size() >= kMaxReports) {
    failure = {ErrorCode::kPolicyViolation,
               absl::StrCat("A recovery takes the reports of at most ", kMaxReports, " brokers.")};
  }
  proto::Refused out;
  if (failure.failed()) {
    set_error(out.mutable_error(), failure);
    out.set_final(true);
    return out;
  }
  const auto known = inventories.find(id);
  if (command.has_inventory()) {
    inventories[id] = std::move(command);
  } else if (known == inventories.end() || known->second.incarnation() != command.incarnation()) {
    inventories.erase(id);
    out.set_wants_inventory(true);
  }
  set_error(out.mutable_error(), ErrorCode::kPolicyViolation,
            "A disaster recovery is pending. Brokers wait for barnabas quorum resume.");
  return out;
}

DecidedOrRefused<proto::ResumeClusterAnswer> decide_resume(
    const metadata::Image& image, const Inventories& inventories,
    const proto::ResumeClusterRequest& request, const Limits& limits) {
  DecidedOrRefused<proto::ResumeClusterAnswer> out;
  if (!metadata::is_recovery_pending(image)) {
    out.answer.set_done(true);
    return out;
  }
  std::vector<int32_t> awaited;
  for (const auto& [id, command] : inventories) out.answer.add_reported(id.value());
  for (const auto& [id, broker] : image.brokers()) {
    if (inventories.contains(id)) continue;
    out.answer.add_missing(id.value());
    if (std::count(request.without().begin(), request.without().end(), id.value()) == 0) {
      awaited.push_back(id.value());
    }
  }
  if (!awaited.empty() && !request.validate_only()) {
    out.failure = {ErrorCode::kPolicyViolation,
                   absl::StrCat("These brokers have not reported their logs: ",
                                absl::StrJoin(awaited, ", "), ".")};
    return out;
  }
  const bool complete =
      ResumePlanner(image, inventories, limits.max_changes, out.decision).plan(out.answer);
  if (request.validate_only()) {
    out.decision.Clear();
    return out;
  }
  out.answer.clear_topics();  // this response is committed with the records, so it must be small
  out.answer.set_done(complete);
  if (!complete) return out;
  proto::Config& state = *out.decision.add_records()->mutable_config();
  state.set_type(proto::RESOURCE_BROKER_FILE);
  state.set_name(metadata::kRecoveryResource);
  state.set_key(metadata::kRecoveryStateKey);
  state.set_value(metadata::kRecoveryDone);
  return out;
}

}  // namespace barnabas::controller
