// A member of a share group, for command-line tools. It has no thread: it sends heartbeats between
// fetches, and fetches from one broker at a time.

#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/kafka_admin/broker_pool.h"
#include "client/share/stored_record.h"
#include "common/uuid.h"

namespace barnabas::client {

// Numbered as in the protocol.
enum class Acknowledgement : int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3 };

struct ShareRecord {
  TopicPartition partition;
  StoredRecord record;
  int16_t delivery_count = 0;
  Acknowledgement outcome = Acknowledgement::kRelease;
};

class ShareConsumer {
 public:
  // The time limit of `pool` must be per request, and longer than kFetchWait.
  ShareConsumer(BrokerPool& pool, std::string group, std::vector<std::string> topics);

  static constexpr std::chrono::milliseconds kFetchWait{200};
  static constexpr int64_t kMaxPollRecords = 500;

  struct Limits {
    int64_t max_records = INT64_MAX;
    std::optional<std::chrono::milliseconds> max_idle = {};
  };
  struct Callbacks {
    std::function<bool()> stopped;
    std::function<Acknowledgement(const ShareRecord&)> process;
    // Called before processed records are acknowledged. False releases them and ends the run.
    std::function<bool()> flush;
    // The broker did not confirm an acknowledgement, so it may deliver the records again.
    std::function<void(const Problem&)> unconfirmed;
  };
  enum class End { kMaxRecords, kIdle, kStopped };

  // Joins the group, consumes and leaves. Follows changes of leaders and coordinators.
  Result<End> run(const Limits& limits, const Callbacks& callbacks);

 private:
  using PartitionId = std::pair<Uuid, int32_t>;
  using Outcomes = std::map<int64_t, Acknowledgement>;  // by offset
  struct Session {
    int32_t epoch = 0;  // of the next request; 0 opens a session
    std::set<PartitionId> partitions = {};

    void advance() { epoch = epoch == INT32_MAX ? 1 : epoch + 1; }
  };

  Result<End> consume(const Limits& limits, const Callbacks& callbacks);
  // Fetches from one broker, which may return more than `max_records`.
  Result<std::vector<ShareRecord>> poll(int32_t max_records);
  // Takes all records of the last poll().
  Result<void> acknowledge(const std::vector<ShareRecord>& records);
  void close();
  Result<void> heartbeat(bool leave);
  Result<void> find_leaders();
  Result<std::vector<ShareRecord>> fetch(int32_t broker, const std::set<PartitionId>& partitions,
                                         int32_t max_records);
  Problem drop_connections(const absl::Status& status);

  BrokerPool& pool_;
  const std::string group_;
  const std::vector<std::string> topics_;
  const std::string member_id_;
  const std::string tried_;

  int32_t member_epoch_ = 0;
  Deadline next_heartbeat_{};
  std::set<PartitionId> assigned_;

  Deadline next_metadata_{};
  std::map<Uuid, std::string> names_;
  std::map<int32_t, std::set<PartitionId>> by_leader_;
  std::map<int32_t, Session> sessions_;  // by broker

  int32_t last_broker_ = -1;
  std::map<PartitionId, Outcomes> acquired_;  // by the last poll()
};

}  // namespace barnabas::client
