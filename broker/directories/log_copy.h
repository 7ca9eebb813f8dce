// Copies the files of a log that is in use, in rounds. Each round takes what is new since the last
// one, so the final round, after the log has closed, is short.
//
// A copied part of a segment stays valid while the segment's id and the log's generation are the
// same. Compaction, repair and truncation change them, and the file is then copied again (S49).
//
// Reading and writing are separate steps, so that each runs on the thread of its own disk.

#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "storage/log/log.h"

namespace barnabas::directories {

struct FilePiece {
  std::string name;
  uint64_t at = 0;  // the copy is cut here first
  std::string bytes;
};

class LogCopyReader {
 public:
  static constexpr size_t kMaxFilesPerStep = 64;

  LogCopyReader(storage::Disk& disk, std::string directory)
      : disk_(disk), directory_(std::move(directory)) {}

  // Plans a round over the segments, and returns their uncopied bytes. Under the partition's lock.
  uint64_t begin_round(const storage::Log& log);
  // After begin_round() on the closed log: extends that round to all files, and returns their
  // names.
  absl::StatusOr<std::set<std::string>> make_round_final();
  bool round_is_done() const { return round_.empty(); }
  // The caller must write all pieces, in order.
  absl::StatusOr<std::vector<FilePiece>> read(size_t max_bytes);

  uint64_t copied_bytes() const { return copied_bytes_; }  // of segments
  Offset copied_end() const { return copied_end_; }        // of whole segments

 private:
  static constexpr uint64_t kWholeFile = UINT64_MAX;
  struct File {
    std::pair<uint64_t, uint64_t> version;  // generation and segment id
    uint64_t size = kWholeFile;
    uint64_t copied = 0;
    Offset end = kNoOffset;  // set for segments only
  };

  storage::Disk& disk_;
  const std::string directory_;
  std::map<std::string, File> files_;
  std::deque<std::string> round_;
  bool final_ = false;
  uint64_t copied_bytes_ = 0;
  Offset copied_end_{0};
};

// The pieces' bytes are durable on return.
absl::Status write_pieces(storage::Disk& disk, const std::string& directory,
                          const std::vector<FilePiece>& pieces);
// Removes all files but `names`, and renames the directory to `to`, durably.
absl::Status publish_copy(storage::Disk& disk, const std::string& directory,
                          const std::set<std::string>& names, const std::string& to);

}  // namespace barnabas::directories
