#include "tests/simulation/checks/log/sound_batches.h"

#include <absl/strings/str_cat.h>

#include <optional>

#include "kafka/records/batch.h"

namespace barnabas::simulation {

void SoundBatches::holds(const std::string& partition, const std::string& replica,
                         std::string_view content) {
  kafka::BatchStream batches(content);
  std::optional<Offset> next;
  while (const auto batch = batches.next()) {
    if (next.has_value() && batch->base_offset() != *next) return;
    next = batch->next_offset();
    if (!batch->crc_matches()) continue;
    const auto [held, is_first] =
        first_.try_emplace({partition, batch->base_offset().value(), batch->leader_epoch().value()},
                           Held{replica, std::string(batch->bytes())});
    if (is_first) continue;
    ++compared_;
    if (held->second.bytes == batch->bytes()) continue;
    findings_.report(
        "I39 two replicas hold the same batch at the same offset of the same epoch",
        absl::StrCat(partition, " offset ", batch->base_offset().value(), " epoch ",
                     batch->leader_epoch().value(), ": ", held->second.replica, " and ", replica,
                     " hold different batches, and each matches its checksum"));
  }
}

}  // namespace barnabas::simulation
