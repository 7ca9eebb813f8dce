// One mirror on one broker: its parts, its reports to the controller, and its conditions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/mirror/copier.h"
#include "broker/mirror/discovery.h"
#include "broker/mirror/group_sync.h"
#include "broker/mirror/late_writes.h"
#include "common/metrics/conditions.h"

namespace barnabas::mirror {

class Runner {
 public:
  // Elections in either cluster cause errors for a shorter time.
  static constexpr Duration kFailingAfter = std::chrono::seconds(15);

  Runner(const BrokerParts& broker, Executor& loop, Conditions& conditions,
         const metadata::MirrorLink& link);
  ~Runner();

  const metadata::MirrorLink& link() const { return context_.link; }
  void set_link(const metadata::MirrorLink& link);  // it has the same id
  // The committed state of these partitions may have changed.
  void update(const std::vector<metadata::TopicPartition>& ids);
  void update_all();
  // About once a second.
  CopyTotals tick();

 private:
  void restart_source();
  void open_source();
  void refresh_source();
  void raise_conditions(const proto::MirrorReport& report, const CopyTotals& totals);

  Conditions& conditions_;
  Context context_;
  Copier copier_{context_};
  LateWrites late_writes_{context_};
  // Both exist while the mirror runs.
  std::optional<Discovery> discovery_;
  std::optional<GroupSync> groups_;
  std::optional<Instant> failing_since_;
  bool is_failing_ = false;
  Instant ticked_at_{};
  int64_t ticked_bytes_ = 0;
};

}  // namespace barnabas::mirror
