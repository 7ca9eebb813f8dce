#include "controller/recovery/restore.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <vector>

#include "common/status.h"
#include "controller/state/store_rows.h"
#include "metadata/baseline.h"
#include "metadata/default_layers.h"
#include "metadata/newer_records.h"
#include "metadata/records.h"
#include "metadata/recovery.h"
#include "metadata/tiered_store.h"
#include "raft/node/reseed.h"
#include "raft/store/salvage.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/kv/metadata_store.h"

namespace barnabas::controller {
namespace {

constexpr int32_t kRecoveryTermGap = 1000;
constexpr char kIdentityFile[] = "/meta.properties";

int64_t beyond_lost_values(int64_t known, WallTime now) {
  return std::max(known + metadata::kRecoveryIndexGap, now.time_since_epoch().count() * 1000);
}

int64_t highest_lost_index(const metadata::Image& image, int64_t above) {
  for (const auto& [broker, text] : metadata::configs_of(
           image.all_configs(), metadata::ResourceType::kBrokerFile, metadata::kRollbackResource)) {
    if (int64_t index = 0; absl::SimpleAtoi(text, &index)) above = std::max(above, index);
  }
  return std::min(above, kMaxLostIndex);
}

// The notes of the old quorum, and of a recovery that has ended.
bool is_outdated_note(const metadata::Image& source, const proto::Config& config) {
  if (config.type() != proto::RESOURCE_BROKER_FILE) return false;
  return config.name() == metadata::kRollbackResource ||
         (config.name() == metadata::kCorrectionsResource &&
          !metadata::is_recovery_pending(source));
}

void fence_for_recovery(proto::RegisterBroker& broker, int64_t index) {
  broker.set_epoch(index);
  broker.clear_incarnation();  // a process that still runs cannot attach
  broker.set_served_epoch(kNoBrokerEpoch.value());
  broker.set_fenced(true);
  broker.set_returning(false);
  broker.set_in_controlled_shutdown(false);
  broker.clear_decommission();
}

// S46: the store may have newer manifests than this metadata knows, and the original cluster may
// still run. So the partition is imported under a new owner.
metadata::Tier tier_for_recovery(const metadata::TierState& old, const metadata::TopicPartition& id,
                                 const std::string& owner) {
  metadata::TierState next{.generation = old.generation, .start = old.start, .end = old.start};
  next.import_from = old.import_from;
  if (!old.awaits_import()) {
    // Without an owner, the leader searches all of them.
    next.import_from =
        metadata::tier_folder(owner.empty() ? Uuid().text() : owner, id, old.generation);
  }
  return metadata::Tier(std::move(next));
}

// Cancels any move: the brokers' reports will show how far it got. The old ISR stays eligible,
// which matters only if no broker reports a log of the partition.
void depose_for_recovery(proto::Partition& record, const std::string& tier_owner) {
  const metadata::TopicPartition id = metadata::partition_id(record.topic_id(), record.index());
  const metadata::PartitionImage old = metadata::partition_of(record);
  metadata::PartitionImage next;
  next.replicas = old.original_replicas();
  next.directories = old.directories;
  next.directories.resize(next.replicas.size());
  for (const BrokerId broker : next.replicas) {
    const auto is_in = [&](const std::vector<BrokerId>& set) {
      return std::find(set.begin(), set.end(), broker) != set.end();
    };
    if (is_in(old.in_sync) || is_in(old.eligible)) next.eligible.push_back(broker);
    if (is_in(old.last_known_eligible)) next.last_known_eligible.push_back(broker);
  }
  next.leader_epoch = LeaderEpoch{old.leader_epoch.value() + kRecoveryEpochGap};
  next.partition_epoch = old.partition_epoch.next();
  next.lineage = old.lineage.next();
  next.durability = old.durability;
  next.durability_wanted = old.durability_wanted;
  if (old.tier) next.tier = tier_for_recovery(*old.tier, id, tier_owner);
  next.mirror = old.mirror;
  if (old.is_mirrored()) {
    metadata::MirrorState stopped = *old.mirror;
    stopped.stop_cause = metadata::kMetadataRecovered;
    stopped.stop_detail = "the topic may have been promoted after the recovered metadata was saved";
    stopped.kept_end = kNoOffset;
    // S54: a last pair without a source epoch tells the leader that later pairs may be lost.
    std::erase_if(stopped.epochs, [](const auto& pair) { return pair.source == kNoLeaderEpoch; });
    if (stopped.epochs.size() == metadata::MirrorState::kMaxEpochs)
      stopped.epochs.erase(stopped.epochs.begin());
    if (!stopped.epochs.empty()) stopped.epochs.push_back({next.leader_epoch, kNoLeaderEpoch});
    next.mirror = metadata::Mirror(std::move(stopped));
  }
  record = metadata::partition_record(id, next);
}

absl::StatusOr<storage::Properties> read_identity(storage::Disk& disk,
                                                  const std::string& directory) {
  ASSIGN_OR_RETURN(const std::string text, storage::read_file(disk, directory + kIdentityFile));
  return storage::parse_properties(text);
}

absl::Status replay(const raft::Salvage& found, Backup& into) {
  ASSIGN_OR_RETURN(proto::Image snapshot, parse_image(found.snapshot));
  snapshot.set_index(found.base.index.value());
  into.image = metadata::Image::from_proto(snapshot);
  into.term = found.base.term;
  for (const raft::Entry& entry : found.entries) {
    into.term = entry.term;
    if (entry.configures || entry.payload.size() == 0) {
      into.image.advance_to(entry.index);
      continue;
    }
    google::protobuf::Arena arena;
    const proto::Decision* decision = metadata::parse_decision(entry.payload.view(), arena);
    if (decision == nullptr) {
      return absl::DataLossError(absl::StrCat("entry ", entry.index.value(), " cannot be parsed"));
    }
    RETURN_IF_ERROR(metadata::check_supported(decision->records()));
    into.image.apply(entry.index, *decision);
  }
  return absl::OkStatus();
}

// Uses the applied state if it is ahead of the readable log. RocksDB writes when it opens a
// database, so this opens a copy.
void take_store_if_newer(const std::string& directory, Backup& into) {
  namespace fs = std::filesystem;
  std::error_code error;
  if (!fs::exists(directory + "/store", error)) return;
  std::string copy = fs::temp_directory_path(error) / "barnabas-recover-XXXXXX";
  if (error || mkdtemp(copy.data()) == nullptr) return;
  fs::copy(directory + "/store", copy, fs::copy_options::recursive, error);
  if (const auto store = storage::open_rocksdb_store(copy);
      !error && store.ok() && (*store)->applied() > into.image.index()) {
    if (absl::StatusOr<metadata::Image> image = load_image(**store); image.ok()) {
      into.image = *std::move(image);
      into.term = (*store)->applied_term();
    }
  }
  fs::remove_all(copy, error);
}

}  // namespace

Backup prepare_recovery(const Backup& source, WallTime now, int64_t above) {
  const int64_t lost = highest_lost_index(source.image, above);
  const int64_t index = beyond_lost_values(std::max(source.image.index().value(), lost), now);
  proto::Image out;
  out.set_index(index);
  const std::string tier_owner = metadata::tier_owner(source.image);
  source.image.for_each_record([&](const proto::Record& known) {
    if (known.has_requests() || known.config().type() == proto::RESOURCE_TIERED_STORE) return;
    if (is_outdated_note(source.image, known.config())) return;
    // Its ISR may be outdated. Brokers report their copies, from which a resume can revive it.
    if (known.topic().has_trashed()) return;
    proto::Record& record = *out.add_records() = known;
    if (record.has_register_broker()) fence_for_recovery(*record.mutable_register_broker(), index);
    if (record.has_partition()) depose_for_recovery(*record.mutable_partition(), tier_owner);
  });
  out.add_records()->mutable_producer_ids()->set_next(
      beyond_lost_values(std::max(source.image.next_producer_id().value(), lost), now));
  if (!metadata::is_migrated(source.image)) *out.add_records() = metadata::migration_record();
  const auto set = [&](const char* key, const std::string& value) {
    proto::Config& config = *out.add_records()->mutable_config();
    config.set_type(proto::RESOURCE_BROKER_FILE);
    config.set_name(metadata::kRecoveryResource);
    config.set_key(key);
    config.set_value(value);
  };
  set(metadata::kRecoveryStateKey, metadata::kRecoveryPending);
  // The index of a pending recovery has jumped, and says nothing about the age of its topics.
  if (!metadata::is_recovery_pending(source.image)) {
    std::vector<int32_t> fenced;
    for (const auto& [id, broker] : source.image.brokers()) {
      if (broker.fenced) fenced.push_back(id.value());
    }
    set(metadata::kRecoverySourceIndexKey, absl::StrCat(source.image.index().value()));
    set(metadata::kRecoverySourceFencedKey, absl::StrJoin(fenced, ","));
  }
  return {source.cluster_id, now, Term{source.term.value() + kRecoveryTermGap},
          metadata::Image::from_proto(out)};
}

absl::StatusOr<Survivor> read_survivor(storage::Disk& disk, const std::string& directory,
                                       WallTime now) {
  ASSIGN_OR_RETURN(storage::Properties identity, read_identity(disk, directory));
  ASSIGN_OR_RETURN(const raft::Salvage found, raft::salvage(disk, directory));
  Survivor out{{identity["cluster.id"], now, Term{0}, {}}, found.complete};
  RETURN_IF_ERROR(replay(found, out.metadata));
  take_store_if_newer(directory, out.metadata);
  if (out.metadata.cluster_id.empty() || out.metadata.image.features().empty()) {
    return absl::NotFoundError(absl::StrCat(directory, " holds no readable metadata"));
  }
  return out;
}

absl::Status check_target(storage::Disk& disk, const std::string& directory, ControllerId node) {
  if (disk.exists(directory + "/broker-epoch")) {
    return absl::FailedPreconditionError(absl::StrCat(directory, " belongs to a broker"));
  }
  absl::StatusOr<storage::Properties> identity = read_identity(disk, directory);
  if (!identity.ok()) return absl::OkStatus();
  const std::string& owner = (*identity)["node.id"];
  if (owner == std::to_string(node.value())) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(directory, " belongs to node ", owner, ", not to node ", node.value()));
}

