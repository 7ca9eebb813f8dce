#include "tests/simulation/tier/tier_ledger.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/tier/objects/names.h"
#include "common/status.h"
#include "kafka/records/batch.h"
#include "metadata/tiered_store.h"
#include "tests/simulation/checks/log/replica_contents.h"
#include "tests/simulation/checks/log/tiered_batches.h"

namespace barnabas::simulation {
namespace {

constexpr char kTierWins[] = "S44 a leader's log continues the tier";

std::string name_of(const TierLedger::Partition& known) {
  return absl::StrCat(known.topic, "-", known.id.index.value());
}

}  // namespace

TierLedger::TierLedger(Cluster& cluster, Findings& findings,
                       std::function<bool()> files_are_damaged)
    : cluster_(cluster), findings_(findings), files_are_damaged_(std::move(files_are_damaged)) {
  cluster_.objects().on_put = std::bind_front(&TierLedger::uploading, this);
  cluster_.objects().on_remove = std::bind_front(&TierLedger::removed, this);
}

TierLedger::~TierLedger() {
  cluster_.objects().on_put = nullptr;
  cluster_.objects().on_remove = nullptr;
}

void TierLedger::committed(const metadata::Image& image) {
  if (image.index() <= index_) return;
  index_ = image.index();
  owner_ = metadata::tier_owner(image);
  std::map<std::string, Partition> before = std::exchange(partitions_, {});
  before.merge(trashed_);
  for (const auto& [name, topic] : image.topics_by_name()) {
    const auto& states = image.topic(topic)->partitions;
    for (size_t i = 0; i < states.size() && states[i].tier; ++i) {
      const metadata::TopicPartition id{topic, PartitionIndex{static_cast<int32_t>(i)}};
      const std::string folder = metadata::tier_folder(owner_, id, states[i].tier->generation);
      if (retired_.contains(folder)) {
        findings_.report("S43 each enabling has its own folder", name + " uses " + folder);
      }
      partitions_.insert(before.extract(folder));
      Partition& known = partitions_.try_emplace(folder, Partition{name, id}).first->second;
      known.topic = name;  // an undelete may change it
      follow(known, states[i]);
    }
  }
  for (auto& [folder, known] : before) {
    const metadata::PartitionImage* const state = image.trashed_partition(known.id);
    if (state != nullptr && state->tier && state->tier->generation == known.state.generation) {
      trashed_.emplace(folder, std::move(known));
    } else {
      retired_[folder] = cluster_.simulation().now();
    }
  }
}

void TierLedger::follow(Partition& known, const metadata::PartitionImage& state) {
  const metadata::TierState& now = *state.tier;
  const metadata::TierState before = std::exchange(known.state, now);
  known.epoch = state.leader_epoch;
  Offset& highest = highest_ends_.try_emplace(known.id, now.end).first->second;
  highest = std::max(highest, now.end);
  if (now.start < before.start || now.end < before.end || now.version < before.version) {
    findings_.report("S40 a tier never goes back",
                     absl::StrCat(name_of(known), ": ", now.manifest, " after ", before.manifest));
  }
  if (known.loss.has_value() && known.loss->end <= now.start) known.loss.reset();
  if (now.manifest == before.manifest) return;
  ++commits_;
  if (const absl::Status status = read_manifest(known); !status.ok()) {
    findings_.report("S40 the objects of a committed manifest exist and hold its records",
                     absl::StrCat(name_of(known), ": ", status.message()));
  }
  if (state.leader != kNoBroker) compare(Cluster::broker_name(state.leader.value()), known);
  if (known.loss.has_value()) {
    const auto listed = known.keys.find(known.loss->key);
    if (listed == known.keys.end() || listed->second <= known.loss->first) known.loss.reset();
  }
  offer_upload(known, before);
}

void TierLedger::offer_upload(Partition& known, const metadata::TierState& before) {
  if (on_upload == nullptr || known.loss.has_value() || known.state.version != before.version + 1) {
    return;
  }
  for (const std::string& broker : cluster_.broker_names()) {
    const auto held = replica(broker, known);
    const metadata::Tier seen = held == nullptr ? metadata::Tier() : held->view().tier;
    if (seen && seen->version > before.version) return;
  }
  const absl::StatusOr<tier::Manifest> manifest =
      stored_manifest(cluster_.objects().objects(), known.state);
  if (!manifest.ok()) return;
  const Offset from = std::max(before.end, known.state.start);
  int first_new = tier::object_at(*manifest, from);
  if (first_new < manifest->objects_size() && manifest->objects(first_new).first() < from.value()) {
    ++first_new;
  }
  if (first_new < manifest->objects_size()) known.loss = on_upload(known, *manifest, first_new);
}

void TierLedger::forget_damage() {
  for (auto& [folder, known] : partitions_) {
    if (known.loss.has_value() && cluster_.objects().objects().contains(known.loss->key)) {
      known.loss.reset();
    }
  }
}

absl::Status TierLedger::read_manifest(Partition& known) {
  const StoredObjects& objects = cluster_.objects().objects();
  const metadata::TierState& state = known.state;
  ASSIGN_OR_RETURN(const tier::Manifest manifest, stored_manifest(objects, state));
  if (!state.is_empty() &&
      (Offset{manifest.start()} > state.start || tier::end_of(manifest) != state.end)) {
    return absl::DataLossError(absl::StrCat(state.manifest, " does not cover ", state.start.value(),
                                            " to ", state.end.value()));
  }
  const std::map<std::string, Offset> before = std::exchange(known.keys, {});
  known.keys[state.manifest] = Offset{INT64_MAX};
  for (const proto::TierObject& object : manifest.objects()) {
    const std::string key = tier::key_of(manifest, object);
    known.keys[key] = Offset{object.end()};
    if (before.contains(key) || (expects_absent_ && !objects.contains(key))) continue;
    ASSIGN_OR_RETURN(const std::string_view bytes, stored_batches(objects, manifest, object));
    for (kafka::BatchStream batches(bytes); const auto batch = batches.next();) {
      std::string& stored = known.batches[batch->last_offset()];
      if (!stored.empty() && stored != batch->bytes() && batch->base_offset() >= state.start) {
        return absl::DataLossError(
            absl::StrCat(key, " replaces the batch at offset ", batch->base_offset().value()));
      }
      stored = batch->bytes();
    }
  }
  return absl::OkStatus();
}

std::shared_ptr<partition::Partition> TierLedger::replica(const std::string& broker,
                                                          const Partition& known) {
  broker::Broker* const process = cluster_.broker(broker);
  return process == nullptr ? nullptr : process->partitions().find(known.id);
}

// A job reads its records and uploads them in one event, so the replica still shows their state.
void TierLedger::uploading(const std::string& broker, const std::string& key,
                           std::string_view bytes) {
  const auto known = partitions_.find(tier::folder_of(key));
  if (known == partitions_.end() || !key.ends_with(tier::kRecordsSuffix)) return;
  const auto source = replica(broker, known->second);
  if (source == nullptr) return;
  Offset end{0};
  for (kafka::BatchStream batches(bytes); const auto batch = batches.next();) {
    if (batch->crc_matches()) end = batch->next_offset();
  }
  const partition::PartitionView view = source->view();
  // A follower (S87), or a leader after a crash, can replace a lost object before it knows the high
  // watermark. The commit compares its batches with the tier.
  if (end <= known->second.state.end) return;
  if (end <= std::min({view.high_watermark, view.last_stable_offset, view.durable_end})) return;
  findings_.report(
      "S39 only committed, stable and durable batches are uploaded",
      absl::StrCat(broker, " uploads ", name_of(known->second), " up to ", end.value(),
                   "; high watermark ", view.high_watermark.value(), ", last stable offset ",
                   view.last_stable_offset.value(), ", on disk to ", view.durable_end.value()));
}

void TierLedger::removed(const std::string& key) {
  if (key.starts_with("owners/")) return;
  if (!key.starts_with(owner_ + "/")) {
    return findings_.report("S46 a cluster deletes only in its own folder", key + " was deleted");
  }
  for (const auto* tiers : {&partitions_, &trashed_}) {
    const auto known = tiers->find(tier::folder_of(key));
    if (known == tiers->end() || !known->second.keys.contains(key)) continue;
    if (known->second.keys.at(key) <= known->second.state.start) continue;
    findings_.report("S43 an object that the tier refers to is not deleted",
                     absl::StrCat(name_of(known->second), ": ", key));
  }
}

// No simulated client trims a topic while its tiering is disabled, so the bound always holds.
void TierLedger::shows(const std::string& broker, const metadata::TopicPartition& id,
                       const partition::PartitionView& view, bool elected) {
  const auto highest = highest_ends_.find(id);
  if (highest == highest_ends_.end()) return;
  // A controller may apply a commit and the disabling in one event, which hides the commit.
  if (view.tier) highest->second = std::max(highest->second, view.tier->end);
  const auto describe = [&](Offset end) {
    return absl::StrCat(id.topic.text(), "-", id.index.value(), " at ", broker, " holds ",
                        view.local_start.value(), " to ", view.log_end.value(),
                        ", and the tier ends at ", end.value());
  };
  if (view.local_start > highest->second) {
    findings_.report("S41 a replica deletes only below the committed tiered end",
                     describe(highest->second));
  }
  if (!view.tier) return;
  for (const auto& [folder, known] : partitions_) {
    if (!known.loss.has_value() || known.id != id) continue;
    if (view.local_start <= std::max(known.loss->first, known.state.start)) continue;
    findings_.report("S75 no record within its retention leaves its last copy",
                     absl::StrCat(describe(known.state.end), ", but ", known.loss->key,
                                  " is lost from offset ", known.loss->first.value()));
  }
  if (!elected) return;
  if (view.log_end < view.tier->end) findings_.report(kTierWins, describe(view.tier->end));
  const auto known = partitions_.find(metadata::tier_folder(owner_, id, view.tier->generation));
  if (known != partitions_.end()) compare(broker, known->second);
}

void TierLedger::compare(const std::string& broker, const Partition& known) {
  const auto held = replica(broker, known);
  if (held == nullptr || files_are_damaged_()) return;
  const partition::PartitionView view = held->view();
  if (view.leader_epoch != known.epoch || !view.trouble.empty()) return;
  const absl::StatusOr<std::string> bytes =
      cluster_.read_log(broker, *held, std::min(known.state.end, view.log_end),
                        std::max(known.state.start, view.local_start));
  if (!bytes.ok()) return;  // the disk has lost its power
  for (kafka::BatchStream batches(*bytes); const auto batch = batches.next();) {
    const auto stored = known.batches.find(batch->last_offset());
    if (stored != known.batches.end() && stored->second == batch->bytes()) continue;
    return findings_.report(
        kTierWins, absl::StrCat(name_of(known), " at ", broker, " differs from the tier at offset ",
                                batch->base_offset().value()));
  }
}

void TierLedger::judge() {
  for (const auto& [folder, known] : partitions_) {
    for (const std::string& broker : cluster_.broker_names()) compare(broker, known);
  }
}

std::string TierLedger::garbage() const {
  if (!trashed_.empty()) return name_of(trashed_.begin()->second) + " is in the trash; ";
  const Duration limit = cluster_.options().broker.tier.late_put_limit * 95 / 100;
  for (const auto& [key, bytes] : cluster_.objects().objects()) {
    if (!key.starts_with(owner_ + "/")) continue;
    const std::string folder = tier::folder_of(key);
    if (const auto known = partitions_.find(folder); known != partitions_.end()) {
      if (known->second.keys.contains(key)) continue;
      return absl::StrCat(name_of(known->second), " has the garbage ", key, " at version ",
                          known->second.state.version, ", epoch ", known->second.epoch.value(),
                          "; ");
    }
    // Beyond the fault model: a broker that has not heard of the deletion for that long.
    const auto retired = retired_.find(folder);
    if (retired != retired_.end() && cluster_.objects().written_at(key) > retired->second + limit) {
      continue;
    }
    return absl::StrCat(key, " of a deleted tier is still there; ");
  }
  return "";
}

}  // namespace barnabas::simulation
