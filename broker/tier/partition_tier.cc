#include "broker/tier/partition_tier.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>

#include "broker/tier/follower_jobs.h"
#include "common/status.h"
#include "metadata/default_layers.h"
#include "metadata/records.h"
#include "metadata/tiered_store.h"

namespace barnabas::tier {
namespace {

// A sweep lists the whole folder, so a partition with many objects is swept less often.
constexpr Duration kSweepPausePerObject = std::chrono::milliseconds(10);
// So does an audit. The first two pauses also hold if a reader has found damage.
constexpr Duration kLeastAuditPause = std::chrono::milliseconds(500);
constexpr Duration kLeastAuditPausePerObject = std::chrono::milliseconds(1);
constexpr Duration kAuditPausePerObject = std::chrono::milliseconds(10);
constexpr size_t kAuditsPerInterval = 10;  // of a broker, on average
// After so many failures in a row, an object that gives any error counts as unreadable.
constexpr int kFailuresBeforeBlame = 5;
// A follower leaves a lost manifest to the leader for so many attempts, which take about 12 s.
constexpr int kFailuresBeforeFollowerRebuilds = 6;
constexpr int32_t kImportEpochGap = 1000;  // other replicas may have begun a few more epochs
constexpr Duration kSlowCommit = std::chrono::seconds(30);
// Nothing repairs incomplete producer state. Producers stop retrying after delivery.timeout.ms,
// which is two minutes by default.
constexpr Duration kProducerDamageShownFor = std::chrono::hours(1);

const metadata::ConfigMap& own_configs(const metadata::Image& image, const std::string& topic) {
  return metadata::configs_of(image.all_configs(), metadata::ResourceType::kTopic, topic);
}

// Whether a restore from `manifest` would create the topic as it is now.
bool describes(const Manifest& manifest, const metadata::Image& image,
               const metadata::TopicImage& topic) {
  return manifest.topic() == topic.name &&
         static_cast<size_t>(manifest.partitions()) == topic.partitions.size() &&
         std::ranges::equal(manifest.configs(), own_configs(image, topic.name),
                            [](const Manifest::Config& stored, const auto& set) {
                              return stored.key() == set.first && stored.value() == set.second;
                            });
}

struct Replaceable {
  std::set<std::string> keys;
  uint64_t bytes = 0;
};

// The lost objects that the next commit can replace with local records.
Replaceable replaceable_objects(const StoreView& view, const Manifest& manifest, Offset start,
                                const TierWork& work) {
  Replaceable out;
  for (const Loss& loss : view.losses_after(std::max(work.local_start, start))) {
    if (loss.end > work.stable_end || std::ssize(out.keys) == kMaxObjectsPerCommit) break;
    out.keys.insert(loss.key);
    out.bytes += manifest.objects(object_at(manifest, loss.first)).record_bytes();
  }
  return out;
}

}  // namespace

bool PartitionTier::advance(const metadata::Image& image, const TierSource& replica,
                            proto::ChangeTiers& message) {
  const metadata::PartitionImage& state = *image.partition(id_);
  const Now now{image, state, *state.tier, replica, replica.work()};
  follow_image(now);
  if (now.work.is_store_ahead != view_.store_is_ahead()) {
    replica.set_store_ahead(view_.store_is_ahead());
  }
  add_change(now, message);
  if (busy_ || context_.store == nullptr) return false;
  is_throttled_ = false;
  blocked_.clear();
  const Start start = next_job(now);
  if (!leads_) {
    damage_ = damage_of_follower(now);
  } else if (footers_ != nullptr) {
    damage_ = attempts_[kRebuild].error;
  } else {
    damage_ = view_.damage(image.topic(id_.topic)->name, id_.index, now.work.local_start);
  }
  add_producer_damage(now);
  if (start == nullptr) return is_throttled_;
  if (!context_.copiers.has_room()) return true;
  busy_ = true;
  start();
  return false;
}

void PartitionTier::follow_image(const Now& now) {
  backlog_bytes_ = now.work.backlog_bytes;
  const bool leads = now.state.leader == context_.self;
  const std::string& owner = metadata::tier_owner(now.image);
  std::string folder;
  if (!owner.empty()) folder = metadata::tier_folder(owner, id_, now.tier.generation);
  if (now.state.leader_epoch != epoch_ || leads != leads_ || folder != folder_) {
    if (leads_ && !leads) context_.loader.forget(id_);
    epoch_ = now.state.leader_epoch;
    leads_ = leads;
    folder_ = std::move(folder);
    reset_jobs();
  }
  if (written_.has_value() && written_->next().version() <= now.tier.version) written_.reset();
  if (!written_.has_value()) context_.loader.keep_only(id_, now.tier);
}

void PartitionTier::reset_jobs() {
  ++resets_;
  attempts_.fill(Attempts());
  blocked_.clear();
  view_ = StoreView();
  missed_ = Audit();
  damage_.clear();
  footers_ = nullptr;
  attempted_ = std::make_shared<std::vector<std::string>>();
  failed_version_ = swept_version_ = -1;
  written_.reset();
  sent_start_ = kNoOffset;
  sweep_.reset();
}

void PartitionTier::add_change(const Now& now, proto::ChangeTiers& message) {
  // S76: a local start above an empty tier is a trim only if the store has no newer version.
  const bool awaits_audit = context_.store != nullptr && now.tier.is_empty() &&
                            now.work.local_start > now.tier.end && !view_.is_current();
  const Offset start = now.work.leading_in == epoch_ && !awaits_audit ? now.work.start : kNoOffset;
  const bool raises_start = start > now.tier.start;
  if (!raises_start && !written_.has_value()) return;
  if (context_.clock.now() < repeat_at_ && (!raises_start || start == sent_start_)) return;
  repeat_at_ = context_.clock.now() + kRepeatAfter;
  sent_start_ = start;
  proto::ChangeTiers::Partition& change = *message.add_partitions();
  if (written_.has_value()) change = *written_;
  change.set_topic_id(id_.topic.bytes());
  change.set_index(id_.index.value());
  change.set_leader_epoch(epoch_.value());
  change.set_start(start.value());
}

bool PartitionTier::is_due(JobKind kind, bool is_needed) {
  if (!is_needed) attempts_[kind] = Attempts();
  return is_needed && attempts_[kind].retry.is_due(context_.clock.now());
}

bool PartitionTier::must_wait_for_rate() {
  is_throttled_ = context_.clock.now() < context_.next_upload_at;
  return is_throttled_;
}

template <class Job, class Done>
void PartitionTier::run(JobKind kind, Job job, Done done) {
  context_.copiers.run(std::move(job), [this, self = shared_from_this(), kind, resets = resets_,
                                        done = std::move(done)](auto result) {
    busy_ = false;
    context_.finished(id_);
    if (resets != resets_) return;
    const absl::Status status = done(std::move(result));
    Attempts& attempts = attempts_[kind];
    if (status.ok()) {
      attempts = Attempts();
      return;
    }
    attempts.retry.failed(context_.clock.now(), context_.random);
    ++attempts.failures;
    // kAborted: the replica changed meanwhile.
    attempts.error =
        absl::IsAborted(status) ? "" : absl::StrCat(kJobNames[kind], ": ", status.message());
  });
}

template <class Job>
void PartitionTier::write(JobKind kind, const NextManifest& next, uint64_t bytes, Job job) {
  // Charged in advance, so that several threads do not start at once.
  const Duration charge = std::chrono::microseconds(
      bytes * 1'000'000 / static_cast<uint64_t>(context_.copy_bytes_per_second));
  context_.next_upload_at = std::max(context_.next_upload_at, context_.clock.now()) + charge;
  run(
      kind,
      [store = context_.store, next, job = std::move(job)]() -> absl::StatusOr<Written> {
        RETURN_IF_ERROR(discard_attempt(*store, *next.attempted));
        absl::StatusOr<Written> written = job(next);
        if (written.ok()) next.attempted->clear();
        discard_attempt(*store, *next.attempted).IgnoreError();  // the next job tries again
        return written;
      },
      [this, charge, version = next.version](const absl::StatusOr<Written>& written) {
        if (written.ok()) {
          wrote(*written, version);
        } else {
          failed_version_ = version;
          if (context_.next_upload_at > context_.clock.now()) context_.next_upload_at -= charge;
        }
        return written.status();
      });
}

void PartitionTier::wrote(const Written& written, int64_t version) {
  TierState state = state_of(*written.manifest, written.manifest_bytes);
  state.version = version;
  *written_.emplace().mutable_next() = metadata::tier_record(state);
  written_->set_imported_epoch(std::max(state.last_epoch.value(), least_epoch_));
  written_at_ = context_.clock.now();
  repeat_at_ = Instant::min();
  if (leads_) context_.loader.add_manifest(id_, written.manifest);
}

PartitionTier::Start PartitionTier::next_job(const Now& now) {
  const Offset lacks = now.tier.awaits_import() ? kNoOffset : now.work.lacks_producers_below;
  // This broker has not seen the commit that the leader's local start relies on.
  if (lacks > now.tier.end) return nullptr;
  if (is_due(kProducers, lacks != kNoOffset)) {
    return [this, &now, lacks] {
      inherited_ = std::make_shared<Inherited>(Inherited{lacks, context_.clock.now(), ""});
      run(
          kProducers,
          [store = context_.store, tier = now.tier, replica = now.replica, out = inherited_] {
            return inherit_producers(*store, tier, replica, out->below, &out->damage);
          },
          [](absl::Status status) { return status; });
    };
  }
  if (folder_.empty()) return nullptr;
  if (!leads_) return next_job_of_follower(now);
  if (now.tier.awaits_import()) return next_import(now);
  return now.work.leading_in == epoch_ ? next_job_of_leader(now) : nullptr;
}

// Each confirmation that finds a loss is followed by one rebuild, so its pauses hold for both.
PartitionTier::Start PartitionTier::next_job_of_follower(const Now& now) {
  const Offset from = now.work.unconfirmed_from;
  const Offset end = std::min(now.work.unconfirmed_end, now.tier.end);
  const bool is_needed = from < end && from >= now.tier.start && !now.tier.awaits_import();
  // A sweep may have deleted the manifest before this broker saw the next one.
  const bool is_replaced =
      !missed_.lost_manifest.empty() && missed_.lost_manifest != now.tier.manifest;
  if (!is_needed || is_replaced) {
    missed_ = Audit();
    footers_ = nullptr;
    attempts_[kConfirm] = attempts_[kRebuild] = Attempts();
  }
  if (!is_needed || written_.has_value()) return nullptr;
  if (Start rebuild = next_rebuild_of_follower(now)) return rebuild;
  if (!is_due(kConfirm, /*is_needed=*/true)) return nullptr;
  return [=, this, &now] {
    run(
        kConfirm,
        [store = context_.store, scope = AuditScope{folder_, now.tier, nullptr}, from, end,
         reads = context_.settings.verifies_records] {
          return confirm_as_follower(*store, scope, from, end, reads);
        },
        [this, from, replica = now.replica](absl::StatusOr<Confirmation> confirmed) {
          if (!confirmed.ok()) return confirmed.status();
          replica.confirm(epoch_, confirmed->end);
          missed_ = std::move(confirmed->found);
          has_tried_rebuild_ = false;
          if (confirmed->end == from) return absl::AbortedError("damage_of_follower() reports it");
          attempts_[kRebuild] = Attempts();
          return absl::OkStatus();
        });
  };
}

PartitionTier::Start PartitionTier::next_rebuild_of_follower(const Now& now) {
  if (has_tried_rebuild_) return nullptr;
  if (!missed_.lost_manifest.empty()) {
    // The epoch of the last tiered record shows that the local ones are the tier's.
    if (attempts_[kConfirm].failures < kFailuresBeforeFollowerRebuilds ||
        now.work.local_end < now.tier.end) {
      return nullptr;
    }
    return [this, &now] {
      has_tried_rebuild_ = true;
      start_manifest_rebuild(now);
    };
  }
  if (missed_.losses.empty() || must_wait_for_rate()) return nullptr;
  return [this, &now] {
    has_tried_rebuild_ = true;
    const uint64_t bytes = std::min<uint64_t>(
        now.work.local_bytes, kMaxObjectsPerCommit * context_.settings.object_bytes);
    write(kRebuild, next_manifest(now), bytes,
          [store = context_.store, &settings = context_.settings, replica = now.replica,
           scope = AuditScope{folder_, now.tier, nullptr}, key = missed_.losses.front().key,
           below = now.work.unconfirmed_end](const auto& next) {
            return upload_last_copies(*store, settings, replica, scope, next, key, below);
          });
  };
}

std::string PartitionTier::damage_of_follower(const Now& now) const {
  const bool lacks_manifest = !missed_.lost_manifest.empty() &&
                              attempts_[kConfirm].failures >= kFailuresBeforeFollowerRebuilds;
  if (!lacks_manifest && missed_.losses.empty()) return {};
  const Offset end = now.work.unconfirmed_end;
  // The error comes last, because a long detail is cut.
  return absl::StrCat(
      "this follower keeps offsets ", now.work.unconfirmed_from.value(), " to ", end.value() - 1,
      ", which the leader lacks, until the store has them. If it cannot upload them, "
      "put back what is lost, or give up all earlier records with barnabas topic trim ",
      now.image.topic(id_.topic)->name, ":", id_.index.value(), " --before ",
      (lacks_manifest ? end : std::min(end, missed_.losses.front().end)).value(), "; ",
      lacks_manifest ? missed_.lost_manifest + " cannot be read" : missed_.losses.front().error);
}

// An audit cannot report this: it runs only on a leader, and reads no producer state.
void PartitionTier::add_producer_damage(const Now& now) {
  if (inherited_ == nullptr) return;
  if (inherited_->damage.empty() || now.tier.start >= inherited_->below ||
      context_.clock.now() - inherited_->at >= kProducerDamageShownFor) {
    inherited_ = nullptr;
    return;
  }
  absl::StrAppend(
      &damage_, damage_.empty() ? "" : "; ",
      "this replica has incomplete producer state below offset ", inherited_->below.value(),
      ", so a retried batch can be stored twice while it leads. This is shown for one hour; ",
      inherited_->damage);
}

PartitionTier::Start PartitionTier::next_import(const Now& now) {
  if (!is_due(kUpload, !written_.has_value())) return nullptr;
  return [this, &now, store = context_.store] {
    // A recovery jumps past the epochs that have records. An empty log may have begun others.
    if (now.work.last_epoch >= epoch_) least_epoch_ = now.work.last_epoch.value() + kImportEpochGap;
    const Offset local_start = now.work.local_start;
    write(kUpload, next_manifest(now), /*bytes=*/0,
          [=, from = now.tier.import_from](const auto& next) {
            return import(*store, from, next, local_start);
          });
  };
}

PartitionTier::Start PartitionTier::next_job_of_leader(const Now& now) {
  const bool has_gap = now.work.local_start > now.tier.end && now.work.start <= now.tier.start;
  if (has_gap) {
    blocked_ =
        "records between the tiered end and the local log are missing, so nothing is uploaded or "
        "removed from the store. If the controllers were rolled back, run barnabas quorum "
        "recover. Otherwise trim the partition to its local start";
    return nullptr;
  }
  const absl::StatusOr<ManifestPtr> loaded = context_.loader.manifest(id_, now.tier);
  if (!loaded.ok() && !absl::IsDataLoss(loaded.status())) {
    if (loaded.status().message() != Loader::kBeingRead) {
      blocked_ = absl::StrCat("reading the manifest: ", loaded.status().message());
    }
    return nullptr;
  }
  const ManifestPtr manifest = loaded.value_or(nullptr);
  if (manifest != nullptr) footers_ = nullptr;
  view_.follow(manifest, now.tier.start);
  for (const std::string& key : context_.loader.take_suspects(id_)) view_.suspect(key);
  if (view_.store_is_ahead()) {
    blocked_ =
        "the store has newer objects than the metadata knows, so the partition takes no writes "
        "and changes no object. If the controllers were restored from a copy, run barnabas quorum "
        "recover";
  }
  if (Start check = next_check(now, manifest)) return check;
  if (view_.store_is_ahead() || written_.has_value() || now.work.start > now.tier.start) {
    return nullptr;
  }
  return manifest == nullptr ? next_manifest_rebuild(now) : next_write(now, manifest);
}

AuditScope PartitionTier::audit_scope(JobKind kind, const Now& now,
                                      const ManifestPtr& manifest) const {
  return {folder_, now.tier, manifest, attempts_[kind].failures >= kFailuresBeforeBlame};
}

PartitionTier::Start PartitionTier::next_check(const Now& now, const ManifestPtr& manifest) {
  if (is_due(kAudit, view_.is_audit_due(context_.clock.now(), context_.doubted_at))) {
    return [this, &now, manifest] { start_audit(now, manifest); };
  }
  const Offset from = std::max(now.work.unconfirmed_from, now.tier.start);
  Offset end = std::min(now.work.unconfirmed_end, now.tier.end);
  if (const auto losses = view_.losses_after(from); !losses.empty()) {
    end = std::min(end, losses.front().first);
  }
  const bool is_usable = manifest != nullptr && !view_.lacks_manifest() && !view_.store_is_ahead();
  if (!is_due(kConfirm, is_usable && from < end)) return nullptr;
  return [=, this, &now] {
    run(
        kConfirm,
        [store = context_.store, scope = audit_scope(kConfirm, now, manifest), from, end,
         reads = context_.settings.verifies_records] {
          return confirm(*store, scope, from, end, reads);
        },
        [this, replica = now.replica](absl::StatusOr<Confirmation> confirmed) -> absl::Status {
          RETURN_IF_ERROR(confirmed.status());
          replica.confirm(epoch_, confirmed->end);
          view_.add(std::move(confirmed->found));
          return absl::OkStatus();
        });
  };
}

void PartitionTier::start_audit(const Now& now, const ManifestPtr& manifest) {
  const int objects = manifest == nullptr ? 0 : manifest->objects_size();
  run(
      kAudit,
      [store = context_.store, scope = audit_scope(kAudit, now, manifest),
       suspects = view_.suspects(),
       failed = view_.unreadable()] { return audit(*store, scope, suspects, failed); },
      [this, objects](absl::StatusOr<Audit> found) -> absl::Status {
        RETURN_IF_ERROR(found.status());
        const auto rounds = static_cast<int64_t>(1 + context_.replicas / kAuditsPerInterval);
        view_.audited(*std::move(found), context_.clock.now(),
                      kLeastAuditPause + objects * kLeastAuditPausePerObject,
                      rounds * context_.settings.audit_interval + objects * kAuditPausePerObject);
        return absl::OkStatus();
      });
}

PartitionTier::Start PartitionTier::next_manifest_rebuild(const Now& now) {
  if (!view_.is_current()) return nullptr;  // S76: a later version may have replaced it
  if (now.tier.is_empty()) {
    attempts_[kRebuild] = Attempts();
    return next_upload(now, std::make_shared<const Manifest>(), /*is_outdated=*/true);
  }
  if (footers_ == nullptr) footers_ = std::make_shared<KnownFooters>();
  if (!is_due(kRebuild, /*is_needed=*/true)) return nullptr;
  return [this, &now] { start_manifest_rebuild(now); };
}

void PartitionTier::start_manifest_rebuild(const Now& now) {
  if (footers_ == nullptr) footers_ = std::make_shared<KnownFooters>();
  const LostManifest lost{now.tier, now.work.local_start};
  write(kRebuild, next_manifest(now), /*bytes=*/0,
        [store = context_.store, replica = now.replica, lost, footers = footers_](
            const auto& next) { return rebuild_manifest(*store, replica, lost, next, *footers); });
}

PartitionTier::Start PartitionTier::next_write(const Now& now, const ManifestPtr& manifest) {
  plan_sweep(now, manifest);
  if (sweep_.has_value() && context_.clock.now() >= sweep_->due && view_.is_current()) {
    return [this] { start_sweep(); };
  }
  const ManifestPtr previous = view_.with_marks();
  const Replaceable lost = replaceable_objects(view_, *manifest, now.tier.start, now.work);
  if (is_due(kRebuild, !lost.keys.empty()) && !must_wait_for_rate()) {
    return [=, this, &now] {
      write(kRebuild, next_manifest(now), lost.bytes,
            [store = context_.store, &settings = context_.settings, replica = now.replica, previous,
             keys = lost.keys, local_start = now.work.local_start](const auto& next) {
              return rebuild_objects(*store, settings, replica, *previous, next, keys, local_start);
            });
    };
  }
  // A late PUT of a failed job is garbage only once its version is committed (S43).
  const bool has_open_version = failed_version_ > now.tier.version && lost.keys.empty() &&
                                now.work.upload_end <= now.tier.end;
  const bool is_outdated =
      has_open_version || previous != manifest || view_.lacks_manifest() ||
      manifest->start() < now.tier.start.value() ||
      (now.tier.version > 0 && !describes(*manifest, now.image, *now.image.topic(id_.topic)));
  return next_upload(now, previous, is_outdated);
}

PartitionTier::Start PartitionTier::next_upload(const Now& now, const ManifestPtr& previous,
                                                bool is_outdated) {
  const bool has_records = now.work.upload_end > now.tier.end;
  if (!is_due(kUpload, has_records || is_outdated)) return nullptr;
  const bool uploads = has_records && !must_wait_for_rate();
  if (!uploads && !is_outdated) return nullptr;
  return [=, this, &now] {
    const uint64_t bytes = std::min<uint64_t>(
        uploads ? backlog_bytes_ : 0, kMaxObjectsPerCommit * context_.settings.object_bytes);
    write(kUpload, next_manifest(now), bytes,
          [store = context_.store, &settings = context_.settings, replica = now.replica, previous,
           end = uploads ? now.work.upload_end : kNoOffset](const auto& next) {
            return upload(*store, settings, replica, *previous, next, end);
          });
  };
}

// The sweep uses today's manifest after a delay, so reads that began before it can finish (S43).
void PartitionTier::plan_sweep(const Now& now, const ManifestPtr& manifest) {
  // A new manifest normally goes first, so that a restore finds all objects of the newest one. A
  // full store takes none until objects are deleted.
  const bool is_stuck =
      attempts_[kUpload].failures > 0 && manifest->start() < now.tier.start.value();
  const Offset start = is_stuck ? now.tier.start : Offset{0};
  const Instant time = context_.clock.now();
  // A failed PUT may still arrive, so a sweep after a change is repeated once.
  const bool is_repeat = swept_version_ == now.tier.version && start <= swept_start_;
  if (sweep_.has_value() || (is_repeat && time < sweep_again_at_)) return;
  swept_version_ = now.tier.version;
  swept_start_ = start;
  const Duration delay =
      std::max(now.work.delete_delay, manifest->objects_size() * kSweepPausePerObject);
  sweep_ = {time + delay, folder_, manifest, now.tier.version, epoch_, start};
  sweep_again_at_ = sweep_->due + (is_repeat ? context_.settings.sweep_interval
                                             : context_.settings.late_put_limit);
}

void PartitionTier::start_sweep() {
  context_.copiers.run(
      [store = context_.store, due = *sweep_] {
        return sweep(*store, due.folder, *due.manifest, due.version, due.epoch, due.start);
      },
      [this, self = shared_from_this(), resets = resets_](const absl::Status& status) {
        busy_ = false;
        context_.finished(id_);
        if (resets != resets_) return;
        if (status.ok()) return sweep_.reset();
        // Health reports the error. A store that refuses deletions must not stop the uploads.
        sweep_->due = context_.clock.now() + Retry::kLongestPause;
      });
}

NextManifest PartitionTier::next_manifest(const Now& now) const {
  const metadata::TopicImage& topic = *now.image.topic(id_.topic);
  NextManifest next{folder_, now.tier.version + 1, epoch_, {}, context_.random.next(), attempted_};
  Manifest& head = next.head;
  head.set_cluster_id(context_.cluster_id);
  head.set_topic(topic.name);
  head.set_topic_id(topic.id.bytes());
  head.set_partition(id_.index.value());
  head.set_partitions(static_cast<int32_t>(topic.partitions.size()));
  head.set_replication_factor(static_cast<int32_t>(now.state.replication_factor()));
  for (const auto& [key, value] : own_configs(now.image, topic.name)) {
    Manifest::Config& config = *head.add_configs();
    config.set_key(key);
    config.set_value(value);
  }
  head.set_written_ms(context_.clock.wall().time_since_epoch().count());
  head.set_start(now.tier.start.value());
  return next;
}

std::string PartitionTier::trouble() const {
  if (written_.has_value() && context_.clock.now() - written_at_ >= kSlowCommit) {
    return "the controller does not commit the upload; look for a stopped broker or a tiered_store "
           "condition among the partition's other brokers";
  }
  if (!blocked_.empty()) return blocked_;
  for (const Attempts& attempts : attempts_) {
    if (!attempts.error.empty()) return attempts.error;
  }
  return {};
}

}  // namespace barnabas::tier
