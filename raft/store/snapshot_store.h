// Stores snapshots of the applied state as files, and receives them from peers in chunks.
//
//   snapshots/<index, 20 digits>-<term, 10 digits>.snapshot
//     0  magic      8    "BNBSNAP\1"
//     8  index      i64  the last entry covered
//    16  term       i32
//    20  size       u64  of the content
//    28  CRC-32C    u32  of the content
//    32  CRC-32C    u32  over bytes 0 to 31
//    36  content
//
//   With the byte 2 in the magic, where the configuration is not the founding one:
//    32  configuration index  i64, and its size u32; the configuration (configuration.h)
//        CRC-32C              u32  over everything before; then the content
//
// A file gets its final name only once all of it is durable. An incoming snapshot is a .part file.
// It is fetched by position, so an interrupted transfer resumes, and it is accepted only if its
// checksum matches. The store keeps the two newest snapshots, and any that a peer is fetching.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/executor.h"
#include "raft/core/message.h"
#include "storage/disk/disk.h"

namespace barnabas::raft {

// For tools that work on a stopped node. The reader returns the last entry and the verified
// content.
absl::StatusOr<std::pair<EntryId, std::string>> read_snapshot_file(storage::Disk& disk,
                                                                   const std::string& path);
absl::Status write_snapshot_file(storage::Disk& disk, const std::string& directory,
                                 const EntryId& last, std::string_view content);

class SnapshotStore {
 public:
  static absl::StatusOr<std::unique_ptr<SnapshotStore>> open(storage::Disk& disk, Executor& loop,
                                                             std::string directory);
  ~SnapshotStore();

  std::optional<SnapshotOffer> latest() const;
  // The verified content. kNotFound: no such snapshot. kDataLoss: it is corrupt, has been renamed
  // to .damaged, and is no longer offered.
  absl::StatusOr<std::string> load(const EntryId& last);
  // kNotFound when that snapshot is not here (any more).
  absl::StatusOr<std::string> read(const EntryId& last, uint64_t position, size_t at_most);

  using Saved = absl::AnyInvocable<void(absl::StatusOr<SnapshotOffer>)>;
  // Durable before `done`.
  void save(const EntryId& last, std::string_view content, Saved done,
            const ConfigurationAt& configuration = {});

  // ---- Receiving ----
  // Starts or resumes receiving `offer`. Returns the position of the next chunk.
  absl::StatusOr<uint64_t> begin(const SnapshotOffer& offer);
  absl::Status add(uint64_t position, std::string_view bytes);
  uint64_t arrived() const { return arrived_; }
  // Call once all chunks have arrived. `done` gets kDataLoss if the checksum is wrong: start again.
  void finish(Saved done);

 private:
  SnapshotStore(storage::Disk& disk, Executor& loop, std::string directory);
  std::string path(const EntryId& last) const;
  absl::Status adopt(const std::string& name);
  void publish(storage::FilePtr file, const std::string& from, const SnapshotOffer& offer,
               Saved done);
  absl::Status prune();
  absl::Status drop_parts(const std::string& but);
  absl::Status put_aside(const EntryId& last);

  storage::Disk& disk_;
  Executor& loop_;
  const std::string directory_;
  std::map<EntryId, SnapshotOffer> offers_;
  std::map<EntryId, Instant> read_at_;  // when each snapshot was last read
  std::optional<SnapshotOffer> arriving_;
  storage::FilePtr arriving_file_;
  uint64_t arrived_ = 0;
  std::shared_ptr<SnapshotStore*> self_ = std::make_shared<SnapshotStore*>(this);
};

}  // namespace barnabas::raft
