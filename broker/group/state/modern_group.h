// A modern group (modern_member.h) that commits offsets, as the GroupTable and the code for offsets
// and deletion see it.

#pragma once

#include <cstddef>
#include <vector>

#include "broker/group/assignment/catalog.h"
#include "broker/group/state/commands.h"
#include "broker/group/state/effects.h"
#include "broker/group/state/subscription.h"

namespace barnabas::group {

class ModernGroup {
 public:
  virtual ~ModernGroup() = default;

  virtual GroupType type() const = 0;
  virtual size_t size() const = 0;
  // An estimate of its memory (group_sizes.h).
  virtual size_t bytes() const = 0;
  // The subscribed topics, including those that regular expressions match.
  virtual Topics topics() const = 0;
  virtual kafka::ErrorCode check_commit(const CommitOffsetsCommand& command,
                                        const Catalog& catalog) const = 0;
  virtual kafka::ErrorCode check_fetch(const FetchOffsetsCommand& command) const = 0;
  // The tombstones of all of the group's records, apart from its offsets.
  virtual std::vector<LogRecord> tombstones() const = 0;
};

}  // namespace barnabas::group
