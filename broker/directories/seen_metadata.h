// The newest decision that this broker has applied, in the file `metadata-seen`. After a restart it
// shows whether the quorum was rolled back (S63). Nothing waits for the file, so a crash can lose
// the last second.
//
//   "0\n<tenure id> <index>\n", with a checksummed copy (storage/directory/state_files.h)
//
// Used on the metadata loop.

#pragma once

#include <absl/status/status.h>

#include <string>

#include "broker/partition/file_worker.h"
#include "metadata/values/history.h"
#include "storage/directory/data_directory.h"

namespace barnabas::directories {

class SeenMetadata {
 public:
  // Before any other thread uses `directory`.
  explicit SeenMetadata(storage::DataDirectory& directory);

  const metadata::Tenure& at_start() const { return at_start_; }
  void set(const metadata::Tenure& seen) { newest_ = seen; }
  // Writes the file if it is outdated. Call it periodically.
  void save(partition::FileWorker& files);
  // Likewise, and waits. For a clean stop, once `files` has stopped.
  absl::Status save_now();
  // Why the last write failed; empty if it did not.
  const std::string& trouble() const { return trouble_; }

 private:
  storage::DataDirectory& directory_;
  const metadata::Tenure at_start_;
  metadata::Tenure newest_;
  metadata::Tenure saved_;
  bool is_writing_ = false;
  std::string trouble_;
};

}  // namespace barnabas::directories
