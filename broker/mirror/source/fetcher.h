// Fetches a mirror's partitions from one broker of the source, as a consumer with one incremental
// fetch session and one request in flight. Lives on one loop.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/mirror/core/partition_copy.h"
#include "broker/mirror/source/source.h"
#include "common/backoff.h"
#include "common/timer.h"

namespace barnabas::kafka {
struct FetchRequest;
struct FetchResponse;
}  // namespace barnabas::kafka

namespace barnabas::mirror {

// The throttle that the fetchers of one mirror share.
struct Pace {
  int64_t bytes_per_second = 0;  // 0: no limit
  Instant free_at{};
};

class Fetcher {
 public:
  // Named limits, unless one batch is larger.
  static constexpr size_t kMaxResponseBytes = size_t{8} << 20;
  static constexpr size_t kMaxPartitionBytes = size_t{2} << 20;

  struct Target {
    metadata::TopicPartition id;  // in this cluster
    std::string name;             // the rest is the source's
    Uuid topic;
    LeaderEpoch leader_epoch;
    friend bool operator==(const Target&, const Target&) = default;
  };

  // None of these may call the fetcher.
  class Sink {
   public:
    virtual std::optional<Ask> ask(const metadata::TopicPartition& id) = 0;
    // False: the response was not used, so the source must send it again.
    virtual bool fetched(const metadata::TopicPartition& id, const Ask& asked,
                         const Fetched& data) = 0;
    // After each response, or failure to get one.
    virtual void round_ended(bool failed) = 0;

   protected:
    ~Sink() = default;
  };

  Fetcher(Source& source, Endpoint at, Executor& loop, Pace& pace, Sink& sink)
      : source_(source), at_(std::move(at)), loop_(loop), pace_(pace), sink_(sink) {}

  void assign(const Target& target);
  void unassign(const Target& target);
  // The partition may have something else to ask for.
  void touch(const Target& target);

  const Endpoint& endpoint() const { return at_; }
  bool is_empty() const { return slots_.empty(); }
  // When the source last had the chance to report news of this partition.
  std::optional<WallTime> heard_of(const Target& target) const;
  const std::string& problem() const { return problem_; }
  int16_t version() const { return version_; }  // of Fetch; 0: not known yet

 private:
  static constexpr Duration kFetchWait = std::chrono::milliseconds(500);
  static constexpr Duration kShortestWait = std::chrono::milliseconds(2);

  using Key = std::pair<std::string, int32_t>;
  struct Slot {
    Target target;
    std::optional<Ask> sent = {};  // what the session holds
    bool is_answered = false;
    bool must_repeat = false;  // a session reports only changes, so it must forget the partition
  };
  struct Line {
    Key key;
    Target target;
    std::optional<Ask> ask;  // nullopt: the session forgets it
  };

  static Key key_of(const Target& target) { return {target.name, target.id.index.value()}; }
  void poll_at(Instant when);
  void poll();
  std::vector<Line> changed_lines(bool is_full);
  size_t response_bytes() const;
  kafka::FetchRequest request_of(const std::vector<Line>& lines, Duration wait, int16_t version);
  void answered(const absl::Status& status, const kafka::FetchResponse& response);
  size_t deliver(const kafka::FetchResponse& response);

  Source& source_;
  const Endpoint at_;
  Executor& loop_;
  Pace& pace_;
  Sink& sink_;
  std::unique_ptr<Connection> connection_;
  std::map<Key, Slot> slots_;
  std::map<Uuid, std::string> names_;  // of the topics in the session
  std::set<Key> to_examine_;
  Key served_last_;

  int32_t session_id_ = 0;
  int32_t session_epoch_ = 0;
  bool needs_full_ = true;
  bool by_id_ = false;
  bool is_waiting_ = false;
  int16_t version_ = 0;
  size_t window_bytes_ = size_t{1} << 20;  // follows the speed of the link
  Backoff held_wait_{kShortestWait, kFetchWait};
  Backoff backoff_{std::chrono::milliseconds(10), std::chrono::seconds(1)};
  Instant not_before_{};
  Instant sent_at_{};
  WallTime asked_at_{}, heard_at_{};
  std::string problem_;
  Timer timer_{loop_};
  Instant timer_at_{};
};

}  // namespace barnabas::mirror
