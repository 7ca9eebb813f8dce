// First offsets and high watermarks of partitions without a replica here, as their leaders tell
// them, and how old the records are that wait there: for the lag of the groups that this broker
// coordinates.
//
//   look(): what is known --post--> ListOffsets to each leader --answers--> known to the next
//                                   then Fetch of what waits   --answers--> look()
//
// So nobody is asked while nobody looks. What a leader has told counts only while it leads. No
// request tells the timestamp of an offset, so the batch there is fetched: once, for as long as a
// group stands still.

#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/group/coordinator.h"
#include "broker/peer/dialer.h"
#include "broker/session/controller_session.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/mutex.h"

namespace barnabas::broker {

class RemoteOffsets final : public std::enable_shared_from_this<RemoteOffsets> {
 public:
  // Of so many at most: a group that has committed in more has no lag.
  static constexpr size_t kMaxPartitions = 10'000;
  static constexpr Duration kBetweenQuestions = std::chrono::seconds(5);
  // Without another answer; longer than scrapes are apart.
  static constexpr Duration kKeep = std::chrono::minutes(5);
  // So many batches are fetched from one leader for their timestamps in one look.
  static constexpr size_t kMaxReads = 200;

  // The first record that a group had not consumed.
  struct Waiting {
    Offset offset;
    int64_t timestamp_ms = -1;
  };
  struct Range {
    Offset log_start, high_watermark;
    WallTime when{};                           // it was so
    std::map<std::string, Waiting> waiting{};  // by group

    // Of what waits for a group, in milliseconds; nullopt: not known.
    std::optional<int64_t> age(const group::OffsetFacts& committed, WallTime now) const;
  };
  using Place = std::pair<std::string, int32_t>;  // topic, partition
  using Ranges = std::map<Place, Range>;

  // Leaders are asked on `loop`, at their listener of that name.
  RemoteOffsets(BrokerId self, const peer::Dialer& dialer, Executor& loop, std::string listener);
  ~RemoteOffsets();

  // What is known of the partitions in which somebody has committed. Thread-safe.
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
  // What waits for the group, if that was the record at `offset` before.
  std::optional<Waiting> known(const Place& place, const std::string& group, Offset offset);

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
