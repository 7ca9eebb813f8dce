#include "broker/directories/seen_metadata.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <utility>
#include <vector>

namespace barnabas::directories {
namespace {

constexpr char kSeenMetadataName[] = "metadata-seen";

absl::Status write_seen(storage::DataDirectory& directory, const metadata::Tenure& seen) {
  return directory.write_state(kSeenMetadataName, absl::StrCat("0\n", seen.id.text(), " ",
                                                               seen.last_decision.value(), "\n"));
}

metadata::Tenure read_seen(storage::DataDirectory& directory) {
  const std::vector<std::string> words =
      absl::StrSplit(directory.read_state(kSeenMetadataName).value_or(""), absl::ByAnyChar(" \n"),
                     absl::SkipEmpty());
  int64_t index = 0;
  if (words.size() != 3 || words[0] != "0" || !absl::SimpleAtoi(words[2], &index)) return {};
  return {Uuid::parse(words[1]).value_or(Uuid()), LogIndex{index}};
}

}  // namespace

SeenMetadata::SeenMetadata(storage::DataDirectory& directory)
    : directory_(directory), at_start_(read_seen(directory)) {}

void SeenMetadata::save(partition::FileWorker& files) {
  if (newest_ == saved_ || std::exchange(is_writing_, true)) return;
  files.run([this, seen = newest_]() -> Task {
    return [this, seen, status = write_seen(directory_, seen)] {
      is_writing_ = false;
      trouble_ = std::string(status.message());
      if (status.ok()) saved_ = seen;
    };
  });
}

absl::Status SeenMetadata::save_now() {
  return newest_ == saved_ ? absl::OkStatus() : write_seen(directory_, newest_);
}

}  // namespace barnabas::directories
