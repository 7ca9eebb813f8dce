// I38, I40, I42, S25: "What a reader is given matches its checksum, goes on where it asked, and
// lies below the high watermark; and what was there once is never out of range."

#pragma once

#include <absl/status/status.h>

#include <string>

#include "common/ids.h"
#include "kafka/records/batch.h"
#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class ServedBatches {
 public:
  explicit ServedBatches(Findings& findings) : findings_(findings) {}

  // `batch` came for whoever asked for `position`, with this high watermark. False: it is reported,
  // and means nothing.
  bool served(const std::string& partition, Offset position, Offset high_watermark,
              const kafka::BatchView& batch);
  // How reading a leader's log came out. False: it is reported.
  bool readable(const std::string& partition, const absl::Status& status);
  // Somebody who has read up to `position` is told that this is out of range. `log_start`: what was
  // before it may have been deleted.
  void out_of_range(const std::string& partition, Offset position, Offset log_start);

 private:
  Findings& findings_;
};

}  // namespace barnabas::simulation
