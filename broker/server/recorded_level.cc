#include "broker/server/recorded_level.h"

#include <glog/logging.h>

#include "metadata/feature_levels.h"

namespace barnabas::broker {
namespace {

// The only level so far that changes a broker's files.
constexpr auto kRecordedLevel = static_cast<int32_t>(metadata::Level::kTransactions);

}  // namespace

void RecordedLevel::read(const storage::DataDirectory& directory) {
  transactions_ = directory.identity().metadata_version >= kRecordedLevel;
}

void RecordedLevel::update(const metadata::Image& image, storage::DataDirectory& directory,
                           partition::FileWorker& files) {
  if (transactions_ || writing_ || !metadata::is_finalized(image, metadata::Level::kTransactions)) {
    return;
  }
  writing_ = true;
  files.run([this, &directory]() -> Task {
    const absl::Status status = directory.record_metadata_version(kRecordedLevel);
    transactions_ = status.ok();
    if (!status.ok()) {
      LOG_EVERY_N(WARNING, 60) << "cannot record metadata.version in " << directory.path() << ": "
                               << status.message() << "; transactions wait until a retry succeeds";
    }
    return [this] { writing_ = false; };
  });
}

}  // namespace barnabas::broker
