#include "broker/partition/partitions.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/partition/local_partitions.h"
#include "common/probe.h"
#include "common/status.h"
#include "metadata/config_keys.h"

namespace barnabas::partition {

// ---- Start ----

absl::StatusOr<LocalPartitions::Shell> LocalPartitions::open(
    const TopicPartition& id, const std::string& topic, const std::string& path, Origin origin,
    Checkpoints::Known known, const metadata::TopicSettings& settings) {
  const bool clean = origin == Origin::kCleanStop;
  storage::LogOptions log_options = options_.environment.log_options;
  storage::RecoveryHints hints{clean, known.recovery_point, known.log_start.value_or(Offset{0})};
  hints.keep_gaps = options_.environment.damage != nullptr;
  hints.least_skipped_bytes = options_.environment.rescan_bytes;
  hints.just_created = origin == Origin::kJustCreated;
  hints.sole_replica = was_sole_replica(id, topic) && !hints.just_created;
  const auto journaled = journaled_.find({id.topic, id.index});
  if (journaled != journaled_.end()) hints.journaled = &journaled->second;
  // Journal entries saved by an earlier start that could not open this log.
  const std::string kept = kept_tail(directory_name(topic, id.index));
  storage::JournaledTail tail;
  const bool has_kept = origin == Origin::kCrash && disk_.exists(kept);
  if (has_kept) {
    ASSIGN_OR_RETURN(tail, storage::read_kept_tail(disk_, kept));
    if (hints.journaled != nullptr) tail.add(*hints.journaled);
    hints.journaled = &tail;
  }
  ASSIGN_OR_RETURN(std::unique_ptr<storage::Log> log,
                   storage::Log::open(disk_, path, log_options, hints));
  if (has_kept) RETURN_IF_ERROR(disk_.unlink(kept));
  const storage::RecoveryReport& report = log->recovery();
  LOG_IF(WARNING, report.cut_at != kNoOffset)
      << path << ": the last stop left " << report.cut_bytes << " bytes behind offset "
      << report.cut_at << " that do not hold together; nothing of them was committed here"
      << (report.sound_batches_cut ? ", though some were whole" : "");
  PartitionEnvironment environment = options_.environment;
  environment.recovery_points = &checkpoints_;
  environment.log_starts = this;
  environment.active = this;
  ASSIGN_OR_RETURN(Shell shell,
                   PartitionShell::open(environment, id, topic, std::move(log),
                                        known.high_watermark, known.lineage, settings));
  shell->set_recovery_point(known.recovery_point);
  return shell;
}

absl::Status LocalPartitions::recover(bool clean) {
  RETURN_IF_ERROR(checkpoints_.load());
  if (!clean) RETURN_IF_ERROR(read_journals());
  ASSIGN_OR_RETURN(std::vector<Directory> found, directory_.partitions());
  RETURN_IF_ERROR(restore_identities(found));
  missing_ = checkpoints_.with_records();
  RecoveryProgress* const progress = options_.recovery;
  if (progress != nullptr) progress->found = static_cast<int64_t>(found.size());
  std::vector<absl::StatusOr<Shell>> results(found.size());
  disk_.overlap(found.size(), [&](size_t i) {
    const Directory& directory = found[i];
    if (disk_.exists(damage_mark(directory.name))) {
      results[i] = absl::DataLossError("it was found to be damaged");
    } else if (!directory.topic_id.is_none()) {
      results[i] = open({directory.topic_id, PartitionIndex(directory.partition)}, directory.topic,
                        absl::StrCat(directory_.path(), "/", directory.name),
                        clean ? Origin::kCleanStop : Origin::kCrash,
                        checkpoints_.known({directory.topic, directory.partition}), {});
    }
    if (progress != nullptr) ++progress->done;
  });
  for (size_t i = 0; i < found.size(); ++i) {
    const Directory& directory = found[i];
    // A power cut came before the topic id was on disk, and so before any of the records were.
    if (directory.topic_id.is_none()) {
      without_topic_id_.push_back(directory);
      continue;
    }
    missing_.erase({directory.topic, directory.partition});
    const TopicPartition id{directory.topic_id, PartitionIndex(directory.partition)};
    const std::string path = absl::StrCat(directory_.path(), "/", directory.name);
    absl::StatusOr<Shell>& opened = results[i];
    // Damage affects one replica. A disk failure affects all of them, and is fatal (S18).
    if (!opened.ok() && is_disk_failure(opened.status())) {
      return annotate(opened.status(), absl::StrCat("opening ", path));
    }
    if (!opened.ok()) {
      LOG(ERROR) << path << " cannot be opened: " << opened.status().message()
                 << ". This replica is offline; the others of its partition go on. If one of them"
                 << " leads, this one is set aside and copied anew from there.";
      damaged_[id] = directory;
      options_.environment.proposer.out_of_service(id, std::string(opened.status().message()));
      continue;
    }
    set_shell(id, *std::move(opened));
  }
  RETURN_IF_ERROR(settle_journals());
  if (!found.empty()) {
    LOG(INFO) << "recovered " << found.size() - damaged_.size() << " of " << found.size()
              << " partitions after " << (clean ? "a clean" : "an unclean") << " stop";
  }
  return absl::OkStatus();
}

// From feature level 8, the controller compares the logs after an unclean stop, so a replica that
// lacks the records of a damaged round cannot make the others drop them.
absl::Status LocalPartitions::read_journals() {
  std::set<std::string> damaged;
  const bool skip =
      directory_.has_checksums() && !planted("journal: a damaged round stops the broker");
  ASSIGN_OR_RETURN(journaled_,
                   storage::read_journals(disk_, directory_.path(), skip ? &damaged : nullptr));
  for (const std::string& path : damaged) {
    LOG(ERROR) << path << " is damaged, and the damaged rounds are skipped. After a power cut, "
               << "this broker may lack their records. Check the device (dmesg, SMART)";
  }
  damaged_files_ += damaged.size();
  return absl::OkStatus();
}

// Removes the journals, whose records are in the logs now. The entries of a log that could not be
// opened are saved in its directory, until a later start opens it.
absl::Status LocalPartitions::settle_journals() {
  const storage::JournaledTails journaled = std::exchange(journaled_, {});
  for (const auto& [id, directory] : damaged_) {
    const auto tail = journaled.find({id.topic, id.index});
    if (tail == journaled.end()) continue;
    // An earlier start may have saved some entries, and stopped before it removed all journals.
    const std::string path = kept_tail(directory.name);
    storage::JournaledTail whole;
    if (disk_.exists(path)) {
      absl::StatusOr<storage::JournaledTail> before = storage::read_kept_tail(disk_, path);
      if (before.ok()) whole = *std::move(before);
    }
    whole.add(tail->second);
    const absl::Status kept = storage::keep_tail(disk_, path, tail->first, whole);
    if (absl::IsResourceExhausted(kept)) return absl::OkStatus();  // the next start tries again
    RETURN_IF_ERROR(kept);
  }
  return storage::remove_journals(disk_, directory_.path());
}

// ---- Metadata ----

std::set<TopicPartition> LocalPartitions::concerned(const metadata::Image& image,
                                                    const metadata::Delta& delta, bool all) const {
  const BrokerId self = options_.environment.self;
  if (all || !delta.brokers.empty()) {
    const std::vector<TopicPartition> assigned = image.partitions_of(self);
    return {assigned.begin(), assigned.end()};
  }
  std::set<TopicPartition> out = awaiting_creation_;
  for (const TopicPartition& id : delta.partitions) {
    const metadata::PartitionImage* state = image.partition(id);
    const bool assigned = state != nullptr && state->has_replica(self);
    if (assigned || shell(id) != nullptr) out.insert(id);
  }
  return out;
}

void LocalPartitions::apply(const metadata::Image& image, const metadata::Delta& delta,
                            BrokerEpoch own_epoch, bool registered) {
  // An image from before this registration describes earlier incarnations. It must not mark a
  // replica as stray (S8), and above all must not make one lead (S9): an empty or wiped log cannot
  // show that the leader epoch belonged to another process.
  if (!registered && !planted("partition: judges replicas by an old image")) return;
  image_ = &image;
  checkpoints_stale_ = true;
  own_epoch_ = own_epoch;
  // The first valid image is applied in full, since all earlier ones were skipped.
  const bool all = delta.whole || !judged_;
  if (!std::exchange(judged_, true)) {
    verify_topic_ids(image);
    check_last_epochs(image);
    retire_without_topic_id();
    find_lost(image);
    keep_unassigned(image);
  }
  // Retire first: a new topic may have the name of a deleted one.
  auto changed = delta.partitions;
  if (all || !delta.removed_topics.empty()) {
    for (const Shells here = shells(); const Shell& shell : *here) {
      if (all || delta.removed_topics.contains(shell->id().topic)) changed.insert(shell->id());
    }
  }
  for (const TopicPartition& id : changed) {
    const metadata::PartitionImage* state = image.partition(id);
    if (state != nullptr && state->has_replica(options_.environment.self)) continue;
    // A topic counts as deleted only if the deletion was seen. A whole image that lacks the topic
    // may belong to another cluster, or may have been restored (S8).
    retire(id, /*stray=*/!delta.removed_topics.contains(id.topic) && state == nullptr);
  }
  retire_damaged(image, delta);
  for (auto& [id, fate] : creating_) {
    if (!all && !delta.removed_topics.contains(id.topic) && !delta.partitions.contains(id))
      continue;
    const metadata::PartitionImage* state = image.partition(id);
    if (state != nullptr && state->has_replica(options_.environment.self)) {
      fate = Fate::kWanted;
    } else if (state != nullptr || delta.removed_topics.contains(id.topic)) {
      fate = Fate::kDeleted;
    } else if (fate == Fate::kWanted) {
      fate = Fate::kUnknown;
    }
  }

  update_topics(image, delta, all);
  update_settings(image, delta, all);
  epochs_.clear();
  for (const auto& [id, broker] : image.brokers()) epochs_[id] = broker.epoch;
  const bool throttles_changed = throttles_.read_settings(image, delta, all);
  for (const TopicPartition& id : concerned(image, delta, all || throttles_changed)) {
    const metadata::PartitionImage* state = image.partition(id);
    if (state == nullptr || !state->has_replica(options_.environment.self)) continue;
    handle_damaged_replica(id, *state);
    const Shell here = shell(id);
    if (here == nullptr) {
      if (!is_lost(id, *state)) queue_creation(id);
      continue;
    }
    here->update(*state, own_epoch, epochs_);
    leaders_.follow(here, *state, throttles_.update(image, id, *state));
  }
  const auto not_ours = [&](const TopicPartition& id) {
    const metadata::PartitionImage* state = image.partition(id);
    return state == nullptr || !state->has_replica(options_.environment.self);
  };
  std::erase_if(awaiting_creation_, not_ours);
  std::erase_if(lost_, [&](const auto& lost) { return not_ours(lost.first); });
  leaders_.commit(image, own_epoch);
  next_step();
  run_settle_waiters();
}

void LocalPartitions::retire(const TopicPartition& id, bool stray) {
  const Shell going = shell(id);
  if (going == nullptr) return;
  set_shell(id, nullptr);
  if (stray) {
    reached("broker: a stray was set aside");
  } else if (image_->partition(id) != nullptr) {
    reached("broker: a replica that has moved was retired");
  } else {
    reached("broker: a replica of a deleted topic was retired");
  }
  leaders_.let_go(id);
  throttles_.forget(id);
  sizes_.set_size(id, 0);
  going->abandon();
  const std::string name = directory_name(going->topic(), id.index);
  LOG(INFO) << name
            << (stray ? " is not known to the cluster: it is set aside and kept for a time"
                      : " is deleted on this broker");
  queue_retirement({name, going->topic(), id.index.value(), id.topic}, stray, /*forget=*/true);
}

// Retires damaged replicas that are no longer assigned here, so that their names can be reused.
void LocalPartitions::retire_damaged(const metadata::Image& image, const metadata::Delta& delta) {
  for (auto entry = damaged_.begin(); entry != damaged_.end();) {
    const auto& [id, directory] = *entry;
    const metadata::PartitionImage* state = image.partition(id);
    if (state != nullptr && state->has_replica(options_.environment.self)) {
      ++entry;
      continue;
    }
    const bool stray = !delta.removed_topics.contains(id.topic) && state == nullptr;
    LOG(INFO) << directory.name << ", which is damaged, is no longer this broker's: it is "
              << (stray ? "set aside and kept for a time" : "deleted");
    queue_retirement(directory, stray);
    entry = damaged_.erase(entry);
  }
}

// A damaged replica is dispensable once the committed state names another leader and has this
// replica in neither the ISR nor the ELR: the leader then has every record that matters.
//
// A replica that could not be opened is copied again at once: its leader has no progress from this
// incarnation that could prove it in sync. A replica found damaged later waits for the next start,
// because the leader may be about to propose it for the ISR based on its earlier reports, and an
// empty log would then count as in sync.
void LocalPartitions::handle_damaged_replica(const TopicPartition& id,
                                             const metadata::PartitionImage& state) {
  const auto unopened = damaged_.find(id);
  const Shell here = shell(id);
  if (unopened == damaged_.end() && (here == nullptr || !here->damaged())) return;
  if (is_counted_on(state)) return;
  if (unopened == damaged_.end()) {
    files_.run([this, mark = damage_mark(directory_name(here->topic(), id.index))]() -> Task {
      const absl::Status status =
          disk_.exists(mark) ? absl::OkStatus() : storage::replace_file(disk_, mark, "");
      if (!status.ok()) LOG(ERROR) << "a damaged replica: " << status.message();
      return [] {};
    });
    return;
  }
  reached("broker: a damaged replica is copied anew");
  LOG(INFO) << unopened->second.name << " is damaged: it is set aside and copied anew from "
            << state.leader;
  queue_retirement(unopened->second, /*stray=*/true);
  damaged_.erase(unopened);
  // Recreate it like a replica that lacked space, which also reports it back in service.
  awaiting_creation_.insert(id);
}

bool LocalPartitions::is_counted_on(const metadata::PartitionImage& state) const {
  const BrokerId self = options_.environment.self;
  const auto names_self = [self](const std::vector<BrokerId>& brokers) {
    return std::find(brokers.begin(), brokers.end(), self) != brokers.end();
  };
  return state.leader == kNoBroker || state.leader == self || state.is_in_sync(self) ||
         names_self(state.eligible) || names_self(state.last_known_eligible);
}

// Finds the replicas that had records in the previous run, and whose directory is now missing or
// has no topic id.
void LocalPartitions::find_lost(const metadata::Image& image) {
  const std::set<Checkpoints::Name> missing = std::exchange(missing_, {});
  if (missing.empty()) return;
  for (const TopicPartition& id : image.partitions_of(options_.environment.self)) {
    const Checkpoints::Name name{image.topic(id.topic)->name, id.index.value()};
    const metadata::PartitionImage& state = *image.partition(id);
    // In `replicated` mode, a power cut may lose a directory that held committed records. A sole
    // replica has no other copy to wait for.
    const bool was_on_disk = state.durability == metadata::Durability::kDurable;
    if (!missing.contains(name) || !was_on_disk || state.replicas.size() == 1) continue;
    lost_.emplace(id, name);
    const std::string lost = directory_name(name.first, id.index);
    LOG(ERROR) << absl::StrCat(directory_.path(), "/", lost)
               << " is gone, and held committed records; usual cause: a file system that was "
                  "repaired, or files that were removed by hand. This replica is offline until "
                  "another one leads, and is then copied anew from there";
    options_.environment.proposer.out_of_service(id, absl::StrCat(lost, " is gone"));
  }
}

// An empty log must not replace a needed replica: if it were elected, all records would be lost.
bool LocalPartitions::is_lost(const TopicPartition& id, const metadata::PartitionImage& state) {
  if (!lost_.contains(id)) return false;
  if (is_counted_on(state)) return true;
  lost_.erase(id);
  // Recreate it like a replica that lacked space, which also reports it back in service.
  awaiting_creation_.insert(id);
  return false;
}

std::set<Checkpoints::Name> LocalPartitions::without_log() const {
  std::set<Checkpoints::Name> names = missing_;
  for (const auto& [id, name] : lost_) names.insert(name);
  for (const auto& [id, directory] : damaged_) names.insert({directory.topic, directory.partition});
  for (const Retirement& retirement : to_retire_) {
    names.insert({retirement.directory.topic, retirement.directory.partition});
  }
  return names;
}

void LocalPartitions::retire_without_topic_id() {
  for (const Directory& directory : std::exchange(without_topic_id_, {})) {
    LOG(WARNING) << directory.name << " does not say which topic it belongs to: it is set aside";
    queue_retirement(directory, /*stray=*/true);
  }
}

void LocalPartitions::update_settings(const metadata::Image& image, const metadata::Delta& delta,
                                      bool all) {
  bool everything = all;
  std::set<std::string> topics;
  for (const auto& [type, name] : delta.configs) {
    if (type == metadata::ResourceType::kTopic) {
      topics.insert(name);
    } else {
      everything = true;  // any topic may inherit a broker default
    }
  }
  if (!everything && topics.empty()) return;
  std::map<std::string, metadata::TopicSettings> settings;
  for (const Shells here = shells(); const Shell& shell : *here) {
    if (!everything && !topics.contains(shell->topic())) continue;
    auto known = settings.find(shell->topic());
    if (known == settings.end()) {
      known = settings
                  .emplace(shell->topic(), metadata::topic_settings(image, shell->topic(),
                                                                    options_.environment.self,
                                                                    options_.topic_defaults))
                  .first;
    }
    shell->update_settings(known->second);
  }
}

// ---- Look-up ----

LocalPartitions::Shell LocalPartitions::shell(const TopicPartition& id) const {
  MutexLock lock(mutex_);
  auto found = partitions_.find(id);
  return found == partitions_.end() ? nullptr : found->second;
}

std::shared_ptr<Partition> LocalPartitions::find(const TopicPartition& id) const {
  return shell(id);
}

// Sorted by id, so that operations on all replicas run in a deterministic order.
LocalPartitions::Shells LocalPartitions::shells() const {
  auto out = std::make_shared<std::vector<Shell>>();
  uint64_t changes = 0;
  {
    MutexLock lock(mutex_);
    if (sorted_ != nullptr) return sorted_;
    changes = changes_;
    out->reserve(partitions_.size());
    for (const auto& [id, shell] : partitions_) out->push_back(shell);
  }
  std::sort(out->begin(), out->end(),
            [](const Shell& a, const Shell& b) { return a->id() < b->id(); });
  MutexLock lock(mutex_);
  if (changes == changes_) sorted_ = out;
  return out;
}

void LocalPartitions::set_shell(const TopicPartition& id, Shell shell) {
  if (shell != nullptr) add_active(shell);
  Shells outdated;  // freed after the lock is released
  MutexLock lock(mutex_);
  outdated = std::exchange(sorted_, nullptr);
  ++changes_;
  if (shell == nullptr) {
    partitions_.erase(id);
  } else {
    partitions_[id] = std::move(shell);
  }
}

std::vector<std::shared_ptr<Partition>> LocalPartitions::all() const {
  const Shells here = shells();
  return {here->begin(), here->end()};
}

std::unique_ptr<Partitions> Partitions::make(PartitionsOptions options, storage::Disk& disk,
                                             storage::DataDirectory& directory,
                                             const peer::Dialer& dialer, Executor& loop,
                                             std::vector<Executor*> fetch_loops, Random& random) {
  return std::make_unique<LocalPartitions>(std::move(options), disk, directory, dialer, loop,
                                           std::move(fetch_loops), random);
}

}  // namespace barnabas::partition
