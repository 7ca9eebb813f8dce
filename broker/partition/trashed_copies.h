// The closed replicas of deleted topics in one log directory (metadata/rules/trash.h). Each is in a
// directory `<topic>-<partition>.<topic id>-trash`, and has a line in the file
//
//   deleted-checkpoint 0                                                         version
//                      <number of lines>
//                      <topic id> <partition> <topic> <high watermark> <lineage> <recovery point>
//                          <local start> <end> <last epoch> <bytes>
//
// The line is written before the directory is renamed, and removed after the directory. So a line
// without a directory marks a lost copy, which an empty log must not replace unnoticed (S70).
//
// Only the files thread changes it, except during startup and a clean stop. Any thread may read.

#pragma once

#include <absl/status/status.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/partition/checkpoints.h"
#include "common/mutex.h"
#include "metadata/image.h"
#include "storage/directory/data_directory.h"
#include "storage/disk/disk.h"

namespace barnabas::partition {

struct TrashedCopy {
  std::string topic;  // its name when it was closed
  bool is_lost = false;
  Checkpoints::Known known = {};
  Offset end{0};
  LeaderEpoch last_epoch = kNoLeaderEpoch;
  uint64_t bytes = 0;
};

storage::DataDirectory::PartitionDirectory trash_directory_of(const metadata::TopicPartition& id,
                                                              const std::string& topic);

class TrashedCopies {
 public:
  using Copies = std::map<metadata::TopicPartition, TrashedCopy>;

  TrashedCopies(storage::Disk& disk, storage::DataDirectory& directory)
      : disk_(disk), directory_(directory) {}

  // Also sets aside the directories that have no line.
  absl::Status load(Random& random);
  // A new pointer after each change.
  std::shared_ptr<const Copies> all() const;

  // These three change only the memory.
  void set(const Copies& copies);
  void mark_lost(const std::vector<metadata::TopicPartition>& ids);
  void erase(const std::vector<metadata::TopicPartition>& ids);
  // Writes the file if it is outdated, and waits for the disk.
  absl::Status save();

 private:
  void publish(Copies copies);

  storage::Disk& disk_;
  storage::DataDirectory& directory_;
  bool is_saved_ = true;
  mutable Mutex mutex_;
  std::shared_ptr<const Copies> copies_ GUARDED_BY(mutex_) = std::make_shared<const Copies>();
};

}  // namespace barnabas::partition
