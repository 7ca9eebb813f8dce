// The file that `barnabas quorum backup` writes (docs/reference/formats.md), and its transfer from
// the active controller in pages.

#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "common/clock.h"
#include "common/executor.h"
#include "common/timer.h"
#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

inline constexpr std::string_view kBackupMagic = "BNBBACK";

struct Backup {
  std::string cluster_id;
  WallTime time;
  Term term;
  metadata::Image image;
};

std::string encode_backup(const std::string& cluster_id, WallTime time, Term term,
                          const metadata::Image& image);
// kDataLoss: not a backup, or a damaged one. kFailedPrecondition: written by a newer release.
absl::StatusOr<Backup> decode_backup(std::string_view bytes);
// Parses a serialized proto::Image, with the same errors.
absl::StatusOr<proto::Image> parse_image(std::string_view bytes);

// Holds the latest backup while it is being read, so that all pages come from one image.
// Readers that start at the same Raft index share it; a later start replaces it.
class BackupPages {
 public:
  static constexpr size_t kPageBytes = size_t{3} << 20;  // gRPC clients accept 4 MiB by default
  static constexpr Duration kKeptFor = std::chrono::seconds(30);

  explicit BackupPages(Executor& loop, size_t page_bytes = kPageBytes)
      : loop_(loop), page_bytes_(page_bytes) {}

  Failure read(const std::string& token, const std::string& cluster_id, Term term,
               const metadata::Image& image, proto::BackupMetadataAnswer& page);
  // When this process last served the final page of a backup.
  std::optional<WallTime> last_completed() const { return last_completed_; }

 private:
  Executor& loop_;
  const size_t page_bytes_;
  std::string bytes_;
  LogIndex index_;
  std::string name_;  // the prefix of the tokens of `bytes_`
  Timer timer_{loop_};
  std::optional<WallTime> last_completed_;
};

}  // namespace barnabas::controller