absl::StatusOr<std::string> install_recovery(storage::Disk& disk, const std::string& directory,
                                             ControllerId node, const Backup& source, WallTime now,
                                             Random& random, int64_t above) {
  std::string archive =
      absl::StrCat(directory, "/before-recovery.", now.time_since_epoch().count());
  RETURN_IF_ERROR(disk.make_directories(archive));
  RETURN_IF_ERROR(storage::replace_file(
      disk, archive + "/metadata.backup",
      encode_backup(source.cluster_id, source.time, source.term, source.image)));
  if (const auto identity = storage::read_file(disk, directory + kIdentityFile); identity.ok()) {
    RETURN_IF_ERROR(storage::replace_file(disk, archive + kIdentityFile, *identity));
  }
  // The new identity contradicts the old vote file, so the controller refuses to start from here
  // until reseed() has finished. Voters of the lost quorum cannot address the new directory id.
  const raft::VoterId voter{node, Uuid::make(random)};
  RETURN_IF_ERROR(
      storage::replace_file(disk, directory + kIdentityFile,
                            storage::properties_text({{"version", "1"},
                                                      {"node.id", absl::StrCat(node.value())},
                                                      {"directory.id", voter.directory.text()},
                                                      {"cluster.id", source.cluster_id}})));
  for (const char* name : {"/vote", "/log", "/snapshots", "/store"}) {
    if (!disk.exists(directory + name)) continue;
    RETURN_IF_ERROR(disk.rename(directory + name, archive + name));
  }
  RETURN_IF_ERROR(disk.sync_and_wait(
      {.files = {}, .directories = {archive, directory, storage::parent_directory(directory)}}));
  const Backup recovered = prepare_recovery(source, now, above);
  RETURN_IF_ERROR(raft::reseed(disk, directory, voter, recovered.cluster_id,
                               {recovered.image.index(), recovered.term},
                               recovered.image.serialized(recovered.term)));
  return archive;
}

}  // namespace barnabas::controller
