#include "controller/decide/registration.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "common/probe.h"
#include "controller/decide/duplicate_logs.h"
#include "controller/decide/features.h"
#include "controller/decide/rules/partition_sweep.h"
#include "metadata/records.h"
#include "metadata/retired_brokers.h"
#include "metadata/rules/trash.h"

namespace barnabas::controller {

using metadata::BrokerImage;
using metadata::Durability;
using metadata::Image;
using metadata::PartitionImage;
using metadata::TopicPartition;

namespace {

Failure check_directories(const Image& image, const proto::Register& command) {
  if (command.directories().empty()) {
    return {ErrorCode::kInvalidRegistration, "A broker registers at least one directory."};
  }
  if (!command.last_stops().empty() && command.last_stops_size() != command.directories_size()) {
    return {ErrorCode::kInvalidRegistration, "Each directory needs a report of its last stop."};
  }
  std::set<std::string> seen;
  for (const std::string& bytes : command.directories()) {
    const absl::StatusOr<Uuid> id = Uuid::from_bytes(bytes);
    if (!id.ok() || id->is_none()) {
      return {ErrorCode::kInvalidRegistration, "A directory id must be 16 bytes, not all zero."};
    }
    if (metadata::is_retired_directory(image, BrokerId{command.broker()}, *id)) {
      return {ErrorCode::kInvalidRegistration,
              absl::StrCat("Broker ", command.broker(),
                           " was decommissioned. To add it to the cluster again, start it with an "
                           "empty data directory.")};
    }
    if (!seen.insert(bytes).second) {
      return {ErrorCode::kInvalidRegistration,
              absl::StrCat("Directory ", id->text(), " is named twice.")};
    }
    for (const auto& [other, broker] : image.brokers()) {
      if (other.value() == command.broker()) continue;
      if (absl::c_linear_search(broker.directories, *id)) {
        return {ErrorCode::kInvalidRegistration,
                absl::StrCat("Directory ", id->text(), " belongs to broker ", other.value(),
                             ". Has a data directory been copied?")};
      }
    }
  }
  return {};
}

bool compares_restarted_replicas() {
  INJECTED_BUG("controller: elects a restarted replica without a comparison", return false);
  return true;
}

// The copies in the trash are judged like the others, because they may lead after an undelete.
std::vector<TopicPartition> partitions_to_judge(const Image& image, BrokerId broker) {
  std::vector<TopicPartition> out = image.partitions_of(broker);
  INJECTED_BUG("controller: trusts a wiped copy in the trash", return out);
  std::ranges::copy(metadata::trashed_partitions_of(image, broker), std::back_inserter(out));
  return out;
}

// Decides whether the new incarnation still has the records that the previous one acknowledged.
class Trust {
 public:
  Trust(const BrokerImage* before, const proto::Register& command)
      : command_(command), before_(before) {
    for (const std::string& bytes : command.directories()) {
      directories_.push_back(*Uuid::from_bytes(bytes));
    }
  }

  PartitionIntent intent(const PartitionImage& partition, BrokerId broker) const {
    INJECTED_BUG("controller: trusts a wiped directory", return {});
    const Uuid entry = partition.directory_of(broker);
    const bool had_several = before_ != nullptr && before_->several_directories;
    const bool has_several = !command_.last_stops().empty();
    PartitionIntent intent;
    if (had_several && entry.is_none()) {  // the replica was never created
      if (!has_several) intent.placed = {broker, directories_.front()};
      return intent;
    }
    if (has_several) return intent_among_several(partition, broker);
    // An entry can be an outdated marker. The replica is then where the broker last registered.
    const bool there = is_registered(entry) ||
                       (before_ != nullptr && !had_several && before_->directories == directories_);
    if (there) return judge(partition, broker, directories_.front());
    intent = distrust(broker);
    if (before_ != nullptr && is_counted(partition, broker)) {
      const Uuid held = held_in(partition);
      intent.absent = AbsentReplica{held, before_->served_by(held)};
    } else if (before_ != nullptr && !had_several && may_be_marker(partition, broker)) {
      return intent;
    }
    intent.new_directory = directories_.front();
    return intent;
  }

