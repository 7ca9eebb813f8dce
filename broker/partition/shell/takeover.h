// Lets this cluster's producers take over a log that another writer has filled. The caller holds
// the partition lock.

#pragma once

#include <optional>

#include "broker/partition/replica/outcome.h"

namespace barnabas::partition {

class Takeover {
 public:
  virtual ~Takeover() = default;
  // Whether complete() may have work. Until then the producer state may be the other writer's.
  virtual bool is_pending() const = 0;
  // `for_write`: a batch or a marker follows. Returns the error response, if there is one.
  virtual std::optional<ProduceResult> complete(bool for_write, Outcome& outcome) = 0;
  // The response to a marker that must not be appended, because the other writer still has the log.
  virtual std::optional<ProduceResult> intercept(const MarkerArgs& marker) const = 0;
};

}  // namespace barnabas::partition
