// The file "vote": a voter's persistent state, in two slots that are written alternately, so that a
// torn write leaves the other slot intact.
//
//   slot 0 at byte 0, slot 1 at byte 4096; the one with the higher sequence counts. Big-endian.
//
//     0  magic            8     "BNBVOTE\1"
//     8  sequence         u64   one more with every write; odd in slot 1, even in slot 0
//    16  length           u32   of the content
//    20  CRC-32C          u32   over bytes 8 to 19 and the content
//    24  content
//          version i8 (1; 2; 3), flags u8 (1 abstaining, 4 prepared, 8 formed),
//          boot u64, node id i32, directory id 16 bytes,
//          term i32, vote: present i8, node id i32, directory id 16 bytes,
//          last synced round of the log: begin i64, end i64, digest u64,
//          cluster id: length i16 and bytes, voters: count i16, each node id i32 and directory id,
//          from version 2 on: the newest configuration whose entry has been compacted out of the
//          log: index i64 of its entry, length i16 and bytes (configuration.h),
//          from version 3 on: RememberedVoters (message.h): index i64 and term i32 of the newest
//          configuration entry, length i16 and bytes of a configuration
//
// Older releases set flag 2 during startup, when they might truncate a tail. It is read as flag 1.
// The writer uses the lowest version that can hold the record. In version 3, index 0 with no bytes
// means that the version 2 field has no configuration.
//
// A slot that was never written is all zero. A damaged slot may be a torn write that no message
// depended on, or a vote that was sent, so the caller treats it like a torn log tail (S6). Both
// slots damaged: kDataLoss.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "common/executor.h"
#include "raft/core/effects.h"
#include "raft/formation/formation_message.h"
#include "raft/store/entry_codec.h"
#include "storage/disk/disk.h"

namespace barnabas::raft {

struct VoteRecord {
  VoterId self;
  uint64_t boot = 0;
  HardState hard;
  FormationState formation = FormationState::kBlank;
  FoundingConfiguration founding;
  SyncedRound last_round;
  ConfigurationAt configuration = {};  // index 0: none but the founding one
  friend bool operator==(const VoteRecord&, const VoteRecord&) = default;
};

std::string encode_vote_record(const VoteRecord& record);
absl::StatusOr<VoteRecord> decode_vote_record(std::string_view content);

class VoteFile {
 public:
  struct Found {
    std::optional<VoteRecord> record;  // nullopt: a new file
    bool slot_damaged = false;
  };
  static absl::StatusOr<std::unique_ptr<VoteFile>> open(storage::Disk& disk,
                                                        const std::string& path, Found& found);
  ~VoteFile();

  // Writes and waits for the disk: at startup, and where later work depends on the write. The first
  // call during a pending write() overwrites its slot, so `record` must include all of its changes.
  absl::Status write_and_wait(const VoteRecord& record);

  // Writes; `done` comes on `loop`. Only when no write is under way: the slot that it overwrites
  // must not be the only durable one.
  using Written = absl::AnyInvocable<void(absl::Status)>;
  void write(const VoteRecord& record, Executor& loop, Written done);
  bool writing() const { return writing_; }

 private:
  VoteFile(storage::Disk& disk, storage::FilePtr file, std::string directory);
  absl::StatusOr<storage::SyncSet> put(const VoteRecord& record, bool over_the_same_slot);

  storage::Disk& disk_;
  storage::FilePtr file_;
  const std::string directory_;
  uint64_t sequence_ = 0;  // of the last write
  bool name_is_durable_ = false;
  bool writing_ = false;
  bool overtaken_ = false;  // write_and_wait() has durably overwritten the pending write()
  std::shared_ptr<VoteFile*> self_ = std::make_shared<VoteFile*>(this);
};

}  // namespace barnabas::raft