  // S30. The only replica of a partition has no log to be compared with.
  std::optional<BrokerId> unconfirmed(const PartitionImage& partition, BrokerId broker) const {
    if (!compares_restarted_replicas() || partition.replicas.size() == 1) return std::nullopt;
    return broker;
  }

  // Set if the partition remembers one of this broker's directories.
  std::optional<PartitionIntent::Returned> returned(const PartitionImage& partition,
                                                    BrokerId broker) const {
    if (before_ == nullptr || partition.leader != kNoBroker) return std::nullopt;
    for (const Uuid& directory : directories_) {
      const std::optional<BrokerEpoch> served =
          read_absence_marker(partition.directory_of(broker), directory, partition.leader_epoch);
      if (served)
        return PartitionIntent::Returned{broker, directory,
                                         is_intact(partition, directory, *served)};
    }
    return std::nullopt;
  }

  // The directories whose replicas the next registration must judge by an older served epoch.
  void add_absent_directories(const Image& image, proto::RegisterBroker& record) const {
    if (before_ == nullptr || (!before_->several_directories && !record.several_directories() &&
                               before_->absent_directories.empty())) {
      return;
    }
    std::set<Uuid> used;
    for (const TopicPartition& id : partitions_to_judge(image, before_->id)) {
      used.insert(held_in(*metadata::live_or_trashed(image, id)));
    }
    for (const Uuid& directory : used) {
      const bool goes = before_->has_directory(directory) && !is_registered(directory);
      if (!goes && !before_->absent_directories.contains(directory)) continue;
      if (!record.several_directories() && !is_registered(directory)) continue;  // has markers
      proto::AbsentDirectory& absent = *record.add_absent_directories();
      absent.set_id(directory.bytes());
      absent.set_served_epoch(before_->served_by(directory).value());
    }
  }

 private:
  static bool is_counted(const PartitionImage& partition, BrokerId broker) {
    return partition.is_in_sync(broker) || absl::c_linear_search(partition.eligible, broker);
  }
  static PartitionIntent distrust(BrokerId broker) {
    reached("controller: what a broker came back with is not trusted");
    PartitionIntent intent;
    intent.distrusted = broker;
    return intent;
  }
  bool is_registered(const Uuid& directory) const {
    return absl::c_linear_search(directories_, directory);
  }
  // The directory in which the previous incarnation had the replica.
  Uuid held_in(const PartitionImage& partition) const {
    return before_->several_directories ? partition.directory_of(before_->id)
                                        : before_->directories.front();
  }
  // Whether the entry may stand for an earlier directory that the partition still waits for.
  bool may_be_marker(const PartitionImage& partition, BrokerId broker) const {
    return partition.leader == kNoBroker && !is_counted(partition, broker) &&
           !absl::c_linear_search(partition.last_known_eligible, broker) &&
           !before_->has_directory(partition.directory_of(broker));
  }

  // The replica of a missing directory stays assigned to it, and is judged when that returns.
  PartitionIntent intent_among_several(const PartitionImage& partition, BrokerId broker) const {
    if (before_ == nullptr) return distrust(broker);
    if (!before_->several_directories && may_be_marker(partition, broker)) return {};
    const Uuid held = held_in(partition);
    // The operator has replaced or removed the disk, so no other member may wait for its log (S30).
    const bool given_up = !is_registered(held) && command_.offline_directories() == 0 &&
                          partition.in_sync.size() + partition.eligible.size() > 1;
    PartitionIntent intent = given_up              ? distrust(broker)
                             : is_registered(held) ? judge(partition, broker, held)
                                                   : PartitionIntent();
    if (held != partition.directory_of(broker)) intent.placed = {broker, held};
    INJECTED_BUG("controller: takes a missing directory for empty", {
      if (!is_registered(held)) intent.placed = {broker, directories_.front()};
    });
    return intent;
  }

