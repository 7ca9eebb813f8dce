// The state that admin operations keep in memory, outside the metadata.

#pragma once

#include <memory>

#include "common/checked_clock.h"
#include "common/executor.h"
#include "common/metrics/conditions.h"
#include "controller/events/event_log.h"
#include "controller/recovery/backup.h"
#include "controller/recovery/resume.h"

namespace barnabas::controller {

struct AdminState {
  explicit AdminState(Executor& loop) : events(loop), backups(loop) {}

  EventLog events;
  BackupPages backups;
  Inventories inventories;                       // while a disaster recovery is pending
  std::shared_ptr<const Conditions> conditions;  // of this controller; may be null
  const CheckedClock* clock = nullptr;           // checked against the majority (S64)
};

}  // namespace barnabas::controller
