// Serves SchemaLog requests. The leader of _schemas needs no store of its own: it returns the
// committed records, and appends a batch only at the offset for which it was decided (S50).
//
// Thread-safe.

#pragma once

#include <absl/functional/any_invocable.h>

#include "broker/partition/partitions.h"
#include "broker/registry/log/turns.h"
#include "broker/session/controller_session.h"
#include "common/mutex.h"
#include "kafka/messages/schema_log.h"

namespace barnabas::group {
class Coordinator;
}

namespace barnabas::registry {

class LogLeader {
 public:
  static constexpr size_t kReadBytes = size_t{1} << 20;
  // After it, the response says nothing of the append, and a later read shows the outcome.
  static constexpr Duration kCommitWait = std::chrono::seconds(1);

  LogLeader(broker::ControllerSession& session, const partition::Partitions& partitions,
            group::Coordinator& groups)
      : session_(session), partitions_(partitions), groups_(groups) {}

  // Call it on `loop`. `done` runs there, possibly before serve() returns.
  using Done = absl::AnyInvocable<void(const kafka::SchemaLogResponse&)>;
  void serve(const kafka::SchemaLogRequest& request, Executor& loop, Done done);

 private:
  void find_other_registry(Executor& loop, Done done);

  broker::ControllerSession& session_;
  const partition::Partitions& partitions_;
  group::Coordinator& groups_;
  Mutex mutex_;  // held from the look at the log's end until the append
  Turns turns_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::registry
