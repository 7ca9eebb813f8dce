#include "controller/recovery/resume.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <cstring>
#include <limits>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "controller/decide/registration.h"
#include "controller/decide/topics/topic_name.h"
#include "controller/recovery/catalogs.h"
#include "controller/recovery/newer_settings.h"
#include "controller/recovery/newest_log.h"
#include "controller/recovery/restore.h"
#include "controller/recovery/tier_switch.h"
#include "metadata/default_layers.h"
#include "metadata/records.h"
#include "metadata/recovery.h"
#include "metadata/rules/internal_topics.h"
#include "metadata/settings/config_keys.h"
#include "metadata/tiered_store.h"

namespace barnabas::controller {
namespace {

using metadata::PartitionImage;
using Holders = ReportedLogs;

constexpr size_t kMaxReports = 10'000;
constexpr size_t kMaxListedSettings = 1'000;  // in the plan; all are applied
// Logs beyond these limits are not adopted; their brokers keep the directories.
constexpr int32_t kMaxAdoptedPartitions = 1'000'000;
constexpr int32_t kMaxAdoptedEpoch = std::numeric_limits<int32_t>::max() - 2 * kRecoveryEpochGap;
constexpr char kTieringKey[] = "remote.storage.enable";

// For a topic whose configs are lost or outdated: another retention could delete its records.
metadata::ConfigMap keep_all_configs() {
  return {{"cleanup.policy", "delete"}, {"retention.bytes", "-1"}, {"retention.ms", "-1"}};
}

struct ReportedTopic {
  std::string name;
  std::map<int32_t, Holders> partitions;
  size_t logs = 0;
  bool is_trashed = true;  // on every broker that has a log
};

std::map<Uuid, ReportedTopic> reported_topics(const Inventories& inventories,
                                              const Catalogs& catalogs) {
  std::map<Uuid, ReportedTopic> out;
  for (const auto& [broker, command] : inventories) {
    for (const proto::Inventory::Topic& topic : command.inventory().topics()) {
      const Uuid id = Uuid::from_bytes(topic.id()).value_or(Uuid());
      if (id.is_none() || check_topic_name(topic.name()).failed()) continue;
      for (const proto::Inventory::Log& log : topic.logs()) {
        if (log.partition() < 0 || log.partition() >= kMaxAdoptedPartitions) continue;
        // A broker's own checkpoint of the lineage may be some seconds behind its log.
        const int32_t lineage =
            std::max(log.lineage(), catalogs.lineage_at(id, log.partition(), log.last_epoch()));
        if (std::max(log.last_epoch(), lineage) > kMaxAdoptedEpoch) continue;
        if (log.directory() < 0 || log.directory() >= command.directories_size()) continue;
        ReportedTopic& reported = out[id];
        // A copy in the trash has missed an undelete under another name.
        if (reported.name.empty() || !topic.trashed()) reported.name = topic.name();
        reported.is_trashed = reported.is_trashed && topic.trashed();
        const ReportedLog copy{log.last_epoch(), log.start(), log.end(), lineage, log.directory()};
        const auto [known, is_new] = reported.partitions[log.partition()].try_emplace(broker, copy);
        // A directory that was offline holds older copies of the replicas that were rebuilt.
        if (!is_new)
          known->second = newest_log({{BrokerId{0}, known->second}, {BrokerId{1}, copy}});
        reported.logs += is_new ? 1 : 0;
      }
    }
  }
  return out;
}

// A partition that was added after the backup is imported from beside the topic's first one.
metadata::Tier tier_of_found_partition(const PartitionImage& first, int32_t index) {
  if (!first.tier) return {};
  metadata::TierState tier{.generation = first.tier->generation};
  if (const std::string& from = first.tier->import_from; !from.empty()) {
    tier.import_from = absl::StrCat(from.substr(0, from.size() - std::strlen("0/")), index, "/");
  }
  return metadata::Tier(std::move(tier));
}

metadata::Mirror mirror_of_found_partition(const metadata::MirrorState& first) {
  return metadata::Mirror({.name = first.name,
                           .id = first.id,
                           .source_topic = first.source_topic,
                           .origin = Offset{0},
                           .stop_cause = first.stop_cause,
                           .stop_detail = first.stop_detail});
}

// The brokers' epochs would go back, so the resumed quorum would refuse them (S63).
Failure check_above_brokers(const metadata::Image& image, const Inventories& inventories) {
  int64_t highest = 0;
  for (const auto& [id, command] : inventories) {
    highest = std::max({highest, command.last_epoch(), command.seen().last_decision()});
    for (const auto& stop : command.last_stops()) highest = std::max(highest, stop.epoch());
  }
  if (highest <= image.index().value()) return {};
  return {
      ErrorCode::kPolicyViolation,
      absl::StrCat("A broker has seen Raft index ", highest, ", and this quorum is at ",
                   image.index().value(),
                   ". A clock may have been wrong in this recovery or an earlier one. Stop this "
                   "controller, and run barnabas quorum recover again with --above ",
                   highest, ".")};
}

class ResumePlanner {
 public:
  ResumePlanner(const metadata::Image& image, const Inventories& inventories,
                const proto::ResumeClusterRequest& request, size_t max_records,
                proto::Decision& decision)
      : image_(image),
        inventories_(inventories),
        catalogs_(image, inventories),
        revive_(request.revive().begin(), request.revive().end()),
        max_records_(max_records),
        decision_(decision) {}

