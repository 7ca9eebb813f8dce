// I40, I52: "A record is gone only if somebody has asked for that, or because it is older than its
// topic keeps records."
//
// Who deletes says so before asking; that an answer comes, or never does, changes nothing.
//
// S65: "A clean election does not undo an acknowledged DeleteRecords."

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "common/clock.h"
#include "common/ids.h"
#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class DeletedRecords {
 public:
  using Partition = std::pair<std::string, int32_t>;  // topic name, index

  explicit DeletedRecords(Findings& findings) : findings_(findings) {}

  // The topic keeps its records no longer than that.
  void keeps(const std::string& topic, Duration retention) { retention_[topic] = retention; }
  void acknowledged(const Partition& partition, Offset offset, Instant first_sent);
  // From now on what lies below `to` may be gone.
  void asking(const Partition& partition, Offset to);
  // The cluster says that it is.
  void answered(const Partition& partition, Offset to, Offset low_watermark);

  // A replica leads with this log start. Call it for each new leader, and when the start changes.
  void leads(const Partition& partition, LeaderEpoch epoch, Lineage lineage, Offset log_start);

  bool may_be_gone(const Partition& partition, Offset offset, Instant now) const;
  // A reader that stood at `position` was told that there is nothing before `start`.
  void skipped(const Partition& partition, Offset position, Offset start, Instant now);
  uint64_t count() const { return answered_; }
  uint64_t skips() const { return skips_; }

 private:
  Findings& findings_;
  std::map<std::string, Duration> retention_;
  std::map<Partition, Offset> asked_;
  std::map<Partition, std::map<Offset, Instant>> sent_;  // of topics that keep records for a time
  std::map<Partition, LeaderEpoch> newest_epochs_;
  // The acknowledged log starts, by the newest leader epoch at that time. A replaced leader of an
  // earlier epoch may not have noticed yet.
  std::map<Partition, std::map<LeaderEpoch, Offset>> acknowledged_starts_;
  uint64_t answered_ = 0;
  uint64_t skips_ = 0;
};

}  // namespace barnabas::simulation
