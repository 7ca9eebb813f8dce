#include "broker/server/volume.h"

#include "broker/scrub/broker_peers.h"
#include "common/status.h"

namespace barnabas::broker {

Volume::Volume(const BrokerConfig& config, DiskSeams seams, Executor& loop, Conditions& conditions,
               std::unique_ptr<partition::LogDirectory> log)
    : config_(config), seams_(seams), loop_(loop), conditions_(conditions), log_(std::move(log)) {
  last_stop_.set_epoch(log_->data().last_broker_epoch().value());
  last_stop_.set_clean(log_->data().was_clean());
  level_.read(log_->data());
  catalog_.load();
}

void Volume::make_parts(const Wiring& wiring, Random& random) {
  if (Executor* loop = seams_.background_loop) {
    scrubber_ = std::make_unique<scrub::Scrubber>(
        scrub::ScrubOptions{config_.scrub_bytes_per_second, config_.scrub_interval}, seams_.disk,
        std::make_unique<scrub::BrokerPeers>(config_.node, wiring.session, wiring.dialer, *loop,
                                             config_.inter_broker_listener),
        *loop);
  }
  partition::Proposer& session = wiring.session;
  if (log_->is_one_of_several())
    proposer_ = std::make_unique<directories::DirectoryProposer>(session, *log_);
  partition::PartitionsOptions options =
      wiring.options(log_->flusher(), proposer_ != nullptr ? *proposer_ : session);
  options.environment.disk_room = &log_->state().room;
  options.environment.damage = scrubber_.get();
  options.environment.disk = &seams_.disk;
  options.environment.tail_kept = &log_->state().tail_kept;
  options.environment.transactions_enabled = &level_.transactions();
  options.background = config_.compaction ? seams_.background_loop : nullptr;
  options.files = seams_.files_loop;
  options.upkeep = seams_.upkeep_loop;
  options.conditions_subject = log_->path();
  replicas_ = partition::DirectoryPartitions::make(std::move(options), *log_, wiring.dialer, loop_,
                                                   wiring.io_loops, random);
}

void Volume::drop_parts() {
  replicas_.reset();
  scrubber_.reset();
}

absl::Status Volume::recover(Random& random) {
  RETURN_IF_ERROR(replicas_->recover(last_stop_.clean()));
  return log_->begin_journal(
      config_.journal_bytes, random,
      seams_.background_loop != nullptr ? *seams_.background_loop : seams_.disk_loop);
}

void Volume::add_to(proto::Inventory& inventory, int32_t index) const {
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
  catalog_.add_to(inventory);
}

void Volume::serve() {
  log_->count_kept_replicas(files_);
  if (scrubber_ != nullptr) scrubber_->start(*replicas_);
}

absl::Status Volume::watch(bool paused) {
  log_->watch_disk(loop_.now(), std::max(replicas_->worker().busy_for(), files_.busy_for()),
                   paused);
  RETURN_IF_ERROR(log_->failed());
  log_->check_free_space();
  partition::DiskState& disk = log_->state();
  if (disk.tail_kept.exchange(false) || disk.kept_replicas > 0) log_->count_kept_replicas(files_);
  if (log_->is_one_of_several() && loop_.now() >= probe_at_) probe();
  return absl::OkStatus();
}

void Volume::probe() {
  probe_at_ = Instant::max();
  files_.run([this]() -> Task {
    absl::Status status = log_->check_present();
    if (status.ok()) status = storage::replace_file(seams_.disk, log_->path() + "/.probe", "0\n");
    return [this, status] {
      probe_at_ = loop_.now() + kProbeEvery;
      if (!absl::IsResourceExhausted(status)) log_->fail(status);
    };
  });
}

void Volume::maintain() {
  conditions_.set(Condition::kLevelNotRecorded, log_->path(), level_.trouble());
  catalog_.save();
  conditions_.set(Condition::kUpkeepFailing, "catalog" + log_->path(), catalog_.trouble());
  seen_metadata_.save(files_);
  conditions_.set(Condition::kUpkeepFailing, "seen" + log_->path(), seen_metadata_.trouble());
  if (scrubber_ == nullptr) return;
  if (config_.scrub_bytes_per_second > 0 &&
      loop_.now() - catalog_verified_ >= config_.scrub_interval) {
    catalog_verified_ = loop_.now();
    catalog_.verify();
  }
  scrubber_->count_damaged_files(catalog_.take_damaged());
  log_->state().damaged_files = scrubber_->report().damaged_files();
}

void Volume::abandon() {
  files_.abandon();
  if (scrubber_ != nullptr) scrubber_->stop();
  conditions_.set(Condition::kLevelNotRecorded, log_->path(), "");
  conditions_.set(Condition::kUpkeepFailing, "catalog" + log_->path(), "");
  conditions_.set(Condition::kUpkeepFailing, "seen" + log_->path(), "");
}

absl::Status Volume::close() {
  files_.stop();
  RETURN_IF_ERROR(replicas_->stop());
  if (absl::Status saved = seen_metadata_.save_now(); !absl::IsResourceExhausted(saved)) {
    RETURN_IF_ERROR(saved);
  }
  // The marker says "everything is on disk", so it comes last and only if that is so.
  return log_->data().mark_clean();
}

}  // namespace barnabas::broker
