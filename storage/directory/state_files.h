// The small files of a data directory that are replaced as a whole: identity, broker epoch and
// checkpoints. Their formats have no checksum, so each gets a copy that has one:
//
//   <name>.copy    "0 <CRC-32C of the content, 8 hex digits>\n", then the content
//
// A sound copy overrides its file. Both are synced before either is renamed, so after a crash each
// holds the old or the new content. Damage to one of the two loses nothing.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "common/mutex.h"
#include "storage/disk/disk.h"

namespace barnabas::storage {

inline constexpr char kCopySuffix[] = ".copy";

std::string copy_text(std::string_view content);
// nullopt: the copy is damaged.
std::optional<std::string> parse_copy(std::string_view text);

// The content of the copy if it is sound, and otherwise of the file. Writes nothing.
// kNotFound: neither exists. kDataLoss: the copy is damaged and the file is missing.
absl::StatusOr<std::string> read_state_file(Disk& disk, const std::string& path);

// Thread-safe. Every write waits for the disk.
class StateFiles {
 public:
  StateFiles(Disk& disk, std::string directory) : disk_(disk), directory_(std::move(directory)) {}

  // As read_state_file(). Also restores a damaged file or copy, if the disk has room.
  absl::StatusOr<std::string> read(const std::string& name);
  absl::Status write(const std::string& name, std::string content);

  // Gives a copy to each file that was read or written so far, and to all later ones.
  absl::Status start_copies();
  // Rewrites each file or copy that differs from the content last read or written.
  absl::Status restore_all();
  // How many damaged files and copies were rewritten.
  uint64_t restored() const { return restored_; }

 private:
  absl::Status store(const std::string& name, const std::string& content) REQUIRES(mutex_);
  absl::Status restore(const std::string& name, const std::string& content, bool copy_expected)
      REQUIRES(mutex_);

  Disk& disk_;
  const std::string directory_;
  std::atomic<uint64_t> restored_{0};
  Mutex mutex_;
  bool has_copies_ GUARDED_BY(mutex_) = false;
  std::map<std::string, std::string> contents_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::storage
