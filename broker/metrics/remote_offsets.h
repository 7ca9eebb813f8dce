// Gets log start offsets, high watermarks and the timestamps of unconsumed records from the leaders
// of partitions without a local replica. They give the lag of the groups that this broker
// coordinates.
//
//   look() returns the cache --post--> ListOffsets to each leader   --responses--> cache
//                                      search for unread records    --responses--> cache
//
// So requests are sent only while metrics are scraped. A cached value is valid only while its
// source is the leader. The leader finds a group's first unread record and returns its timestamp
// (kafka/extensions/first_unread.h). That is not repeated until the group's offset changes.

#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/unread_records.h"
#include "broker/group/coordinator.h"
#include "broker/peer/dialer.h"
#include "broker/session/controller_session.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/mutex.h"

namespace barnabas::broker {

using api::UnreadSearch;

class RemoteOffsets final : public std::enable_shared_from_this<RemoteOffsets> {
 public:
  // At most this many partitions are queried. Groups with offsets in the others export no lag.
  static constexpr size_t kMaxPartitions = 10'000;
  static constexpr Duration kRefreshInterval = std::chrono::seconds(5);
  // How long a cached response is kept. Longer than the interval between scrapes.
  static constexpr Duration kKeep = std::chrono::minutes(5);

  struct Range {
    Offset log_start, high_watermark;
    WallTime when{};                                // when the offsets were received
    std::map<std::string, UnreadSearch> waiting{};  // by group

    // Age of the group's first unconsumed record, in milliseconds; nullopt: not known.
    std::optional<int64_t> age(const group::OffsetFacts& committed, WallTime now) const;
  };
  using Place = std::pair<std::string, int32_t>;  // topic, partition
  using Ranges = std::map<Place, Range>;

  // Requests run on `loop`, and go to each leader's listener with the name `listener`.
  RemoteOffsets(BrokerId self, const peer::Dialer& dialer, Executor& loop, std::string listener);
  ~RemoteOffsets();

  // Returns the cached ranges of the partitions in `committed`, and may refresh them. Thread-safe.
  Ranges look(const std::vector<group::OffsetFacts>& committed, const ControllerSession& session);

 private:
  class Question;
  struct Leader {
    Endpoint at;

    std::map<Place, std::map<std::string, Offset>> committed;  // by group
  };
  struct Told {
    BrokerId leader;
    Range range;
    Instant when;
  };

  void ask(const std::map<BrokerId, Leader>& leaders);
  void told(BrokerId leader, const Ranges& ranges);
  // The group's cached search, moved to `offset`.
  UnreadSearch known(const Place& place, const std::string& group, Offset offset);

  const BrokerId self_;
  const peer::Dialer dialer_;
  Executor& loop_;
  const std::string listener_;
  std::vector<std::unique_ptr<Question>> questions_;  // on the loop

  Mutex mutex_;
  std::map<Place, Told> told_ GUARDED_BY(mutex_);
  Instant asked_ GUARDED_BY(mutex_){};
};

}  // namespace barnabas::broker
