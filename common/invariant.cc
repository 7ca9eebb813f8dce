#include "common/invariant.h"

#include <glog/logging.h>

#include <cstdlib>

#include "common/mutex.h"

namespace barnabas {
namespace {

struct InvariantReports {
  Mutex mutex;
  std::string first GUARDED_BY(mutex);
  std::string last GUARDED_BY(mutex);
  bool never_abort GUARDED_BY(mutex) = false;
};

InvariantReports& invariant_reports() {
  static auto* const reports = new InvariantReports();
  return *reports;
}

}  // namespace

void report_broken_invariant(std::string_view what) {
  InvariantReports& reports = invariant_reports();
  const MutexLock lock(reports.mutex);
  const char* const aborts = std::getenv(kAbortVariable);
  LOG_IF(FATAL, aborts != nullptr && std::string_view(aborts) == "1" && !reports.never_abort)
      << "broken invariant: " << what;
  // A refused decision is made again and again.
  LOG_IF(ERROR, what != reports.last) << "broken invariant: " << what << ". This is a bug";
  reports.last = what;
  if (reports.first.empty()) reports.first = what;
}

std::string first_broken_invariant() {
  InvariantReports& reports = invariant_reports();
  const MutexLock lock(reports.mutex);
  return reports.first;
}

ContainBrokenInvariants::ContainBrokenInvariants() {
  InvariantReports& reports = invariant_reports();
  const MutexLock lock(reports.mutex);
  reports.never_abort = true;
}

ContainBrokenInvariants::~ContainBrokenInvariants() {
  InvariantReports& reports = invariant_reports();
  const MutexLock lock(reports.mutex);
  reports.never_abort = false;
  reports.first.clear();
  reports.last.clear();
}

}  // namespace barnabas
