// Chooses the log from which a partition resumes after a disaster recovery.

#pragma once

#include <cstdint>
#include <map>

#include "common/ids.h"

namespace barnabas::controller {

struct ReportedLog {
  int32_t last_epoch = -1;  // -1: the log is empty
  int64_t start = 0;
  int64_t end = 0;
  int32_t lineage = 0;
  int32_t directory = 0;  // index among the directories that its broker registers

  // True if both have the same records. Their lineages may differ.
  bool matches(const ReportedLog& other) const {
    return last_epoch == other.last_epoch && start == other.start && end == other.end;
  }
};
using ReportedLogs = std::map<BrokerId, ReportedLog>;

// `logs` is not empty.
const ReportedLog& newest_log(const ReportedLogs& logs);

}  // namespace barnabas::controller
