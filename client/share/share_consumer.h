// A member of a share group, for command-line tools. It has no thread: heartbeats are sent from
// poll(). Each poll() fetches from one broker, and acknowledge() must follow before the next.

#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/broker_pool.h"
#include "client/share/stored_record.h"
#include "common/uuid.h"

namespace barnabas::client {

// Numbered as in the protocol.
enum class Acknowledgement : int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3 };

struct ShareRecord {
  TopicPartition partition;
  StoredRecord record;
  int16_t delivery_count = 0;
  Acknowledgement outcome = Acknowledgement::kRelease;  // set by the caller
};

class ShareConsumer {
 public:
  // The time limit of `pool` must be per request, and longer than kFetchWait.
  ShareConsumer(BrokerPool& pool, std::string group, std::vector<std::string> topics);

  static constexpr std::chrono::milliseconds kFetchWait{200};
  static constexpr int32_t kMaxPollRecords = 500;

  // Returns after about kFetchWait if there are no records. Leader and coordinator changes are no
  // problem. A broker may return more than `max_records`.
  Result<std::vector<ShareRecord>> poll(int32_t max_records);
  // Sends the outcomes of all records of the last poll(). After a problem, the records that the
  // broker did not confirm are delivered again, and the consumer remains usable.
  std::optional<Problem> acknowledge(const std::vector<ShareRecord>& records);
  // Closes the share sessions and leaves the group.
  void close();

 private:
  using PartitionId = std::pair<Uuid, int32_t>;
  using Outcomes = std::map<int64_t, Acknowledgement>;  // by offset
  struct Session {
    int32_t epoch = 0;  // of the next request; 0 opens a session
    std::set<PartitionId> partitions = {};

    void advance() { epoch = epoch == INT32_MAX ? 1 : epoch + 1; }
  };

  std::optional<Problem> heartbeat(bool leave);
  std::optional<Problem> find_leaders();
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
