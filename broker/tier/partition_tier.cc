#include "broker/tier/partition_tier.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "metadata/default_layers.h"
#include "metadata/records.h"
#include "metadata/tiered_store.h"

namespace barnabas::tier {
namespace {

// A sweep lists the whole folder, so a partition with many objects is swept less often.
constexpr Duration kSweepPausePerObject = std::chrono::milliseconds(10);
constexpr int32_t kImportEpochGap = 1000;  // other replicas may have begun a few more epochs
constexpr Duration kSlowCommit = std::chrono::seconds(30);

const metadata::ConfigMap& own_configs(const metadata::Image& image, const std::string& topic) {
  return metadata::configs_of(image.all_configs(), metadata::ResourceType::kTopic, topic);
}

// Whether a restore from `manifest` would create the topic as it is now.
bool describes(const Manifest& manifest, const metadata::Image& image,
               const metadata::TopicImage& topic) {
  return static_cast<size_t>(manifest.partitions()) == topic.partitions.size() &&
         std::ranges::equal(manifest.configs(), own_configs(image, topic.name),
                            [](const Manifest::Config& stored, const auto& set) {
                              return stored.key() == set.first && stored.value() == set.second;
                            });
}

}  // namespace

bool PartitionTier::advance(const metadata::Image& image, const TierSource& replica,
                            proto::ChangeTiers& message) {
  const metadata::PartitionImage& state = *image.partition(id_);
  const Now now{image, state, *state.tier, replica, replica.work()};
  follow_image(now);
  add_change(now, message);
  if (busy_ || context_.store == nullptr) return false;
  is_throttled_ = false;
  blocked_ = "";
  const std::function<void()> start = next_job(now);
  if (start == nullptr) {
    error_ = blocked_;
    return is_throttled_;
  }
  if (!retry_.is_due(context_.clock.now())) return false;
  if (!context_.copiers.has_room()) return true;
  busy_ = true;
  start();
  return false;
}

void PartitionTier::follow_image(const Now& now) {
  backlog_bytes_ = now.work.backlog_bytes;
  const LeaderEpoch epoch =
      now.state.leader == context_.self ? now.state.leader_epoch : kNoLeaderEpoch;
  if (std::exchange(epoch_, epoch) != epoch) {
    written_.reset();
    sweep_.reset();
    swept_version_ = -1;
    sent_start_ = kNoOffset;
    retry_.succeeded();
    if (epoch == kNoLeaderEpoch) context_.loader.forget(id_);
  }
  if (written_.has_value() &&
      (written_->next().version() <= now.tier.version ||
       !written_->next().manifest().starts_with(metadata::tier_owner(now.image)))) {
    written_.reset();
  }
  if (!written_.has_value()) context_.loader.keep_only(id_, now.tier);
}

void PartitionTier::add_change(const Now& now, proto::ChangeTiers& message) {
  const Offset start = now.work.leading_in == epoch_ ? now.work.start : kNoOffset;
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

std::function<void()> PartitionTier::next_job(const Now& now) {
  const Offset lacks = now.work.lacks_producers_below;
  if (lacks != kNoOffset && !now.tier.awaits_import()) {
    // Otherwise this broker has not seen the commit that the leader's local start relies on.
    if (lacks > now.tier.end) return nullptr;
    return [this, &now, lacks] {
      context_.copiers.run([store = context_.store, tier = now.tier, replica = now.replica,
                            lacks] { return inherit_producers(*store, tier, replica, lacks); },
                           [self = shared_from_this()](const absl::Status& status) {
                             self->finished("reading the producer state", status);
                           });
    };
  }
  const std::string owner = metadata::tier_owner(now.image);
  if (epoch_ == kNoLeaderEpoch || owner.empty() || written_.has_value()) return nullptr;
  return next_job_of_leader(now, metadata::tier_folder(owner, id_, now.tier.generation));
}

std::function<void()> PartitionTier::next_job_of_leader(const Now& now, const std::string& folder) {
  Store* const store = context_.store;
  if (now.tier.awaits_import()) {
    return [=, this, &now] {
      // A recovery jumps past the epochs that have records. An empty log may have begun others.
      if (now.work.last_epoch >= epoch_)
        least_epoch_ = now.work.last_epoch.value() + kImportEpochGap;
      const Offset local_start = now.work.local_start;
      write(next_manifest(now, folder), [=, from = now.tier.import_from](const auto& next) {
        return import(*store, from, next, local_start);
      });
    };
  }
  if (now.work.leading_in != epoch_ || now.work.start > now.tier.start) return nullptr;
  if (now.work.local_start > now.tier.end) {
    blocked_ =
        "records between the tiered end and the local log are missing, so nothing is uploaded or "
        "removed from the store. If the controllers were rolled back, run barnabas quorum "
        "recover. Otherwise trim the partition to its local start";
    return nullptr;
  }
  absl::StatusOr<ManifestPtr> manifest = context_.loader.manifest(id_, now.tier);
  // Once all its records are deleted, a damaged manifest is replaced.
  const bool replaces = absl::IsDataLoss(manifest.status()) && now.tier.is_empty();
  if (replaces) manifest = std::make_shared<const Manifest>();
  if (absl::IsDataLoss(manifest.status())) {
    blocked_ =
        "nothing is uploaded until the damaged manifest is put back, or its records are deleted";
  }
  if (!manifest.ok()) return nullptr;
  if (sweep_.has_value() && sweep_->folder != folder) {  // the store has a new owner
    sweep_.reset();
    swept_version_ = -1;
  }
  if (!replaces) plan_sweep(now, folder, *manifest);
  if (sweep_.has_value() && context_.clock.now() >= sweep_->due) {
    return [this] { start_sweep(); };
  }
  const bool has_records = now.work.upload_end > now.tier.end;
  is_throttled_ = has_records && context_.clock.now() < context_.next_upload_at;
  const bool uploads = has_records && !is_throttled_;
  const bool is_outdated =
      replaces || (*manifest)->start() < now.tier.start.value() ||
      (now.tier.version > 0 && !describes(**manifest, now.image, *now.image.topic(id_.topic)));
  if (!uploads && !is_outdated) return nullptr;
  return [=, this, &now, previous = *manifest] {
    const Offset end = uploads ? now.work.upload_end : kNoOffset;
    // Charged in advance, so that several threads do not start at once.
    const uint64_t expected = std::min<uint64_t>(
        uploads ? backlog_bytes_ : 0, kMaxObjectsPerCommit * context_.settings.object_bytes);
    context_.next_upload_at =
        std::max(context_.next_upload_at, context_.clock.now()) +
        std::chrono::microseconds(expected * 1'000'000 /
                                  static_cast<uint64_t>(context_.copy_bytes_per_second));
    write(next_manifest(now, folder),
          [=, &settings = context_.settings, replica = now.replica](const auto& next) {
            return upload(*store, settings, replica, *previous, next, end);
          });
  };
}

// The sweep uses today's manifest after a delay, so reads that began before it can finish (S43).
void PartitionTier::plan_sweep(const Now& now, const std::string& folder,
                               const ManifestPtr& manifest) {
  const Instant time = context_.clock.now();
  if (sweep_.has_value() || (swept_version_ == now.tier.version && time < sweep_again_at_)) return;
  // A failed PUT may still arrive, so a sweep after a change is repeated once.
  const bool is_repeat = std::exchange(swept_version_, now.tier.version) == now.tier.version;
  const Duration delay =
      std::max(now.work.delete_delay, manifest->objects_size() * kSweepPausePerObject);
  sweep_ = {time + delay, folder, manifest, now.tier.version, epoch_};
  sweep_again_at_ = sweep_->due + (is_repeat ? context_.settings.sweep_interval
                                             : context_.settings.late_put_limit);
}

void PartitionTier::start_sweep() {
  context_.copiers.run(
      [store = context_.store, due = *sweep_] {
        return sweep(*store, due.folder, *due.manifest, due.version, due.epoch);
      },
      [this, self = shared_from_this(), epoch = epoch_](const absl::Status& status) {
        if (epoch == epoch_ && status.ok()) sweep_.reset();
        if (epoch == epoch_ && !status.ok())
          sweep_->due = context_.clock.now() + Retry::kLongestPause;
        // Health reports the error. A store that refuses deletions must not stop the uploads.
        finished("deleting objects", absl::OkStatus());
      });
}

NextManifest PartitionTier::next_manifest(const Now& now, const std::string& folder) const {
  const metadata::TopicImage& topic = *now.image.topic(id_.topic);
  NextManifest next{folder, now.tier.version + 1, epoch_, {}, context_.random.next()};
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

template <class Job>
void PartitionTier::write(const NextManifest& next, Job job) {
  context_.copiers.run(
      [next, job = std::move(job)] { return job(next); },
      [this, self = shared_from_this(), epoch = next.epoch,
       version = next.version](const absl::StatusOr<Written>& written) {
        if (written.ok() && epoch == epoch_) {
          const Manifest& manifest = *written->manifest;
          TierState state = state_of(manifest, written->manifest_bytes);
          state.version = version;
          *written_.emplace().mutable_next() = metadata::tier_record(state);
          written_->set_imported_epoch(std::max(state.last_epoch.value(), least_epoch_));
          written_at_ = context_.clock.now();
          repeat_at_ = Instant::min();
          context_.loader.add_manifest(id_, written->manifest);
        }
        finished("uploading", written.status());
      });
}

void PartitionTier::finished(const char* doing, const absl::Status& status) {
  busy_ = false;
  status.ok() ? retry_.succeeded() : retry_.failed(context_.clock.now(), context_.random);
  // kAborted: the replica changed meanwhile.
  const bool failed = !status.ok() && !absl::IsAborted(status);
  error_ = failed ? absl::StrCat(doing, ": ", status.message()) : "";
  context_.finished(id_);
}

std::string PartitionTier::trouble() const {
  if (written_.has_value() && context_.clock.now() - written_at_ >= kSlowCommit) {
    return "the controller does not commit the upload; look for a stopped broker or a tiered_store "
           "condition among the partition's other brokers";
  }
  return error_;
}

}  // namespace barnabas::tier
