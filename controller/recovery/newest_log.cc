#include "controller/recovery/newest_log.h"

#include <glog/logging.h>

#include <tuple>

#include "common/probe.h"

namespace barnabas::controller {
namespace {

// Offsets of different lineages cannot be compared: an unclean election reuses them.
bool supersedes(const ReportedLog& emptied, const ReportedLog& other) {
  INJECTED_BUG("recovery: an emptied log loses to one that missed the trim",
               return emptied.end > other.end);
  INJECTED_BUG("recovery: compares offsets across lineages", return emptied.end >= other.end);
  if (emptied.lineage == other.lineage) return emptied.end >= other.end;
  // With the same start, `other` has followed the trim, and only its checkpoint is behind.
  return emptied.lineage > other.lineage && emptied.start != other.start;
}

}  // namespace

// Logs with records are ranked by epoch and end. A log that a trim or retention has emptied has no
// epoch, so the best of those is compared with the best of the others by lineage and end.
const ReportedLog& newest_log(const ReportedLogs& logs) {
  CHECK(!logs.empty());
  const ReportedLog* best = nullptr;
  const ReportedLog* emptied = nullptr;
  for (const auto& [broker, log] : logs) {
    if (log.last_epoch < 0 && log.end > 0) {
      if (emptied == nullptr ||
          std::tie(log.lineage, log.end) > std::tie(emptied->lineage, emptied->end)) {
        emptied = &log;
      }
    } else if (best == nullptr ||
               std::tie(log.last_epoch, log.end, log.start, log.lineage) >
                   std::tie(best->last_epoch, best->end, best->start, best->lineage)) {
      best = &log;
    }
  }
  if (emptied == nullptr) return *best;
  return best == nullptr || best->end == 0 || supersedes(*emptied, *best) ? *emptied : *best;
}

}  // namespace barnabas::controller
