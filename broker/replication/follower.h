// The interface of a follower replica to the Fetcher and the Reporter.
//
// The fetcher gets a position, sends it to the leader and passes the response back. The reporter
// gets the durable end that the leader does not know yet. Either may be out of date, so every call
// names its leader or position, and the replica ignores a call that no longer matches its state.
//
// All functions are thread-safe.

#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "broker/replication/durable_report.h"
#include "common/ids.h"
#include "kafka/errors.h"
#include "metadata/image.h"
#include "storage/log/log.h"

namespace barnabas::replication {

// Named limit: events report all changes of a replica. As a safeguard, each periodic check also
// looks at this many quiet replicas, in turn.
inline constexpr size_t kQuietRechecks = 64;

// The replica's state as one partition of a fetch request.
struct FetchPosition {
  LeaderEpoch leader_epoch;
  Offset offset;
  LeaderEpoch last_epoch;  // of the record before `offset`; -1: there is none
  Offset local_start;
  Offset high_watermark;
  // The log is known to match the leader's. Until then the leader should respond at once, because
  // the follower can neither report a durable end nor adopt a high watermark.
  bool agreed = false;
  // `durable`: the partition commits only records that are on disk. `on_disk`: in addition, all
  // records below `offset` are on disk, so the fetch also serves as a durable report (S16).
  bool durable = false;
  bool on_disk = false;
};

// One partition of a fetch response.
struct FetchedData {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Offset high_watermark = kNoOffset;
  Offset local_start = kNoOffset;
  std::optional<storage::EpochEnd> diverging;
  std::string_view records;
};

enum class AfterFetch {
  kContinue,  // fetch again from the current position
  // Like kContinue, but preferably after the flush: the response held one small batch, and the
  // leader is waiting for that batch to be on disk.
  kContinueAfterFlush,
  kWait,  // back off: the leader cannot serve the partition now, or the disk is full
};

class Follower;

// Notified when a follower has new work. Called from any thread with no lock held. An
// implementation must only post a task.
class FollowerListener {
 public:
  virtual ~FollowerListener() = default;
  // The durable end has advanced: a report is due, and a paused fetch may resume.
  virtual void flushed(const std::shared_ptr<Follower>& follower) = 0;
};

class Follower {
 public:
  virtual ~Follower() = default;
  virtual const metadata::TopicPartition& id() const = 0;

  // Sets the listener. Events before the first call are not delivered.
  virtual void set_flush_listener(std::weak_ptr<FollowerListener> news) = 0;

  // nullopt: the replica does not follow `leader` now, or has too much unflushed data (S20).
  virtual std::optional<FetchPosition> fetch_position(BrokerId leader) = 0;
  // Applies the leader's response to `asked`. Truncates a diverging log, by leader epoch and end
  // offset only.
  virtual AfterFetch fetched(BrokerId leader, const FetchPosition& asked,
                             const FetchedData& data) = 0;

  // The report that `leader` has not acknowledged yet; nullopt: none is due.
  virtual std::optional<DurableReport> report_due(BrokerId leader) = 0;
  virtual void report_answered(BrokerId leader, const DurableReport& sent,
                               const DurableReportAnswer& answer) = 0;
};

}  // namespace barnabas::replication
