// The group coordinator of a broker: the coordinator runtime with one GroupMachine for each
// partition of __consumer_offsets that this broker leads.

#pragma once

#include <absl/functional/any_invocable.h>

#include "broker/coordinator/runtime.h"
#include "broker/group/group_machine.h"
#include "broker/group/offsets_topic.h"
#include "common/executor.h"

// Compiled once, in coordinator.cc.
extern template class barnabas::coordinator::Runtime<barnabas::group::GroupMachine>;

namespace barnabas::group {

using CoordinatorOptions = coordinator::RuntimeOptions<Options>;

class Coordinator : public coordinator::Runtime<GroupMachine> {
 public:
  using Runtime::Runtime;

  OffsetsTopic& offsets_topic() { return internal_topic(); }
  // Lists the groups of all shards on this broker. If a shard cannot answer, the result has its
  // error and the groups of the other shards. Thread-safe; `done` runs on `from`.
  void list(ListGroupsCommand command, Executor& from,
            absl::AnyInvocable<void(ListGroupsAnswer)> done);
  // Writes a transaction marker to a partition of __consumer_offsets, and commits or drops the
  // producer's pending offsets. The errors are a partition's. Thread-safe; `done` runs on `from`.
  void write_marker(int32_t index, const partition::MarkerArgs& args, Executor& from,
                    absl::AnyInvocable<void(kafka::ErrorCode)> done);
};

}  // namespace barnabas::group
