// An open log directory with everything that runs for it: its replicas, scrubber, topic catalog and
// recorded level. Used on the metadata loop.

#pragma once

#include "broker/config/config.h"
#include "broker/directories/directory_proposer.h"
#include "broker/partition/directory_partitions.h"
#include "broker/scrub/scrubber.h"
#include "broker/server/recorded_level.h"
#include "broker/server/seen_metadata.h"
#include "broker/server/topic_catalog.h"
#include "broker/session/controller_session.h"
#include "common/metrics/conditions.h"

namespace barnabas::broker {

// The disk of one log directory, and the threads that wait for it. See BrokerSeams.
struct DiskSeams {
  storage::Disk& disk;
  Executor& disk_loop;
  Executor* background_loop = nullptr;
  Executor* files_loop = nullptr;
  Executor* upkeep_loop = nullptr;
};

class Volume {
 public:
  // With several directories, one without traffic is written to this often, to notice its failure.
  static constexpr Duration kProbeEvery = std::chrono::seconds(5);

  // The parts of the broker that replicas use.
  struct Wiring {
    ControllerSession& session;
    const peer::Dialer& dialer;
    std::vector<Executor*> io_loops;
    // The options that are the same in every directory.
    std::function<partition::PartitionsOptions(storage::FlushScheduler&, partition::Proposer&)>
        options;
  };

  Volume(const BrokerConfig& config, DiskSeams seams, Executor& loop, Conditions& conditions,
         std::unique_ptr<partition::LogDirectory> log);
  void make_parts(const Wiring& wiring, Random& random);
  // Destroys them, while the parts in Wiring still exist.
  void drop_parts();
  absl::Status recover(Random& random);

  partition::LogDirectory& log() const { return *log_; }
  partition::DirectoryPartitions& replicas() const { return *replicas_; }
  scrub::Scrubber* scrubber() const {
    return scrubber_.get();
  }  // nullptr without a background loop
  directories::DirectoryProposer* proposer() const { return proposer_.get(); }
  partition::FileWorker& files() { return files_; }
  TopicCatalog& catalog() { return catalog_; }
  SeenMetadata& seen_metadata() { return seen_metadata_; }
  const proto::LastStop& last_stop() const { return last_stop_; }
  // Lists the open logs for a disaster recovery (decision 0029). They do not change, because the
  // broker is not registered yet. `index`: of this directory in the registration.
  void add_to(proto::Inventory& inventory, int32_t index) const;

  void record_level(const metadata::Image& image) { level_.update(image, log_->data(), files_); }
  void serve();
  // Call both about once a second. Not OK: the disk has failed or hangs. `paused`: see DiskWatch.
  absl::Status watch(bool paused);
  void maintain();
  // Ends the work on a failed disk, and waits for no thread.
  void abandon();
  // A clean stop.
  absl::Status close();

 private:
  void probe();

  const BrokerConfig& config_;
  const DiskSeams seams_;
  Executor& loop_;
  Conditions& conditions_;
  // Before the parts that use it, so that it outlives them and their jobs.
  const std::unique_ptr<partition::LogDirectory> log_;
  proto::LastStop last_stop_;
  RecordedLevel level_;
  SeenMetadata seen_metadata_{log_->data()};
  partition::FileWorker files_{seams_.files_loop, loop_};
  TopicCatalog catalog_{seams_.disk, log_->path(), files_};
  std::unique_ptr<directories::DirectoryProposer> proposer_;
  std::unique_ptr<scrub::Scrubber> scrubber_;
  std::unique_ptr<partition::DirectoryPartitions> replicas_;
  Instant catalog_verified_;
  Instant probe_at_;
};

}  // namespace barnabas::broker
