// One tiered replica: decides its next job, and what it asks of the controller. On the metadata
// loop.
//
//   upload, import or rebuild --> manifest --> ChangeTiers --> the image has the next version
//                      ^                                          |                |
//                      +-- lost objects <-- audit, confirmation <-+                v
//                                                     |                 sweep, after a delay
//                                                     v
//                                              local retention
//
// A follower only confirms the records that it is to delete, and rebuilds what the store has lost
// of them (S87). Its commit competes with the leader's for the next version.

#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/tier/copiers.h"
#include "broker/tier/jobs.h"
#include "broker/tier/read/loader.h"
#include "broker/tier/rebuild.h"
#include "broker/tier/store_view.h"
#include "proto/session.pb.h"

namespace barnabas::tier {

// The state that the replicas of one broker share.
struct TierContext {
  BrokerId self;
  const broker::TierSettings& settings;
  const std::string& cluster_id;
  Store* store;  // nullptr: only log start offsets are committed
  Loader& loader;
  Copiers& copiers;
  const Clock& clock;
  Random& random;
  // Called when a job of the partition has ended. It must not call advance() at once.
  std::function<void(const TopicPartition&)> finished;
  Instant next_upload_at = Instant::min();  // by the limit on the rate
  int64_t copy_bytes_per_second = settings.copy_bytes_per_second;
  size_t replicas = 0;                  // that are tiered
  Instant doubted_at = Instant::min();  // objects may have been lost until then
};

class PartitionTier : public std::enable_shared_from_this<PartitionTier> {
 public:
  static constexpr Duration kRepeatAfter = std::chrono::seconds(1);

  PartitionTier(TierContext& context, const TopicPartition& id) : context_(context), id_(id) {}

  // Starts the job that is due, and adds to `message`. True: a job waits for a thread, or for the
  // limit on the rate.
  bool advance(const metadata::Image& image, const TierSource& replica,
               proto::ChangeTiers& message);

  uint64_t backlog_bytes() const { return backlog_bytes_; }
  bool is_leading() const { return leads_; }
  // Why its work does not advance; empty if it does.
  std::string trouble() const;
  size_t lost_objects() const { return view_.losses_after(Offset{0}).size(); }
  // What the store has lost, and the way out; empty: nothing.
  const std::string& damage() const { return damage_; }

 private:
  using Start = std::function<void()>;  // of a job; empty: none is due
  // Each kind of job has its own retries, so that a failing one does not stop the others.
  enum JobKind : uint8_t { kRebuild, kUpload, kConfirm, kProducers, kAudit };
  static constexpr std::array kJobNames = {"rebuilding", "uploading", "checking uploaded records",
                                           "reading the producer state", "listing objects"};
  struct Attempts {
    Retry retry;
    int failures = 0;  // in a row
    std::string error;
  };
  struct Sweep {
    Instant due;
    std::string folder;
    ManifestPtr manifest;
    int64_t version = 0;
    LeaderEpoch epoch;
    Offset start;
  };
  // The outcome of the last job that read the producer state.
  struct Inherited {
    Offset below;
    Instant at;
    std::string damage;  // empty: the state is complete
  };
  // The state that one advance() works with.
  struct Now {
    const metadata::Image& image;
    const metadata::PartitionImage& state;
    const TierState& tier;
    const TierSource& replica;
    TierWork work;
  };

  void follow_image(const Now& now);
  void reset_jobs();
  void add_change(const Now& now, proto::ChangeTiers& message);
  // Forgets the failures of a job that is not needed.
  bool is_due(JobKind kind, bool is_needed);
  bool must_wait_for_rate();

  Start next_job(const Now& now);
  Start next_job_of_leader(const Now& now);
  Start next_job_of_follower(const Now& now);
  Start next_rebuild_of_follower(const Now& now);
  std::string damage_of_follower(const Now& now) const;
  void add_producer_damage(const Now& now);
  Start next_import(const Now& now);
  // A null `manifest` is lost.
  Start next_check(const Now& now, const ManifestPtr& manifest);
  Start next_manifest_rebuild(const Now& now);
  void start_manifest_rebuild(const Now& now);
  Start next_write(const Now& now, const ManifestPtr& manifest);
  Start next_upload(const Now& now, const ManifestPtr& previous, bool is_outdated);
  AuditScope audit_scope(JobKind kind, const Now& now, const ManifestPtr& manifest) const;
  void start_audit(const Now& now, const ManifestPtr& manifest);
  void plan_sweep(const Now& now, const ManifestPtr& manifest);
  void start_sweep();
  NextManifest next_manifest(const Now& now) const;
  // `done` gets the result of `job` and returns its status. It is skipped after reset_jobs().
  template <class Job, class Done>
  void run(JobKind kind, Job job, Done done);
  // `bytes` count towards the limit on the rate.
  template <class Job>
  void write(JobKind kind, const NextManifest& next, uint64_t bytes, Job job);
  void wrote(const Written& written, int64_t version);

  TierContext& context_;
  const TopicPartition id_;

  LeaderEpoch epoch_ = kNoLeaderEpoch;
  bool leads_ = false;
  std::string folder_;  // empty until the store has an owner
  uint64_t resets_ = 0;
  bool busy_ = false;
  bool is_throttled_ = false;
  std::array<Attempts, kJobNames.size()> attempts_;
  std::string blocked_;      // why no job can start
  int32_t least_epoch_ = 0;  // an import must start a later one
  uint64_t backlog_bytes_ = 0;

  StoreView view_;  // of a leader
  // Of a follower: why its last confirmation ended early, and whether a rebuild has followed it.
  Audit missed_;
  bool has_tried_rebuild_ = false;
  std::string damage_;
  // Like the producer state, it outlasts reset_jobs(). A running job owns it.
  std::shared_ptr<Inherited> inherited_;
  std::shared_ptr<KnownFooters> footers_;  // while the manifest is lost
  // The objects of failed jobs that are not deleted yet. A running job owns the vector.
  std::shared_ptr<std::vector<std::string>> attempted_;
  int64_t failed_version_ = -1;  // of the last write that failed

  std::optional<proto::ChangeTiers::Partition> written_;  // a manifest that is not committed yet
  Instant written_at_;
  Offset sent_start_ = kNoOffset;
  Instant repeat_at_ = Instant::min();

  std::optional<Sweep> sweep_;
  // Of the last planned sweep in this epoch.
  int64_t swept_version_ = -1;
  Offset swept_start_{0};
  Instant sweep_again_at_;
};

}  // namespace barnabas::tier
