// Records the finalized level in the broker's data directory before its logs use it, so that an
// older release refuses the directory instead of misreading it
// (docs/internals/notes/controller.md#feature-levels).

#pragma once

#include <string>

#include "broker/partition/file_worker.h"
#include "metadata/image.h"
#include "storage/directory/data_directory.h"

namespace barnabas::directories {

class RecordedLevel {
 public:
  // Before any other thread uses `directory`.
  void read(const storage::DataDirectory& directory) {
    recorded_ = directory.identity().metadata_version;
  }
  // On the metadata loop, after each change of the image, and periodically to retry a failed write.
  void update(const metadata::Image& image, storage::DataDirectory& directory,
              partition::FileWorker& files);

  // Why the last attempt to record failed; empty if it did not.
  const std::string& trouble() const { return trouble_; }

 private:
  std::string trouble_;
  int32_t recorded_ = 0;
  bool writing_ = false;
};

}  // namespace barnabas::directories
