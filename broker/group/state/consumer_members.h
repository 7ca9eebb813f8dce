// The members of a group that uses the consumer protocol (KIP-848), as the code for offsets and
// deletion sees them. broker/group/consumer implements it.

#pragma once

#include <cstddef>
#include <vector>

#include "broker/group/assignment/catalog.h"
#include "broker/group/state/commands.h"
#include "broker/group/state/effects.h"
#include "broker/group/state/subscription.h"

namespace barnabas::group {

class ConsumerMembers {
 public:
  virtual ~ConsumerMembers() = default;

  virtual size_t size() const = 0;
  // The subscribed topics, including those that regular expressions match.
  virtual Topics topics() const = 0;
  virtual kafka::ErrorCode check_commit(const CommitOffsetsCommand& command,
                                        const Catalog& catalog) const = 0;
  virtual kafka::ErrorCode check_fetch(const FetchOffsetsCommand& command) const = 0;
  // The tombstones of all of the group's records, apart from its offsets.
  virtual std::vector<LogRecord> tombstones() const = 0;
};

}  // namespace barnabas::group
