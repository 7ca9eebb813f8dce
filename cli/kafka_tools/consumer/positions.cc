#include "cli/kafka_tools/consumer/positions.h"

#include <absl/strings/str_cat.h>

#include "client/kafka_admin/read_requests.h"
#include "common/clock.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr int16_t kListOffsetsVersion = 7;
constexpr std::chrono::milliseconds kPositionRetry{100};

// Calls `use` for each of the `answers` that has no error.
template <class Answer, class Use>
Result<void> for_each_offset(const std::map<TopicPartition, Answer>& answers,
                             ConsumerMetadata& metadata, FetchPositions& positions, Use use) {
  for (const auto& [partition, one] : answers) {
    const auto found = positions.find(partition);
    if (found == positions.end() || one.code == ErrorCode::kUnstableOffsetCommit) continue;
    if (is_worth_retrying(one.code) || one.code == ErrorCode::kUnknownTopicOrPartition) {
      metadata.refresh_soon();
      continue;
    }
    TRY(topic_error(one.code, partition.topic));
    use(one, partition, found->second);
  }
  return {};
}

Result<void> load_committed(const std::string& group, ConsumerNetwork& network,
                            ConsumerMetadata& metadata, FetchPositions& positions) {
  using enum FetchPosition::Source;
  std::vector<TopicPartition> wanted;
  for (auto& [partition, position] : positions) {
    if (position.source != kCommitted || steady_now() < position.retry_at) continue;
    position.retry_at = steady_now() + kPositionRetry;
    wanted.push_back(partition);
  }
  if (wanted.empty()) return {};
  const auto request = client::stable_offset_fetch_request(group, wanted);
  TRY_ASSIGN(const auto response,
             network.ask_coordinator(request, client::kNewestOffsetFetchOfOneGroup));
  const client::CommittedOffsets commits = client::commits_in(request, response.body).at(group);
  TRY(network.group_error(commits.error));
  return for_each_offset(
      commits.partitions, metadata, positions,
      [&](const auto& one, const TopicPartition& partition, FetchPosition& position) {
        position = {one.offset < 0 ? kResetPolicy : kKnown, one.offset};
        // Detects truncation since the commit. An epoch above the leader's may be another
        // cluster's.
        const auto* leader = metadata.find_leader(partition);
        if (leader != nullptr && one.leader_epoch <= leader->epoch)
          position.epoch = one.leader_epoch;
      });
}

int64_t reset_timestamp(const ConsumerOptions& options) {
  if (options.reset == OffsetReset::kEarliest) return client::kAtStart;
  if (options.reset == OffsetReset::kLatest) return client::kAtEnd;
  const auto now =
      std::chrono::duration_cast<ConsumerOptions::Time>(system_clock().wall().time_since_epoch());
  return std::max<int64_t>((now - options.reset_duration).count(), 0);
}

}  // namespace

Result<void> resolve_positions(const ConsumerOptions& options, ConsumerNetwork& network,
                               ConsumerMetadata& metadata, FetchPositions& positions) {
  using enum FetchPosition::Source;
  TRY(load_committed(options.group, network, metadata, positions));
  std::map<int32_t, client::OffsetQueries> by_leader;
  for (auto& [partition, position] : positions) {
    if (position.source == kResetPolicy) {
      if (options.reset == OffsetReset::kNone) {
        return tool_error(absl::StrCat(
            "org.apache.kafka.clients.consumer.",
            position.offset < 0 ? "NoOffsetForPartitionException" : "OffsetOutOfRangeException",
            ": ", partition.topic, "-", partition.partition,
            " has no valid offset, and auto.offset.reset is none"));
      }
      position = {kTimestamp, reset_timestamp(options)};
    }
    if (position.source != kTimestamp || steady_now() < position.retry_at) continue;
    const auto* leader = metadata.find_leader(partition);
    if (leader == nullptr) continue;
    position.retry_at = steady_now() + kPositionRetry;
    by_leader[leader->id][partition] = {position.offset, leader->epoch};
  }
  for (const auto& [broker, queries] : by_leader) {
    const auto request = client::list_offsets_request(queries, options.isolation());
    const auto response = network.ask(network.brokers().at(broker), request, kListOffsetsVersion);
    TRY(network.check(without_value(response)));
    if (!response) {
      metadata.refresh_soon();
      continue;
    }
    // A time after the last record has no offset until another record arrives.
    TRY(for_each_offset(client::offsets_in(response->body), metadata, positions,
                        [](const auto& one, const TopicPartition&, FetchPosition& position) {
                          if (one.offset >= 0) position = {kKnown, one.offset};
                        }));
  }
  return {};
}

}  // namespace barnabas::cli::kafka_tools