  // False: the decision is full and more remains.
  bool plan(proto::ResumeClusterAnswer& answer) {
    register_brokers();
    resume_defaults();
    std::map<Uuid, ReportedTopic> reported = reported_topics(inventories_, catalogs_);
    const std::set<Uuid> deleted = drop_deleted(reported);
    const std::map<std::string, Uuid> adopted = choose_adopted(reported);
    for (const auto& [name, id] : image_.topics_by_name()) {
      if (adopted.contains(name)) continue;
      if (deleted.contains(id)) {
        if (!outcomes_.contains({name, "deleted"})) note(name, "deleted", 0);
        if (has_room()) decision_.add_records()->mutable_remove_topic()->set_id(id.bytes());
        continue;
      }
      const auto found = reported.find(id);
      resume_topic(*image_.topic(id),
                   found == reported.end() ? ReportedTopic{name, {}} : found->second);
    }
    for (const auto& [name, id] : adopted) adopt_topic(id, reported.at(id));
    for (const auto& [key, count] : outcomes_) {
      proto::RecoveredTopic& topic = *answer.add_topics();
      topic.set_name(key.first);
      topic.set_outcome(key.second);
      topic.set_partitions(count);
    }
    for (size_t i = 0; i < std::min(settings_.size(), kMaxListedSettings); ++i) {
      answer.add_settings(settings_[i]);
    }
    if (settings_.size() > kMaxListedSettings) {
      answer.add_settings(absl::StrCat("and ", settings_.size() - kMaxListedSettings, " more"));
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

  void resume_settings(proto::ResourceType type, const std::string& name,
                       const std::optional<metadata::ConfigMap>& newest) {
    if (!newest.has_value()) return;
    for (const proto::Config& config : newer_settings(image_, type, name, *newest)) {
      settings_.push_back(setting_text(config));
      if (has_room()) *decision_.add_records()->mutable_config() = config;
    }
  }

  void resume_defaults() {
    std::set<std::string> names = {""};
    for (const auto& [id, broker] : image_.brokers()) names.insert(absl::StrCat(id.value()));
    for (const auto& [id, command] : inventories_) names.insert(absl::StrCat(id.value()));
    for (const std::string& name : names) {
      resume_settings(proto::RESOURCE_BROKER, name, catalogs_.deletion_defaults(name));
    }
  }

  // Returns the topics that stay deleted, and forgets their logs. Brokers keep the directories.
  std::set<Uuid> drop_deleted(std::map<Uuid, ReportedTopic>& reported) {
    std::map<Uuid, std::string> names;
    for (const auto& [name, id] : image_.topics_by_name()) names[id] = name;
    for (const auto& [id, topic] : reported) names.try_emplace(id, topic.name);
    std::set<Uuid> deleted;
    for (const auto& [id, name] : names) {
      // A crash may have kept the deletion out of the catalogs.
      const bool is_trashed = image_.topic(id) == nullptr && reported.at(id).is_trashed;
      if (!is_trashed && !catalogs_.was_deleted(id)) continue;
      const size_t found = reported.contains(id) ? reported.at(id).partitions.size() : 0;
      if (revive_.contains(name)) {
        note(name, "revived", found);
        continue;
      }
      deleted.insert(id);
      if (reported.erase(id) > 0) note(name, "deleted", found);
    }
    return deleted;
  }

  // Without a catalog, a topic that was deleted while one broker was down looks like one whose
  // other brokers have lost it. And its last partitions may be on a missing broker.
  bool is_uncertain(const Uuid& id, const ReportedTopic& reported) const {
    // The broker that knew of a deletion may be the one that has lost its catalog.
    const auto has_catalog = [](const auto& broker) {
      return broker.second.inventory().catalog().index() > 0;
    };
    const bool all_have_catalogs = std::ranges::all_of(inventories_, has_catalog);
    if (reported.logs == 0 || (all_have_catalogs && catalogs_.partitions(id) > 0)) return false;
    std::set<BrokerId> holders;
    for (const auto& [index, logs] : reported.partitions) {
      for (const auto& [broker, log] : logs) holders.insert(broker);
    }
    const auto lacks = [&](const auto& broker) { return !holders.contains(broker.first); };
    const metadata::TopicImage* known = image_.topic(id);
    if (known == nullptr) {
      return std::ranges::any_of(image_.brokers(), lacks) ||
             std::ranges::any_of(inventories_, lacks);
    }
    // A broker without a replica may also have been the only one to see the deletion.
    bool absent =
        catalogs_.partitions(id) > 0 && std::ranges::any_of(inventories_, [&](const auto& broker) {
          return lacks(broker) && !has_catalog(broker);
        });
    for (const PartitionImage& partition : known->partitions) {
      for (const BrokerId broker : partition.eligible) {
        absent = absent || (has_reported(broker) && !holders.contains(broker));
      }
    }
    return absent;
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
    const TierSwitch tiering = find_tier_switch(image_, catalogs_, topic.id);
    // Between two steps, no topic may be configured as tiered while a partition has no tier.
    const bool is_tiered = metadata::topic_settings(image_, topic.name).tiered;
    if (tiering.kind == TierSwitch::Kind::kDisabled && is_tiered && has_room()) {
      set_configs(topic.name, {{kTieringKey, "false"}});
    }
    const std::optional<metadata::ConfigMap> newest = catalogs_.deletion_settings(topic.id);
    resume_settings(proto::RESOURCE_TOPIC, topic.name, newest);
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const auto index = static_cast<int32_t>(i);
      const auto found = reported.partitions.find(index);
      PartitionImage next = topic.partitions[i];
      if (found == reported.partitions.end()) {
        note(topic.name, resume_without_logs(next) ? "empty" : "offline");
      } else {
        if (follow_move(next, found->second)) note(topic.name, "moved");
        resume_from_logs(topic.name, next, found->second);
      }
      raise_above_catalogs(topic.id, index, next);
      set_directories(next, topic.partitions[i], reported, index);
      next.tier = tiering.applied_to(next.tier, {topic.id, PartitionIndex{index}});
      if (next != topic.partitions[i] && has_room()) {
        add_change({topic.id, PartitionIndex{index}}, topic.partitions[i], next);
      }
    }
    // These go into the decision that changes the last partition.
    if (tiering.kind == TierSwitch::Kind::kEnabled && complete_) {
      if (!newest.has_value()) set_configs(topic.name, keep_all_configs());
      set_configs(topic.name, {{kTieringKey, "true"}});
    }
    note_tiering(reported, tiering, topic.partitions.size());
    const size_t added = add_partitions(topic.id, topic.partitions.size(), reported, tiering,
                                        metadata::topic_settings(image_, topic.name).durability);
    if (added > 0) note(topic.name, "grown", added);
    if (is_uncertain(topic.id, reported)) note(topic.name, "uncertain", reported.partitions.size());
  }

  void set_configs(const std::string& topic, const metadata::ConfigMap& configs) {
    for (const auto& [key, value] : configs) {
      add_config(decision_, proto::RESOURCE_TOPIC, topic, key).set_value(value);
    }
  }

  void note_tiering(const ReportedTopic& reported, const TierSwitch& tiering, size_t partitions) {
    if (tiering.kind == TierSwitch::Kind::kEnabled) note(reported.name, "tiered", partitions);
    if (tiering.kind == TierSwitch::Kind::kDisabled) note(reported.name, "untiered", partitions);
    if (tiering.kind != TierSwitch::Kind::kUnknown || is_internal_topic(reported.name)) return;
    const auto may_have_offloaded = [&](const auto& holder) {
      return holder.second.start > 0 &&
             inventories_.at(holder.first).features().contains(metadata::kTieredStorageFeature);
    };
    for (const auto& [index, holders] : reported.partitions) {
      if (std::ranges::any_of(holders, may_have_offloaded)) note(reported.name, "unchecked");
    }
  }

  metadata::ConfigMap adopted_configs(const Uuid& id, const std::string& name) const {
    metadata::ConfigMap keep_all = keep_all_configs();
    if (!is_internal_topic(name)) return catalogs_.deletion_settings(id).value_or(keep_all);
    INJECTED_BUG("recovery: internal topics get the defaults", return keep_all);
    return catalogs_.configs(id).value_or(metadata::internal_topic_configs(name));
  }

  void adopt_topic(const Uuid& id, const ReportedTopic& reported) {
    const metadata::TopicImage* replaced = image_.topic_by_name(reported.name);
    const TierSwitch tiering = find_tier_switch(image_, catalogs_, id);
    metadata::ConfigMap configs = adopted_configs(id, reported.name);
    if (tiering.kind == TierSwitch::Kind::kEnabled) configs[kTieringKey] = "true";
    if (has_room()) {
      if (replaced != nullptr) {
        decision_.add_records()->mutable_remove_topic()->set_id(replaced->id.bytes());
      }
      proto::Topic& topic = *decision_.add_records()->mutable_topic();
      topic.set_name(reported.name);
      topic.set_id(id.bytes());
      set_configs(reported.name, configs);
    }
    const auto settings =
        metadata::topic_settings(configs, metadata::cluster_defaults(image_.all_configs()));
    const size_t added = add_partitions(id, 0, reported, tiering, settings.durability);
    note(reported.name, replaced == nullptr ? "adopted" : "replaced", added);
    note_tiering(reported, tiering, added);
    if (is_uncertain(id, reported)) note(reported.name, "uncertain", reported.partitions.size());
  }

  // Returns the brokers with this partition's logs, else those of the next or last one with logs.
  std::vector<BrokerId> place_partition(const Uuid& topic, const ReportedTopic& reported,
                                        int32_t index) const {
    std::vector<BrokerId> out;
    if (reported.partitions.empty()) {
      for (const auto& [broker, command] : inventories_) out.push_back(broker);
      std::rotate(out.begin(), out.begin() + index % std::ssize(out), out.end());
      out.resize(std::min(out.size(), image_.topic(topic)->partitions[0].replication_factor()));
      return out;
    }
    const auto at =
        reported.partitions.lower_bound(std::min(index, reported.partitions.rbegin()->first));
    for (const auto& [broker, log] : at->second) out.push_back(broker);
    return out;
  }

  // Creates the partitions from `first` to the highest one that a log or a catalog shows, and
  // returns their number. One without a log starts empty.
  size_t add_partitions(const Uuid& topic, size_t first, const ReportedTopic& reported,
                        const TierSwitch& tiering, metadata::Durability durability) {
    const int32_t with_logs =
        reported.partitions.empty() ? 0 : reported.partitions.rbegin()->first + 1;
    int32_t count =
        std::max(with_logs, std::min(catalogs_.partitions(topic), kMaxAdoptedPartitions));
    INJECTED_BUG("recovery: counts only the partitions that have logs", count = with_logs);
    auto index = static_cast<int32_t>(first);
    for (; index < count; ++index) {
      PartitionImage next;
      next.replicas = place_partition(topic, reported, index);
      // Spreads the preferred leaders.
      std::rotate(next.replicas.begin(), next.replicas.begin() + index % std::ssize(next.replicas),
                  next.replicas.end());
      next.durability = next.durability_wanted = durability;
      if (first > 0) {
        const PartitionImage& known = image_.topic(topic)->partitions[0];
        next.tier = tier_of_found_partition(known, index);
        if (known.is_mirrored()) next.mirror = mirror_of_found_partition(*known.mirror);
      }
      next.tier = tiering.applied_to(next.tier, {topic, PartitionIndex{index}});
      if (const auto at = reported.partitions.find(index); at != reported.partitions.end()) {
        resume_from_logs(reported.name, next, at->second);
      } else {
        next.leader_epoch = LeaderEpoch{kRecoveryEpochGap};
        next.lineage = Lineage{1};
        resume_without_logs(next);
        note(reported.name, "empty");
      }
      raise_above_catalogs(topic, index, next);
      set_directories(next, {}, reported, index);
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
  void resume_from_logs(const std::string& topic, PartitionImage& partition,
                        const Holders& holders) {
    const ReportedLog& newest = newest_log(holders);
    partition.eligible.clear();
    partition.last_known_eligible.clear();
    for (const BrokerId broker : partition.replicas) {
      if (holders.contains(broker) && holders.at(broker).matches(newest))
        partition.eligible.push_back(broker);
    }
    bool untrimmed = false;
    for (const auto& [broker, log] : holders) {
      partition.leader_epoch =
          std::max(partition.leader_epoch, LeaderEpoch{log.last_epoch + kRecoveryEpochGap});
      partition.lineage = std::max(partition.lineage, Lineage{log.lineage + 1});
      untrimmed = untrimmed || (log.lineage >= newest.lineage && log.start > newest.start);
    }
    if (untrimmed) note(topic, "untrimmed");
  }

  // A report has only the epoch of a log's last record. After an earlier recovery, the log may have
  // begun a much higher epoch without records, and its broker does not lead in that one again (S9).
  void raise_above_catalogs(const Uuid& topic, int32_t index, PartitionImage& partition) const {
    for (const proto::TopicCatalog::Lineage* known : catalogs_.lineages(topic, index)) {
      if (std::max(known->leader_epoch(), known->lineage()) > kMaxAdoptedEpoch) continue;
      partition.leader_epoch =
          std::max(partition.leader_epoch, LeaderEpoch{known->leader_epoch() + kRecoveryEpochGap});
      partition.lineage = std::max(partition.lineage, Lineage{known->lineage() + 1});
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

  void set_directories(PartitionImage& next, const PartitionImage& before,
                       const ReportedTopic& reported, int32_t index) const {
    const auto logs = reported.partitions.find(index);
    const auto directory_of = [&](BrokerId broker) {
      const Uuid old = before.directory_of(broker);
      if (!has_reported(broker)) return old;
      const proto::Register& command = inventories_.at(broker);
      if (logs != reported.partitions.end() && logs->second.contains(broker)) {
        return metadata::uuid_of(command.directories(logs->second.at(broker).directory));
      }
      if (command.last_stops().empty()) return metadata::uuid_of(command.directories(0));
      // A log that is too damaged to be reported may be in its old directory.
      return absl::c_linear_search(command.directories(), old.bytes()) ? old : Uuid();
    };
    next.directories.clear();
    for (const BrokerId broker : next.replicas) next.directories.push_back(directory_of(broker));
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
    if (now.tier && !next.tier) change.set_remove_tier(true);
    if (next.tier && next.tier != now.tier)
      *change.mutable_tier() = metadata::tier_record(*next.tier);
  }

  const metadata::Image& image_;
  const Inventories& inventories_;
  const Catalogs catalogs_;
  const std::set<std::string> revive_;
  const size_t max_records_;
  proto::Decision& decision_;
  bool complete_ = true;
  std::map<std::pair<std::string, std::string>, int32_t> outcomes_;  // (topic, outcome): partitions
  std::vector<std::string> settings_;                                // lines of the plan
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
  if (!failure.failed() && command.offline_directories() > 0) {
    failure = {ErrorCode::kPolicyViolation,
               "A disaster recovery needs all of this broker's logs, and a log directory is "
               "offline. Bring it back, or remove it from log.dirs to give up its records."};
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
  out.failure = check_above_brokers(image, inventories);
  if (out.failure.failed()) return out;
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
      ResumePlanner(image, inventories, request, limits.max_changes, out.decision).plan(out.answer);
  if (request.validate_only()) {
    out.decision.Clear();
    for (const std::string& name : request.revive()) {
      const bool revived = std::ranges::any_of(out.answer.topics(), [&](const auto& topic) {
        return topic.name() == name && topic.outcome() == "revived";
      });
      if (revived || !awaited.empty()) continue;
      out.failure = {ErrorCode::kUnknownTopicOrPartition,
                     absl::StrCat("The plan has no deleted topic '", name, "' to revive.")};
    }
    return out;
  }
  out.answer.clear_topics();  // this response is committed with the records, so it must be small
  out.answer.clear_settings();
  out.answer.set_done(complete);
  if (!complete) return out;
  add_config(out.decision, proto::RESOURCE_BROKER_FILE, metadata::kRecoveryResource,
             metadata::kRecoveryStateKey)
      .set_value(metadata::kRecoveryDone);
  return out;
}

}  // namespace barnabas::controller
