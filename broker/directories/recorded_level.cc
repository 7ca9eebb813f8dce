#include "broker/directories/recorded_level.h"

#include <glog/logging.h>

#include "metadata/feature_levels.h"

namespace barnabas::directories {

static_assert(metadata::kOldestMetadataVersion == storage::kBaselineLevel);

void RecordedLevel::update(const metadata::Image& image, storage::DataDirectory& directory,
                           partition::FileWorker& files) {
  const int32_t level = image.feature_level(metadata::kMetadataVersion);
  if (writing_ || level <= recorded_) return;
  writing_ = true;
  files.run([this, &directory, level]() -> Task {
    const absl::Status status = directory.record_metadata_version(level);
    if (!status.ok()) {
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
