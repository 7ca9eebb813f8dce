// The parts of a shard, and the phase that it is in. Only shard.cc needs this.

#pragma once

#include <optional>
#include <vector>

#include "broker/group/classic/membership.h"
#include "broker/group/consumer/consumer_protocol.h"
#include "broker/group/group_commands.h"
#include "broker/group/offsets/offset_commands.h"
#include "broker/group/share/share_groups.h"
#include "broker/group/state/group_table.h"
#include "common/random.h"

namespace barnabas::group {

class Coordination {
 public:
  enum class Phase { kLoading, kActive, kResigned };

  Coordination(Options options, Random& random)
      : table(options),
        membership(table, random),
        consumers(table, membership, random),
        transactional(table),
        offsets(table, transactional),
        groups(table, membership),
        shares(table) {}

  // The error that commands get in this phase; nullopt if the shard is active.
  std::optional<kafka::ErrorCode> closed() const;
  // Drops all state, and fails all open requests with `error`.
  void drop(kafka::ErrorCode error, Effects& effects);

  GroupTable table;
  Membership membership;
  ConsumerProtocol consumers;
  TransactionalOffsets transactional;
  OffsetCommands offsets;
  GroupCommands groups;
  ShareGroups shares;
  std::optional<Timers::Handle> retention;
  Phase phase = Phase::kLoading;
};

}  // namespace barnabas::group
