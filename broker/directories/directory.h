// One entry of log.dirs.

#pragma once

#include <atomic>
#include <deque>
#include <string>

#include "broker/directories/directory_proposer.h"
#include "broker/partition/directory_partitions.h"

namespace barnabas::directories {

using metadata::TopicPartition;

// Only the metadata loop changes it, and after startup only the atomic fields.
struct Directory {
  std::string path;
  // These are nullptr if the directory could not be opened. It is then never online.
  partition::LogDirectory* log = nullptr;
  partition::DirectoryPartitions* replicas = nullptr;
  DirectoryProposer* proposer = nullptr;  // also nullptr in a broker's only directory
  std::atomic<bool> online = false;
  std::atomic<bool> cordoned = false;

  // The free space above log.dirs.free.min.bytes.
  uint64_t room() const {
    const uint64_t free = log->state().free_bytes;
    return free - std::min(free, log->state().free_min_bytes.load());
  }
};

using Directories = std::deque<Directory>;

// The directory in which the replica is open, or nullptr. Thread-safe.
inline const Directory* holder_of(const Directories& all, const TopicPartition& id) {
  for (const Directory& directory : all) {
    if (directory.online && directory.replicas->find(id) != nullptr) return &directory;
  }
  return nullptr;
}

}  // namespace barnabas::directories
