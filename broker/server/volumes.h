// All entries of log.dirs. One that is missing or fails goes offline until the next start, and the
// broker serves with the others. The failure of the last one is returned as an error.
//
//   open() -> make_parts() -> recover() -> write_epoch() -> watch(), every second -> close()
//
// Used on the metadata loop, unless stated.

#pragma once

#include "broker/directories/directory_set.h"
#include "broker/server/volume.h"

namespace barnabas::broker {

class Volumes {
 public:
  // Releases the threads that wait for the disk of that entry, and so the locks that they hold.
  // Returns `why`, or the cause for which the disk was given up before.
  using GiveUp = std::function<absl::Status(size_t at, const absl::Status& why)>;

  Volumes(const BrokerConfig& config, Executor& loop, Conditions& conditions, GiveUp give_up)
      : config_(config), loop_(loop), conditions_(conditions), give_up_(std::move(give_up)) {}

  // `disks`: one for each entry.
  absl::Status open(const std::vector<DiskSeams>& disks, Random& random);
  void make_parts(const Volume::Wiring& wiring, directories::MoveContext moves, Random& random);
  void drop_parts();
  absl::Status recover(Random& random);

  const std::vector<Volume*>& online() const { return online_; }
  const Volume& newest() const;  // the online one with the highest stored broker epoch
  directories::DirectorySet& replicas() const { return *replicas_; }
  const std::string& cluster_id() const { return cluster_id_; }  // at open(); empty: none yet
  void add_to(proto::Register& registration) const;
  void add_to(proto::Inventory& inventory) const;
  void add_space_to(proto::Heartbeat& heartbeat) const;

  // Thread-safe. Of several directories, the space is the fullest one's, and counts are sums.
  const partition::DiskState& state() const {
    return has_several() ? combined_ : volumes_[0]->log().state();
  }
  void add_damage_to(scrub::DamageReport& report) const;
  std::vector<const storage::FlushStatistics*> flushes() const;

  // `done` runs once every online directory has the cluster id and the epoch on disk (S10).
  void write_epoch(const std::string& cluster_id, BrokerEpoch epoch,
                   std::function<void(const absl::Status&)> done);
  absl::Status watch(bool paused);
  // Ends moves and scrubbing.
  void stop();
  // Not OK unless every directory that has served is on disk. A thread may then hang.
  absl::Status close();

 private:
  bool has_several() const { return several_; }
  absl::Status open_one(size_t at, const DiskSeams& seams, Random& random);
  void report_offline(size_t at, const absl::Status& why);
  absl::Status take_offline(size_t at, const absl::Status& seen);
  void epoch_settled(size_t at);
  void record_paths();
  void combine_states();

  const BrokerConfig& config_;
  Executor& loop_;
  Conditions& conditions_;
  const GiveUp give_up_;
  directories::Directories directories_;
  std::vector<std::unique_ptr<Volume>> volumes_;  // as `directories_`; nullptr: not opened
  std::vector<Volume*> online_;
  std::unique_ptr<directories::DirectorySet> replicas_;
  std::set<std::string> used_paths_;  // the entries that have held a log directory
  // Also once log.dirs has shrunk to one entry: the replicas of a removed directory must stay
  // offline.
  bool several_ = !config_.more_directories.empty();
  std::set<size_t> new_disks_;  // the entries that had the file new-disk
  std::string cluster_id_;
  std::set<size_t> without_epoch_;
  std::function<void(const absl::Status&)> epoch_written_;
  absl::Status failed_;  // the first failure after recovery
  partition::DiskState combined_;
};

}  // namespace barnabas::broker
