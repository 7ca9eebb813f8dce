// One tiered replica: decides its next job, and what it asks of the controller. On the metadata
// loop.
//
//   upload or import --> manifest --> ChangeTiers, repeated --> the image has the next version
//                                                                  |
//                        sweep <-- file.delete.delay.ms later <----+

#pragma once

#include <memory>
#include <optional>
#include <string>

#include "broker/tier/copiers.h"
#include "broker/tier/jobs.h"
#include "broker/tier/read/loader.h"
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
  // Called when a job of the partition has ended.
  std::function<void(const TopicPartition&)> finished;
  Instant next_upload_at = Instant::min();  // by the limit on the rate
  int64_t copy_bytes_per_second = settings.copy_bytes_per_second;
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
  // Why its work does not advance; empty if it does.
  std::string trouble() const;

 private:
  struct Sweep {
    Instant due;
    std::string folder;
    ManifestPtr manifest;
    int64_t version = 0;
    LeaderEpoch epoch;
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
  void add_change(const Now& now, proto::ChangeTiers& message);
  // The job to start; empty: none is due.
  std::function<void()> next_job(const Now& now);
  std::function<void()> next_job_of_leader(const Now& now, const std::string& folder);
  void plan_sweep(const Now& now, const std::string& folder, const ManifestPtr& manifest);
  void start_sweep();
  NextManifest next_manifest(const Now& now, const std::string& folder) const;
  template <class Job>
  void write(const NextManifest& next, Job job);
  void finished(const char* doing, const absl::Status& status);

  TierContext& context_;
  const TopicPartition id_;

  LeaderEpoch epoch_ = kNoLeaderEpoch;  // in which this broker leads
  bool busy_ = false;
  bool is_throttled_ = false;
  Retry retry_;
  std::string error_;
  const char* blocked_ = "";  // why no job can start
  int32_t least_epoch_ = 0;   // an import must start a later one
  uint64_t backlog_bytes_ = 0;

  std::optional<proto::ChangeTiers::Partition> written_;  // a manifest that is not committed yet
  Instant written_at_;
  Offset sent_start_ = kNoOffset;
  Instant repeat_at_ = Instant::min();

  std::optional<Sweep> sweep_;
  int64_t swept_version_ = -1;  // of the last planned sweep in this epoch
  Instant sweep_again_at_;
};

}  // namespace barnabas::tier
