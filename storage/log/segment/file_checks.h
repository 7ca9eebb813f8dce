// Checks of the files beside a log's segments, shared by recovery, the scrubber and
// `barnabas log verify`. None of them writes.

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka/records/batch.h"
#include "storage/disk/disk.h"
#include "storage/log/segment/segment_index.h"

namespace barnabas::storage {

// The checksum of the epoch checkpoint is the name of an empty file beside it, so that it needs no
// sync of its own: "leader-epoch-checkpoint.<CRC-32C, 8 hex digits>.crc".
std::string epoch_checksum_name(std::string_view checkpoint);
bool is_epoch_checksum_name(std::string_view name);

// Whether a producer snapshot has version 1 and matches its checksum.
bool is_sound_snapshot(std::string_view bytes);

// Compares the stored indexes of a segment with its batches.
class IndexCheck {
 public:
  struct Problem {
    std::string path;
    std::string reason;
  };

  IndexCheck(Disk& disk, const std::string& directory, Offset base);

  // Every batch of the segment, in order.
  void see(const kafka::BatchView& batch, uint64_t position);
  // After the last batch of a closed segment: at most one problem for each file.
  std::vector<Problem> finish();

 private:
  struct IndexFile {
    IndexFile(Disk& disk, std::string file, size_t size);
    // The first entry that no batch has confirmed; nullptr: there is none.
    const char* next() const { return confirmed < bytes.size() ? &bytes[confirmed] : nullptr; }

    Problem problem;
    size_t entry_size;
    std::string bytes;
    size_t confirmed = 0;
  };

  const Offset base_;
  IndexFile offsets_;
  IndexFile times_;
  LargestTimestamp largest_;
  int64_t last_indexed_timestamp_ = -1;
};

}  // namespace barnabas::storage
