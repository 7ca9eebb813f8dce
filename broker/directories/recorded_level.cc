#include "broker/directories/recorded_level.h"

#include <glog/logging.h>

#include "metadata/feature_levels.h"

namespace barnabas::directories {
namespace {

using metadata::Level;

static_assert(static_cast<int32_t>(Level::kVerifiedData) == storage::kLevelWithChecksums);

// The highest finalized level that changes a broker's files; 0: none.
int32_t level_to_record(const metadata::Image& image) {
  for (const Level level : {Level::kCompactionMarks, Level::kVerifiedData, Level::kTransactions}) {
    if (metadata::is_finalized(image, level)) return static_cast<int32_t>(level);
  }
  return 0;
}

}  // namespace

void RecordedLevel::read(const storage::DataDirectory& directory) {
  recorded_ = directory.identity().metadata_version;
  enable_features_of(recorded_);
}

void RecordedLevel::enable_features_of(int32_t level) {
  transactions_ = level >= static_cast<int32_t>(Level::kTransactions);
  compaction_marks_ = level >= static_cast<int32_t>(Level::kCompactionMarks);
}

void RecordedLevel::update(const metadata::Image& image, storage::DataDirectory& directory,
                           partition::FileWorker& files) {
  const int32_t level = level_to_record(image);
  if (writing_ || level <= recorded_) return;
  writing_ = true;
  files.run([this, &directory, level]() -> Task {
    const absl::Status status = directory.record_metadata_version(level);
    if (status.ok()) {
      enable_features_of(level);
    } else {
      LOG_EVERY_N(WARNING, 60) << "cannot record metadata.version " << level << " in "
                               << directory.path() << ": " << status.message()
                               << "; the broker does not use that level until a retry succeeds";
    }
    return [this, level, status] {
      writing_ = false;
      trouble_ = std::string(status.message());
      if (status.ok()) recorded_ = level;
    };
  });
}

}  // namespace barnabas::directories
