#include "controller/decide/registration.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>

#include "common/probe.h"
#include "controller/decide/features.h"
#include "controller/decide/rules/partition_sweep.h"
#include "metadata/feature_levels.h"
#include "metadata/records.h"
#include "metadata/retired_brokers.h"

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

const Uuid& directory_entry(const PartitionImage& partition, BrokerId broker) {
  const auto at = std::find(partition.replicas.begin(), partition.replicas.end(), broker);
  return partition.directories[static_cast<size_t>(at - partition.replicas.begin())];
}

// Decides whether the new incarnation still has the records that the previous one acknowledged.
class Trust {
 public:
  Trust(const Image& image, const BrokerImage* before, const proto::Register& command)
      : command_(command),
        before_(before),
        remembers_(before != nullptr &&
                   metadata::is_finalized(image, metadata::Level::kBrokerReports)),
        compares_(metadata::is_finalized(image, metadata::Level::kVerifiedData) &&
                  !planted("controller: elects a restarted replica without a comparison")) {
    for (const std::string& bytes : command.directories()) {
      directories_.push_back(*Uuid::from_bytes(bytes));
    }
  }

  PartitionIntent intent(const PartitionImage& partition, BrokerId broker) const {
    PartitionIntent intent;
    const Uuid& entry = directory_entry(partition, broker);
    // An entry can be an outdated marker. The replica is then where the broker last registered.
    const bool there = absl::c_linear_search(directories_, entry) ||
                       (remembers_ && before_->directories == directories_);
    if (planted("controller: trusts a wiped directory")) return intent;
    if (!there || before_ == nullptr || !is_intact(partition, before_->served)) {
      reached("controller: what a broker came back with is not trusted");
      intent.distrusted = broker;
    }
    const bool counted =
        partition.is_in_sync(broker) || absl::c_linear_search(partition.eligible, broker);
    if (counted && !intent.distrusted && !command_.clean_stop()) {
      intent.unconfirmed = unconfirmed(partition, broker);
    }
    if (there) return intent;
    if (remembers_ && counted) {
      const Uuid& held =
          absl::c_linear_search(before_->directories, entry) ? entry : before_->directories.front();
      intent.absent = AbsentReplica{held, before_->served};
    } else if (remembers_ && partition.leader == kNoBroker &&
               !absl::c_linear_search(partition.last_known_eligible, broker) &&
               !absl::c_linear_search(before_->directories, entry)) {
      return intent;  // keeps the marker of an earlier directory
    }
    intent.new_directory = directories_.front();
    return intent;
  }

  // S30. The only replica of a partition has no log to be compared with.
  std::optional<BrokerId> unconfirmed(const PartitionImage& partition, BrokerId broker) const {
    if (!compares_ || partition.replicas.size() == 1) return std::nullopt;
    return broker;
  }

  // Set if the partition remembers one of this broker's directories.
  std::optional<PartitionIntent::Returned> returned(const PartitionImage& partition,
                                                    BrokerId broker) const {
    if (!remembers_ || partition.leader != kNoBroker) return std::nullopt;
    for (const Uuid& directory : directories_) {
      const std::optional<BrokerEpoch> served = read_absence_marker(
          directory_entry(partition, broker), directory, partition.leader_epoch);
      if (served)
        return PartitionIntent::Returned{broker, directory, is_intact(partition, *served)};
    }
    return std::nullopt;
  }

 private:
  // A broker acknowledges nothing in an epoch in which it never served. So a start that was killed
  // before it persisted its epoch does no harm.
  bool is_intact(const PartitionImage& partition, BrokerEpoch served) const {
    return command_.last_epoch() >= served.value() &&
           command_.last_epoch() <= before_->epoch.value() &&
           (command_.clean_stop() || partition.durability == Durability::kDurable);
  }

  const proto::Register& command_;
  const BrokerImage* const before_;
  const bool remembers_;
  const bool compares_;
  std::vector<Uuid> directories_;
};

// Controllers that lost their data bootstrap a new cluster, which has the old id if the cluster id
// is configured. A broker of the old cluster would treat all its replicas as strays.
Failure check_history(const Image& image, const proto::Register& command) {
  if (command.cluster_id().empty() || command.last_epoch() <= 0 ||
      image.broker(BrokerId{command.broker()}) != nullptr) {
    return {};
  }
  const bool unused = image.brokers().empty() && image.topics_by_name().empty();
  if (!unused && command.last_epoch() <= image.index().value()) return {};
  return {ErrorCode::kInconsistentClusterId,
          "The broker has served in a cluster with this id, but the controllers have no record of "
          "it. Restore the controllers' data, or give the broker an empty data directory."};
}

// Runs after the registration: before it, the incarnation with the other directory could be
// elected.
proto::Decision take_back_replicas(const Image& image, const Trust& trust, BrokerId id,
                                   const Limits& limits) {
  proto::Decision decision;
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  for (const TopicPartition& partition : image.partitions_of(id)) {
    PartitionIntent intent;
    const PartitionImage& state = *image.partition(partition);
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
  record->set_software(command.software());
  *record->mutable_features() = command.features();
  record->set_fenced(true);
  record->set_returning(true);
  return *record;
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
  if (!out.failure.failed()) out.failure = check_history(image, command);
  if (out.failure.failed()) return out;
  const BrokerId id{command.broker()};
  const BrokerImage* before = image.broker(id);
  const Trust trust(image, before, command);
  if (before != nullptr && before->incarnation.view() == command.incarnation()) {
    reached("controller: a registration was asked for twice");
    out.decision = take_back_replicas(image, trust, id, limits);
    out.again = !out.decision.records().empty();
    if (!out.again) out.known = before->epoch;
    return out;
  }
  const auto eligibility = [&](BrokerId broker) {
    const bool keeps = planted("controller: a new incarnation keeps its leaderships");
    return broker == id ? BrokerEligibility{.may_lead = keeps, .may_be_in_sync = true}
                        : eligibility_in(image)(broker);
  };
  PartitionSweep sweep(image, eligibility, limits.max_changes, out.decision);
  for (const TopicPartition& partition : image.partitions_of(id)) {
    const PartitionImage& state = *image.partition(partition);
    if (trust.returned(state, id)) out.again = true;
    if (!sweep.add(partition, trust.intent(state, id))) break;
  }
  if (!sweep.complete()) {
    // Too many changes for one decision. Commit those that fit: they are valid with or without the
    // registration, which comes last and fences. Fencing now would remove the broker from every
    // ISR, and if two brokers returned at once, partitions could lose their last possible leader.
    out.again = true;
    return out;
  }
  add_registration_record(command, out.decision);
  out.registers = true;
  return out;
}

}  // namespace barnabas::controller