  PartitionIntent judge(const PartitionImage& partition, BrokerId broker,
                        const Uuid& directory) const {
    if (before_ == nullptr || !is_intact(partition, directory, before_->served_by(directory))) {
      return distrust(broker);
    }
    PartitionIntent intent;
    if (is_counted(partition, broker) && !last_stop(directory).clean) {
      intent.unconfirmed = unconfirmed(partition, broker);
    }
    return intent;
  }

  struct LastStop {
    int64_t epoch;
    bool clean;
  };
  LastStop last_stop(const Uuid& directory) const {
    if (command_.last_stops().empty()) return {command_.last_epoch(), command_.clean_stop()};
    const auto at = static_cast<int>(absl::c_find(directories_, directory) - directories_.begin());
    return {command_.last_stops(at).epoch(), command_.last_stops(at).clean()};
  }

  // A broker acknowledges nothing in an epoch in which it never served. So a start that was killed
  // before it persisted its epoch does no harm.
  bool is_intact(const PartitionImage& partition, const Uuid& directory, BrokerEpoch served) const {
    const LastStop stop = last_stop(directory);
    return stop.epoch >= served.value() && stop.epoch <= before_->epoch.value() &&
           (stop.clean || partition.durability == Durability::kDurable);
  }

  const proto::Register& command_;
  const BrokerImage* const before_;
  std::vector<Uuid> directories_;
};

// S47. If all of a broker's disks are unmounted, nothing on the broker shows that it had any. Its
// replicas would be rebuilt in the mount points.
Failure check_mounted(const Image& image, const proto::Register& command) {
  const BrokerImage* before = image.broker(BrokerId{command.broker()});
  if (before == nullptr || !before->several_directories || command.last_epoch() >= 0 ||
      command.new_disk() ||
      std::ranges::any_of(command.directories(), [&](const std::string& bytes) {
        return before->has_directory(*Uuid::from_bytes(bytes));
      })) {
    return {};
  }
  return {ErrorCode::kInvalidRegistration,
          absl::StrCat("Broker ", command.broker(),
                       " has served before, but all its log directories are empty. Mount its disks "
                       "or, if they were replaced, create the file new-disk in each directory.")};
}

// Runs after the registration: before it, the incarnation with the other directory could be
// elected.
proto::Decision take_back_replicas(const Image& image, const Trust& trust, BrokerId id,
                                   const Limits& limits) {
  proto::Decision decision;
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  for (const TopicPartition& partition : partitions_to_judge(image, id)) {
    PartitionIntent intent;
    const PartitionImage& state = *metadata::live_or_trashed(image, partition);
    intent.returned = trust.returned(state, id);
    if (!intent.returned) continue;
    // Also after a clean stop: the replica may have been unconfirmed when its directory vanished.
    intent.unconfirmed = trust.unconfirmed(state, id);
    if (!sweep.add(partition, intent)) break;
  }
  return decision;
}

}  // namespace

proto::RegisterBroker& add_registration_record(const proto::Register& command,
                                               proto::Decision& decision) {
  proto::RegisterBroker* record = decision.add_records()->mutable_register_broker();
  record->set_id(command.broker());
  record->set_incarnation(command.incarnation());
  *record->mutable_listeners() = command.listeners();
  record->set_rack(command.rack());
  record->set_peer_host(command.peer_host());
  record->set_host_name(command.host_name());
  *record->mutable_directories() = command.directories();
  record->set_several_directories(!command.last_stops().empty());
  record->set_software(command.software());
  *record->mutable_features() = command.features();
  record->set_fenced(true);
  record->set_returning(true);
  return *record;
}

Failure check_known_cluster(const Image& image, const proto::Register& command) {
  if (command.cluster_id().empty() || command.last_epoch() <= 0 ||
      image.broker(BrokerId{command.broker()}) != nullptr) {
    return {};
  }
  const bool unused = image.brokers().empty() && image.topics_by_name().empty();
  if (!unused && command.last_epoch() <= image.index().value()) return {};
  return {ErrorCode::kInconsistentClusterId,
          "The broker has served in a cluster with this id, but the controllers have no record of "
          "it. Restore the controllers' data, run barnabas quorum recover, or give the broker an "
          "empty data directory."};
}

Failure check_registration(const Image& image, const proto::Register& command,
                           const std::string& cluster_id) {
  if (!command.cluster_id().empty() && command.cluster_id() != cluster_id) {
    return {ErrorCode::kInconsistentClusterId,
            absl::StrCat("This is cluster ", cluster_id, "; the broker's data belongs to cluster ",
                         command.cluster_id(),
                         ". Point the broker to its own controllers, or give "
                         "it an empty data directory.")};
  }
  if (command.broker() < 0) {
    return {ErrorCode::kInvalidRegistration,
            absl::StrCat("A broker id must not be negative: ", command.broker())};
  }
  const absl::StatusOr<Uuid> incarnation = Uuid::from_bytes(command.incarnation());
  if (!incarnation.ok() || incarnation->is_none()) {
    return {ErrorCode::kInvalidRegistration, "An incarnation id must be 16 bytes, not all zero."};
  }
  for (const proto::Listener& listener : command.listeners()) {
    if (listener.port() == 0 || listener.port() > 65535) {
      return {ErrorCode::kInvalidRegistration,
              absl::StrCat("Listener ", listener.name(), " has no usable port: ", listener.port())};
    }
  }
  if (Failure failure = check_directories(image, command); failure.failed()) return failure;
  return check_features(image, command);
}

Registration decide_registration(const Image& image, const proto::Register& command,
                                 const std::string& cluster_id, const Limits& limits) {
  Registration out;
  out.failure = check_registration(image, command, cluster_id);
  if (!out.failure.failed()) out.failure = check_known_cluster(image, command);
  if (!out.failure.failed()) out.failure = check_mounted(image, command);
  if (out.failure.failed()) return out;
  const BrokerId id{command.broker()};
  const BrokerImage* before = image.broker(id);
  const Trust trust(before, command);
  if (before != nullptr && before->incarnation.view() == command.incarnation()) {
    reached("controller: a registration was asked for twice");
    out.decision = take_back_replicas(image, trust, id, limits);
    out.again = !out.decision.records().empty();
    if (!out.again) out.known = before->epoch;
    return out;
  }
  proto::Decision registration;
  proto::RegisterBroker& record = add_registration_record(command, registration);
  record.set_cordoned(before != nullptr && before->cordoned);
  trust.add_absent_directories(image, record);
  const auto newer_logs = directories_with_newer_logs(image, command);
  const BrokerImage after = metadata::broker_of(record, image.index());
  BrokerEligibility restarted{.may_lead = false, .may_be_in_sync = true, .broker = &after};
  INJECTED_BUG("controller: a new incarnation keeps its leaderships", restarted.may_lead = true);
  const auto eligibility = [&](BrokerId broker) {
    return broker == id ? restarted : eligibility_in(image)(broker);
  };
  PartitionSweep sweep(image, eligibility, limits.max_changes, out.decision);
  for (const TopicPartition& partition : partitions_to_judge(image, id)) {
    const PartitionImage& state = *metadata::live_or_trashed(image, partition);
    if (trust.returned(state, id)) out.again = true;
    PartitionIntent intent = trust.intent(state, id);
    if (const auto newer = newer_logs.find(partition); newer != newer_logs.end()) {
      intent.placed = {id, newer->second, /*reopened=*/true};
    }
    if (!sweep.add(partition, intent)) break;
  }
  if (!sweep.complete()) {
    // Too many changes for one decision. Commit those that fit: they are valid with or without the
    // registration, which comes last and fences. Fencing now would remove the broker from every
    // ISR, and if two brokers returned at once, partitions could lose their last possible leader.
    out.again = true;
    return out;
  }
  out.decision.MergeFrom(registration);
  out.registers = true;
  return out;
}

}  // namespace barnabas::controller
