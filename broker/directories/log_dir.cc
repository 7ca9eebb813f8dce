#include "broker/directories/log_dir.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/scrub/broker_peers.h"
#include "common/status.h"
#include "storage/directory/state_files.h"
#include "storage/log/resources.h"

namespace barnabas::directories {
namespace {

// The operator creates this file on a disk that replaces another.
constexpr char kNewDiskName[] = "new-disk";

}  // namespace

LogDir::LogDir(std::string path, const broker::BrokerConfig& config, DiskSeams seams,
               Executor& loop, Conditions& conditions)
    : path_(std::move(path)),
      config_(config),
      seams_(std::move(seams)),
      loop_(loop),
      conditions_(conditions) {}

absl::Status LogDir::open(bool was_used, bool one_of_several, Random& random) {
  const std::string new_disk = absl::StrCat(path_, "/", kNewDiskName);
  is_new_disk_ = seams_.disk.exists(new_disk);
  // A start with all disks unmounted leaves meta.properties in the mount points, but no epoch.
  for (const char* name : {"meta.properties", "broker-epoch"}) {
    if (is_new_disk_ || !was_used) break;
    const std::string file = absl::StrCat(path_, "/", name);
    if (!absl::IsNotFound(storage::read_state_file(seams_.disk, file).status())) continue;
    return absl::NotFoundError(
        absl::StrCat("it has no ", name,
                     ". Mount its disk or, if the disk was replaced, create the file ", new_disk));
  }
  ASSIGN_OR_RETURN(storage_,
                   partition::LogDirStorage::open({path_, config_.node, config_.free_bytes_min,
                                                   config_.flush_lag_max, one_of_several},
                                                  seams_.disk, seams_.disk_loop, random));
  seen_metadata_.emplace(storage_->data());
  last_stop_.set_epoch(storage_->data().last_broker_epoch().value());
  last_stop_.set_clean(storage_->data().was_clean());
  level_.read(storage_->data());
  catalog_.load();
  online_ = true;
  return absl::OkStatus();
}

void LogDir::make_replicas(const ReplicaWiring& wiring, Random& random) {
  if (Executor* loop = seams_.background_loop) {
    scrubber_ = std::make_unique<scrub::Scrubber>(
        scrub::ScrubOptions{config_.scrub_bytes_per_second, config_.scrub_interval}, seams_.disk,
        std::make_unique<scrub::BrokerPeers>(config_.node, wiring.session, wiring.dialer, *loop,
                                             config_.inter_broker_listener),
        *loop);
  }
  partition::Proposer& session = wiring.session;
  if (storage_->is_one_of_several())
    proposer_ = std::make_unique<DirectoryProposer>(session, *storage_);
  partition::PartitionsOptions options =
      wiring.options(storage_->flusher(), proposer_ != nullptr ? *proposer_ : session);
  options.environment.disk_room = &storage_->state().room;
  options.environment.damage = scrubber_.get();
  options.environment.disk = &seams_.disk;
  options.environment.tail_kept = &storage_->state().tail_kept;
  open_files_ =
      options.environment.log_options.resources->files().limit() / config_.directories.size();
  options.background = config_.compaction ? seams_.background_loop : nullptr;
  options.cleaner_loop = seams_.cleaner_loop;
  options.files = seams_.files_loop;
  options.upkeep = seams_.upkeep_loop;
  options.conditions_subject = path_;
  replicas_ = std::make_unique<partition::ReplicaManager>(
      std::move(options), *storage_, wiring.dialer, loop_, wiring.io_loops, random);
}

void LogDir::drop_replicas() {
  replicas_.reset();
  scrubber_.reset();
}

absl::Status LogDir::recover(Random& random) {
  RETURN_IF_ERROR(replicas_->recover(last_stop_.clean()));
  return storage_->begin_journal(
      config_.journal_bytes, open_files_, random,
      seams_.background_loop != nullptr ? *seams_.background_loop : seams_.disk_loop);
}

void LogDir::write_epoch(const std::string& cluster_id, BrokerEpoch epoch,
                         std::function<void(const absl::Status&)> done) {
  files_.run([this, cluster_id, epoch, done = std::move(done)]() -> Task {
    absl::Status status = storage_->data().join_cluster(cluster_id);
    if (status.ok()) status = storage_->data().set_broker_epoch(epoch);
    if (status.ok() && is_new_disk_) {
      status = storage::unlink_if_exists(seams_.disk, absl::StrCat(path_, "/", kNewDiskName));
    }
    return [done, status] { done(status); };
  });
}

uint64_t LogDir::room() const {
  const uint64_t free = storage_->state().free_bytes + storage_->state().trash_bytes;
  return free - std::min(free, storage_->state().free_min_bytes.load());
}

void LogDir::add_to(proto::Inventory& inventory, int32_t index) const {
  proto::Inventory::Topic* topic = nullptr;
  for (const auto& replica : replicas_->all()) {
    if (topic == nullptr || topic->id() != replica->id().topic.view()) {
      topic = inventory.add_topics();
      topic->set_name(replica->topic());
      topic->set_id(replica->id().topic.bytes());
    }
    const partition::PartitionView view = replica->view();
    proto::Inventory::Log& log = *topic->add_logs();
    log.set_partition(replica->id().index.value());
    log.set_last_epoch(view.last_epoch.value());
    log.set_start(view.local_start.value());
    log.set_end(view.log_end.value());
    log.set_lineage(view.lineage.value());
    log.set_directory(index);
  }
  topic = nullptr;
  for (const auto copies = storage_->trash().all(); const auto& [id, copy] : *copies) {
    if (copy.is_lost) continue;
    if (topic == nullptr || topic->id() != id.topic.view()) {
      topic = inventory.add_topics();
      topic->set_name(copy.topic);
      topic->set_id(id.topic.bytes());
      topic->set_trashed(true);
    }
    proto::Inventory::Log& log = *topic->add_logs();
    log.set_partition(id.index.value());
    log.set_last_epoch(copy.last_epoch.value());
    log.set_start(copy.known.local_start.value_or(Offset{0}).value());
    log.set_end(copy.end.value());
    log.set_lineage(copy.known.lineage.value_or(Lineage{0}).value());
    log.set_directory(index);
  }
  catalog_.add_to(inventory);
}

void LogDir::serve() {
  storage_->count_kept_replicas(files_);
  if (scrubber_ != nullptr) scrubber_->start(*replicas_);
}

void LogDir::record_metadata(const metadata::Image& image, const metadata::Delta& delta) {
  catalog_.image_changed(image, delta);
  seen_metadata_->set(image.history().newest());
}

void LogDir::update_proposer(const metadata::Image& image) {
  if (proposer_ != nullptr) proposer_->update(image);
}

absl::Status LogDir::watch(bool paused) {
  storage_->watch_disk(loop_.now(), std::max(replicas_->worker().busy_for(), files_.busy_for()),
                       paused);
  RETURN_IF_ERROR(storage_->failed());
  storage_->check_free_space();
  partition::DiskState& disk = storage_->state();
  if (disk.tail_kept.exchange(false) || disk.kept_replicas > 0)
    storage_->count_kept_replicas(files_);
  if (storage_->is_one_of_several() && loop_.now() >= probe_at_) probe();
  return absl::OkStatus();
}

void LogDir::probe() {
  probe_at_ = Instant::max();
  files_.run([this]() -> Task {
    absl::Status status = storage_->check_present();
    if (status.ok()) status = storage::replace_file(seams_.disk, path_ + "/.probe", "0\n");
    return [this, status] {
      probe_at_ = loop_.now() + kProbeEvery;
      if (!absl::IsResourceExhausted(status)) storage_->fail(status);
    };
  });
}

void LogDir::maintain() {
  conditions_.set(Condition::kLevelNotRecorded, path_, level_.trouble());
  catalog_.save();
  conditions_.set(Condition::kUpkeepFailing, "catalog" + path_, catalog_.trouble());
  seen_metadata_->save(files_);
  conditions_.set(Condition::kUpkeepFailing, "seen" + path_, seen_metadata_->trouble());
  if (scrubber_ == nullptr) return;
  if (config_.scrub_bytes_per_second > 0 &&
      loop_.now() - catalog_verified_ >= config_.scrub_interval) {
    catalog_verified_ = loop_.now();
    catalog_.verify();
  }
  scrubber_->count_damaged_files(catalog_.take_damaged());
  storage_->state().damaged_files = scrubber_->report().damaged_files();
}

void LogDir::stop_scrubbing() {
  if (scrubber_ != nullptr) scrubber_->stop();
}

void LogDir::take_offline() {
  online_ = false;
  files_.abandon();
  stop_scrubbing();
  conditions_.set(Condition::kLevelNotRecorded, path_, "");
  conditions_.set(Condition::kUpkeepFailing, "catalog" + path_, "");
  conditions_.set(Condition::kUpkeepFailing, "seen" + path_, "");
}

absl::Status LogDir::close() {
  files_.stop();
  RETURN_IF_ERROR(replicas_->stop());
  if (absl::Status saved = seen_metadata_->save_now(); !absl::IsResourceExhausted(saved)) {
    RETURN_IF_ERROR(saved);
  }
  // The marker says "everything is on disk", so it comes last and only if that is so.
  return storage_->data().mark_clean();
}

}  // namespace barnabas::directories
