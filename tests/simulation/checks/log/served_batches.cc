#include "tests/simulation/checks/log/served_batches.h"

#include <absl/strings/str_cat.h>

namespace barnabas::simulation {

bool ServedBatches::served(const std::string& partition, Offset position, Offset high_watermark,
                           const kafka::BatchView& batch) {
  const auto report = [&](const char* invariant, const std::string& what) {
    findings_.report(invariant, absl::StrCat(partition, ": the batch at offset ",
                                             batch.base_offset().value(), what));
    return false;
  };
  if (!batch.crc_matches()) {
    return report("I42 what is served is what was sent", " does not match its checksum");
  }
  if (batch.base_offset() > position) {
    return report("I40 no record is left out",
                  absl::StrCat(" came where ", position.value(), " was asked for"));
  }
  if (batch.last_offset() >= high_watermark) {
    return report("I38 consumers never read past the high watermark",
                  absl::StrCat(" ends at ", batch.last_offset().value(), ", high watermark ",
                               high_watermark.value()));
  }
  return true;
}

bool ServedBatches::readable(const std::string& partition, const absl::Status& status) {
  if (status.ok()) return true;
  findings_.report("I42 what is stored can be read",
                   absl::StrCat(partition, ": ", status.ToString()));
  return false;
}

void ServedBatches::out_of_range(const std::string& partition, Offset position, Offset log_start) {
  if (log_start > position) return;
  findings_.report("I40 what was read once can be read again",
                   absl::StrCat(partition, ": offset ", position.value(),
                                ", up to which was read, is out of range"));
}

}  // namespace barnabas::simulation
