// A sorted map that holds applied metadata, with the applied index in the same write batch (P17).
// The controller uses RocksDB; the simulator and tests use memory_store.h. It never holds a vote or
// a Raft entry: unsynced writes may be lost, and the Raft log replays them.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"

namespace barnabas::storage {

struct StoreWrite {
  std::string key;
  std::optional<std::string> value;  // nullopt: delete
};

class MetadataStore {
 public:
  virtual ~MetadataStore() = default;
  // Atomic. `applied` must be above applied().
  virtual absl::Status apply(const std::vector<StoreWrite>& writes, LogIndex applied,
                             Term term) = 0;
  virtual LogIndex applied() const = 0;  // 0: nothing yet
  virtual Term applied_term() const = 0;
  // The index up to which the content survives a crash.
  virtual LogIndex durable_applied() const = 0;
  virtual absl::Status flush() = 0;  // makes everything applied durable; waits
  // Visits the rows whose keys begin with `prefix`, in key order.
  virtual absl::Status scan(
      std::string_view prefix,
      absl::FunctionRef<void(std::string_view key, std::string_view value)> each) const = 0;
  // Replaces the whole content atomically (with a snapshot, or with nothing at index 0). A crash
  // leaves either the old or the new content.
  virtual absl::Status replace(const std::vector<StoreWrite>& content, LogIndex applied,
                               Term term) = 0;
};

// kDataLoss, here or from scan(): the store is damaged. It may then be set aside and rebuilt,
// because the Raft log and its snapshots hold all its content (F39, F40).
absl::StatusOr<std::unique_ptr<MetadataStore>> open_rocksdb_store(const std::string& directory);
// Appends ".damaged" to the directory's name, replacing an older one. The store must be closed.
absl::Status set_aside_store(const std::string& directory);

}  // namespace barnabas::storage
