// I39, I42: "Below the high watermark all replicas are the same, byte for byte." Reads the log
// files themselves, and not through the code under test.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "common/ids.h"
#include "storage/disk/disk.h"
#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

// The segments of one partition, one after the other, cut where the batch that holds `end` begins,
// from the one that holds `from` on.
absl::StatusOr<std::string> read_batches(storage::Disk& disk, const std::string& directory,
                                         Offset end, Offset from = Offset(0));

class ReplicaContents {
 public:
  explicit ReplicaContents(Findings& findings) : findings_(findings) {}

  // What `replica` holds of `partition` below the high watermark; an error where its files cannot
  // be read, which is reported.
  void holds(const std::string& partition, const std::string& replica,
             absl::StatusOr<std::string> content);
  // Compares; forgets what was collected.
  void judge();

 private:
  struct Held {
    std::string partition;
    std::string replica;
    std::string content;
  };
  Findings& findings_;
  std::vector<Held> held_;
};

}  // namespace barnabas::simulation
