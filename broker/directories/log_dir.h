// One entry of log.dirs, with everything that runs for it: its storage, replicas, scrubber, topic
// catalog and recorded level.
//
//   open() -> make_replicas() -> recover() -> serve() -> close(), or take_offline()
//
// Used on the metadata loop. After startup, any thread may call the accessors.

#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/config/config.h"
#include "broker/directories/directory_proposer.h"
#include "broker/directories/recorded_level.h"
#include "broker/directories/seen_metadata.h"
#include "broker/directories/topic_catalog.h"
#include "broker/partition/replica_manager.h"
#include "broker/scrub/scrubber.h"
#include "broker/session/controller_session.h"
#include "common/metrics/conditions.h"

namespace barnabas::directories {

using metadata::TopicPartition;

// The disk of one log directory, and the threads that wait for it.
struct DiskSeams {
  storage::Disk& disk;
  Executor& disk_loop;                  // flushes
  Executor* background_loop = nullptr;  // compaction, scrubbing; nullptr: none
  // Threads for blocking disk calls. Without them, the metadata loop blocks.
  Executor* files_loop = nullptr;
  Executor* upkeep_loop = nullptr;
  // Releases the threads that wait for the disk, and so the locks that they hold. Returns `why`, or
  // the cause for which the disk was given up before.
  std::function<absl::Status(const absl::Status& why)> give_up = [](const absl::Status& why) {
    return why;
  };
  // The thread of a further cleaner, numbered from 1, which starts on first use. Called on the
  // metadata loop. nullptr: all cleaners share background_loop.
  std::function<Executor&(size_t number)> cleaner_loop = nullptr;
};

// The parts of the broker that replicas use.
struct ReplicaWiring {
  broker::ControllerSession& session;
  const peer::Dialer& dialer;
  std::vector<Executor*> io_loops;
  // The options that are the same in every directory.
  std::function<partition::PartitionsOptions(storage::FlushScheduler&, partition::Proposer&)>
      options;
};

class LogDir {
 public:
  // With several directories, one without traffic is written to this often, to notice its failure.
  static constexpr Duration kProbeEvery = std::chrono::seconds(5);

  LogDir(std::string path, const broker::BrokerConfig& config, DiskSeams seams, Executor& loop,
         Conditions& conditions);

  // `was_used`: the path has held a log directory, so an empty one is an unmounted disk. After an
  // error, the directory stays offline.
  absl::Status open(bool was_used, bool one_of_several, Random& random);
  void make_replicas(const ReplicaWiring& wiring, Random& random);
  // Destroys them, while the parts in ReplicaWiring still exist.
  void drop_replicas();
  absl::Status recover(Random& random);
  // `done` runs once the cluster id and the epoch are on disk (S10), or cannot be written.
  void write_epoch(const std::string& cluster_id, BrokerEpoch epoch,
                   std::function<void(const absl::Status&)> done);
  void serve();

  const std::string& path() const { return path_; }
  const DiskSeams& seams() const { return seams_; }
  bool was_opened() const { return storage_ != nullptr; }
  bool is_online() const { return online_; }
  bool is_cordoned() const { return cordoned_; }
  void set_cordoned(bool cordoned) { cordoned_ = cordoned; }
  // The operator has marked the disk as the replacement of another.
  bool is_new_disk() const { return is_new_disk_; }
  const scrub::Scrubber* scrubber() const { return scrubber_.get(); }  // may be nullptr

  // ---- Only if was_opened() ----
  partition::LogDirStorage& storage() const { return *storage_; }
  partition::ReplicaManager& replicas() const { return *replicas_; }
  partition::FileWorker& files() { return files_; }
  const proto::LastStop& last_stop() const { return last_stop_; }
  const metadata::Tenure& seen_at_start() const { return seen_metadata_->at_start(); }
  // The free space above log.dirs.free.min.bytes. The trash counts as free (S73).
  uint64_t room() const;
  // Lists the open logs and the trash for a disaster recovery. They do not change, because the
  // broker is not registered yet. `index`: of this directory in the registration.
  void add_to(proto::Inventory& inventory, int32_t index) const;

  // For images that include this broker's registration.
  void record_level(const metadata::Image& image) {
    level_.update(image, storage_->data(), files_);
  }
  void record_metadata(const metadata::Image& image, const metadata::Delta& delta);
  void update_proposer(const metadata::Image& image);

  // Call both about once a second. Not OK: the disk has failed or hangs. `paused`: see DiskWatch.
  absl::Status watch(bool paused);
  void maintain();
  void stop_scrubbing();
  // Ends the work on a failed disk, and waits for no thread. The caller takes the replicas offline,
  // once no move uses them.
  void take_offline();
  // A clean stop.
  absl::Status close();

 private:
  void probe();

  const std::string path_;
  const broker::BrokerConfig& config_;
  const DiskSeams seams_;
  Executor& loop_;
  Conditions& conditions_;
  std::atomic<bool> online_ = false;
  std::atomic<bool> cordoned_ = false;
  bool is_new_disk_ = false;
  size_t open_files_ = 0;  // this directory's share of the broker's open segment files
  // Before the members that use it, so that it outlives them and their jobs.
  std::unique_ptr<partition::LogDirStorage> storage_;
  proto::LastStop last_stop_;
  RecordedLevel level_;
  std::optional<SeenMetadata> seen_metadata_;
  partition::FileWorker files_{seams_.files_loop, loop_};
  TopicCatalog catalog_{seams_.disk, path_, files_};
  std::unique_ptr<DirectoryProposer> proposer_;  // nullptr in a broker's only directory
  std::unique_ptr<scrub::Scrubber> scrubber_;    // nullptr without a background loop
  std::unique_ptr<partition::ReplicaManager> replicas_;
  Instant catalog_verified_;
  Instant probe_at_;
};

}  // namespace barnabas::directories
