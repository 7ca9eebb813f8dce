// Builds the requests that every reader of a log needs, and decodes their responses: Fetch,
// ListOffsets, FindCoordinator and OffsetFetch. The caller chooses the version, sends and retries.
//
// A request borrows the strings of the arguments that it was built from.

#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "client/kafka_admin/cluster_port.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/offset_fetch.h"

namespace barnabas::client {

enum class Isolation : int8_t { kReadUncommitted = 0, kReadCommitted = 1 };

struct FetchTarget {
  TopicPartition partition;
  int64_t offset = 0;
  int32_t max_bytes = 0;
  Uuid topic_id = {};
  int32_t leader_epoch = -1;        // a leader with another epoch rejects the fetch
  int32_t last_fetched_epoch = -1;  // lets the leader report a truncation
};

struct FetchOptions {
  Isolation isolation = Isolation::kReadUncommitted;
  int32_t min_bytes = 0;
  int32_t max_wait_ms = 0;
  int32_t max_bytes = INT32_MAX;
  std::string_view rack = {};
};

struct FetchedBatches {
  ErrorCode code = ErrorCode::kNone;
  std::string batches;  // the last one may be cut off
  int64_t high_watermark = -1;
  // With kReadCommitted: the producer of each aborted transaction, by its first offset.
  std::multimap<int64_t, int64_t> aborted = {};
  int64_t log_start = -1;
};

// Keeps the order of `targets`, in which the broker serves them.
kafka::FetchRequest fetch_request(std::span<const FetchTarget> targets,
                                  const FetchOptions& options);
FetchedBatches batches_in(const kafka::FetchResponse::PartitionData& data, Isolation isolation);

struct OffsetQuery {
  int64_t when = kAtEnd;  // kAtStart, kAtEnd, or a time in ms
  int32_t leader_epoch = -1;
};
using OffsetQueries = std::map<TopicPartition, OffsetQuery>;

kafka::ListOffsetsRequest list_offsets_request(const OffsetQueries& queries,
                                               Isolation isolation = Isolation::kReadUncommitted);
std::map<TopicPartition, OffsetAnswer> offsets_in(const kafka::ListOffsetsResponse& response);

// As FindCoordinator numbers them.
enum class CoordinatorType : int8_t { kGroup = 0, kTransaction = 1 };

struct FoundCoordinator {
  ErrorCode code = ErrorCode::kNone;
  std::string message = {};
  int32_t node = -1;
  std::string host = {};
  int32_t port = -1;
};

// One request, or one for each key if `version` takes only one.
std::vector<kafka::FindCoordinatorRequest> find_coordinator_requests(
    std::span<const std::string> keys, CoordinatorType type, int16_t version);
// By key.
std::map<std::string, FoundCoordinator> coordinators_in(
    const kafka::FindCoordinatorRequest& request, const kafka::FindCoordinatorResponse& response);

// The versions that can ask for all offsets of a group, and name topics by name.
inline constexpr int16_t kOldestWholeOffsetFetch = 2;
inline constexpr int16_t kNewestOffsetFetchByName = 9;
inline constexpr int16_t kNewestOffsetFetchOfOneGroup = 7;

struct CommittedOffsets {
  ErrorCode error = ErrorCode::kNone;  // of the whole group
  std::map<TopicPartition, CommittedOffset> partitions;
};

// For all offsets of `groups`: one request, or one for each group if `version` takes only one.
std::vector<kafka::OffsetFetchRequest> offset_fetch_requests(std::span<const std::string> groups,
                                                             int16_t version);
// For a member of `group`, which must not start at an offset that an open transaction may change.
// Up to kNewestOffsetFetchOfOneGroup. The partitions of a topic must be in a row.
kafka::OffsetFetchRequest stable_offset_fetch_request(std::string_view group,
                                                      std::span<const TopicPartition> partitions);
// By group. A partition without a commit has a negative offset.
std::map<std::string, CommittedOffsets> commits_in(const kafka::OffsetFetchRequest& request,
                                                   const kafka::OffsetFetchResponse& response);

}  // namespace barnabas::client
