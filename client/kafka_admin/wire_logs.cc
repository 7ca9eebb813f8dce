// The requests about partitions' logs and brokers' settings.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "client/kafka_admin/fetch_partition.h"
#include "client/kafka_admin/group_messages.h"
#include "client/kafka_admin/record_scan.h"
#include "client/kafka_admin/record_times.h"
#include "client/kafka_admin/wire_cluster.h"
#include "kafka/messages/delete_records.h"
#include "kafka/messages/describe_configs.h"
#include "kafka/messages/describe_log_dirs.h"
#include "kafka/records/batch.h"
#include "kafka/records/compression.h"
#include "kafka/records/record.h"

namespace barnabas::client {
namespace {

constexpr int16_t kPlainOffsets = 9;     // newer ones know more special times
constexpr int64_t kLastPlainTime = -5;   // the last special time of kPlainOffsets
constexpr int64_t kNearbyRecords = 500;  // offsets this close are worth one larger fetch
constexpr int kFetchesPerTimeout = 100;
constexpr int8_t kBrokerResource = 4;
constexpr int32_t kReplicaFetchBytes = 4 << 20;

template <class Value>
std::set<TopicPartition> keys_of(const std::map<TopicPartition, Value>& map) {
  std::set<TopicPartition> out;
  for (const auto& [key, value] : map) out.insert(key);
  return out;
}

using OffsetAnswers = std::map<TopicPartition, OffsetAnswer>;

// `ask` sends one request for some partitions of one leader.
Result<OffsetAnswers> ask_offsets(
    BrokerPool& pool, const std::string& tried, std::set<TopicPartition> wanted,
    absl::FunctionRef<absl::StatusOr<OffsetAnswers>(Connection&, const std::set<TopicPartition>&)>
        ask) {
  OffsetAnswers found;
  TRY(pool.ask_leaders(
      std::move(wanted), tried,
      [&](Connection& link,
          const std::set<TopicPartition>& chosen) -> absl::StatusOr<std::set<TopicPartition>> {
        ASSIGN_OR_RETURN(const OffsetAnswers answers, ask(link, chosen));
        std::set<TopicPartition> again;
        for (const auto& [partition, answer] : answers) {
          if (is_transient_error(answer.code)) again.insert(partition);
          found[partition] = answer;
        }
        return again;
      },
      [&](const TopicPartition& one, ErrorCode code) { found[one] = {-1, code}; }));
  return found;
}

// Moves the offsets that `fetched` reaches from `wanted` to `found`, each with the time of the
// first record at or after it. Returns the offset after the last whole batch, or 0.
int64_t resolve_times(const FetchedBatches& fetched, std::set<int64_t>& wanted,
                      PartitionTimes& found) {
  const auto resolve_up_to = [&](int64_t offset, int64_t time) {
    while (!wanted.empty() && *wanted.begin() <= offset) {
      found.times[*wanted.begin()] = time;
      wanted.erase(wanted.begin());
    }
  };
  return visit_batches(fetched, found.hidden, [&](const kafka::BatchView& batch) {
    if (wanted.empty() || batch.last_offset().value() < *wanted.begin()) return;
    const auto records =
        kafka::decompress(batch.codec(), batch.payload(), {.max_output = kMaxTimedBatchBytes});
    if (!records.ok()) return resolve_up_to(batch.last_offset().value(), batch.first_timestamp());
    kafka::RecordReader reader(batch, *records);
    while (const auto record = reader.next())
      resolve_up_to(record->offset.value(), record->timestamp);
  });
}

// Reads one partition until `wanted` is empty. False if the leader has moved.
absl::StatusOr<bool> read_times(BrokerPool& pool, Connection& leader,
                                const TopicPartition& partition, std::set<int64_t>& wanted,
                                PartitionTimes& found, TimeReads& reads) {
  Isolation isolation = Isolation::kReadCommitted;
  int64_t skipped_bytes = 0;  // read since the last record was found
  for (int64_t from = 0; !wanted.empty();) {
    from = std::max(from, *wanted.begin());
    const bool nearby = wanted.size() > 1 && *std::next(wanted.begin()) - from < kNearbyRecords;
    const int32_t size = nearby || skipped_bytes > 0 ? kLargeFetchBytes : kSmallFetchBytes;
    ASSIGN_OR_RETURN(const auto fetched,
                     fetch_partition(leader, partition, from, std::min(size, reads.max_fetch_bytes),
                                     pool.deadline(), isolation, reads.waits_for_store));
    if (is_transient_error(fetched.code)) return false;
    if (fetched.code == kRecordsNotReady) {
      reads.waits_for_store = false;
      wanted.erase(wanted.begin(), wanted.upper_bound(from));
      continue;
    }
    reads.bytes += std::ssize(fetched.batches);
    if (++reads.fetches % kFetchesPerTimeout == 0) pool.restart_timeout();
    const size_t before = wanted.size();
    const int64_t end = resolve_times(fetched, wanted, found);
    skipped_bytes = wanted.size() < before ? 0 : skipped_bytes + std::ssize(fetched.batches);
    if (end <= from && isolation == Isolation::kReadCommitted && from < fetched.high_watermark) {
      isolation = Isolation::kReadUncommitted;  // the rest is behind an open transaction
      ++reads.open_transactions;
      continue;
    }
    // No record is there: retention has just deleted it, or the log ends.
    const bool at_end = end <= from || end == fetched.high_watermark;
    from = std::max(from, end);
    if (at_end || skipped_bytes > reads.max_skipped_bytes) {
      wanted.erase(wanted.begin(), wanted.upper_bound(from));
      skipped_bytes = 0;
    }
  }
  return true;
}

}  // namespace

Result<std::map<std::string, std::vector<int32_t>>> WireCluster::partitions(
    const std::set<std::string>& topics) {
  std::map<std::string, std::vector<int32_t>> found;
  const std::string tried = "ask for partitions";
  const Deadline until = pool_.failover_deadline();
  for (;;) {
    TRY(pool_.refresh(topics, tried));
    bool again = false;
    for (const std::string& name : topics) {
      const auto at = pool_.topics().find(name);
      const ErrorCode code =
          at == pool_.topics().end() ? ErrorCode::kUnknownTopicOrPartition : at->second.code;
      if (is_transient_error(code) && std::chrono::steady_clock::now() < until) {
        again = true;
      } else if (code != ErrorCode::kNone) {
        return problem_of(code, absl::StrCat("there is no topic ", name),
                          absl::StrCat("list the partitions of ", name), name);
      } else {
        auto& list = found[name];
        list.clear();
        for (size_t i = 0; i < at->second.leaders.size(); ++i) {
          list.push_back(static_cast<int32_t>(i));
        }
      }
    }
    if (!again) return found;
    pool_.pause();
  }
}

Result<std::map<TopicPartition, OffsetAnswer>> WireCluster::offsets(
    const std::map<TopicPartition, int64_t>& at) {
  int16_t newest = kPlainOffsets;
  for (const auto& [partition, time] : at) {
    if (time < kLastPlainTime) newest = INT16_MAX;
  }
  const auto ask = [&](Connection& link,
                       const std::set<TopicPartition>& chosen) -> absl::StatusOr<OffsetAnswers> {
    OffsetQueries queries;
    for (const TopicPartition& one : chosen) queries[one] = {at.at(one)};
    ASSIGN_OR_RETURN(const auto answer,
                     link.call<kafka::ListOffsetsResponse>(list_offsets_request(queries),
                                                           pool_.deadline(), newest));
    return offsets_in(answer.body);
  };
  return ask_offsets(pool_, "ask for offsets", keys_of(at), ask);
}

Result<RecordTimes> WireCluster::record_times(std::map<TopicPartition, std::set<int64_t>> at) {
  TimeReads reads;
  return read_record_times(pool_, std::move(at), reads);
}

Result<RecordTimes> read_record_times(BrokerPool& pool,
                                      std::map<TopicPartition, std::set<int64_t>> at,
                                      TimeReads& reads) {
  RecordTimes found;
  TRY(pool.ask_leaders(
      keys_of(at), "read the time of records",
      [&](Connection& link,
          const std::set<TopicPartition>& chosen) -> absl::StatusOr<std::set<TopicPartition>> {
        std::set<TopicPartition> again;
        for (const TopicPartition& one : chosen) {
          ASSIGN_OR_RETURN(const auto done,
                           read_times(pool, link, one, at[one], found[one], reads));
          if (!done) again.insert(one);
        }
        return again;
      },
      [](const TopicPartition&, ErrorCode) {}));
  return found;
}

Result<std::map<TopicPartition, OffsetAnswer>> WireCluster::delete_records(
    const std::map<TopicPartition, int64_t>& before) {
  const auto ask = [&](Connection& link,
                       const std::set<TopicPartition>& chosen) -> absl::StatusOr<OffsetAnswers> {
    kafka::DeleteRecordsRequest request;
    request.timeout_ms = static_cast<int32_t>(timeout_.count());
    for (const auto& one : chosen) element_for(request.topics, one).offset = before.at(one);
    ASSIGN_OR_RETURN(const auto answer,
                     link.call<kafka::DeleteRecordsResponse>(request, pool_.deadline()));
    return by_partition(answer.body.topics, [](const auto& one) {
      return OffsetAnswer{one.low_watermark, error_of(one)};
    });
  };
  return ask_offsets(pool_, "delete records", keys_of(before), ask);
}

Result<ReplicaRecords> WireCluster::read_replica(int32_t node, const TopicPartition& partition,
                                                 int64_t offset) {
  const std::string tried = absl::StrCat("read from broker ", node);
  if (pool_.nodes().empty()) TRY(pool_.refresh({}, tried));
  TRY_ASSIGN(Connection* const link, pool_.node(node, tried));
  auto got = fetch_partition(*link, partition, offset, kReplicaFetchBytes, pool_.deadline());
  if (!got.ok()) return pool_.broken(got.status(), tried);
  return ReplicaRecords{got->code, got->log_start, got->high_watermark, std::move(got->batches)};
}

Result<LogDirs> WireCluster::log_dirs(const std::set<std::string>& topics) {
  const std::string tried = "describe the brokers' log directories";
  TRY(pool_.refresh(topics, tried));
  kafka::DescribeLogDirsRequest request;
  if (topics.empty()) request.topics.reset();  // all
  for (const std::string& name : topics) {
    auto& topic = request.topics->emplace_back();
    topic.topic = name;
    const auto known = pool_.topics().find(name);
    if (known == pool_.topics().end()) continue;
    for (size_t i = 0; i < known->second.leaders.size(); ++i) {
      topic.partitions.push_back(static_cast<int32_t>(i));
    }
  }
  LogDirs found;
  for (const Node& node : pool_.nodes()) {
    const int32_t id = node.id;
    TRY_ASSIGN(const auto answer,
               pool_.call<kafka::DescribeLogDirsResponse>(pool_.node(id, tried), request, tried));
    for (const auto& directory : answer.body.results) {
      const std::string path(directory.log_dir);
      for (const auto& topic : directory.topics) {
        for (const auto& partition : topic.partitions) {
          if (partition.is_future_key) continue;
          found.replicas.push_back({{std::string(topic.name), partition.partition_index},
                                    id,
                                    path,
                                    partition.partition_size,
                                    partition.offset_lag});
        }
      }
    }
  }
  return found;
}

Result<std::vector<ConfigValue>> WireCluster::node_config(int32_t node) {
  const std::string tried = absl::StrCat("ask broker ", node, " for its settings");
  TRY(pool_.refresh({}, tried));
  return configs(pool_.node(node, tried), kBrokerResource, absl::StrCat(node), tried, "");
}

Result<std::vector<ConfigValue>> WireCluster::configs(const Result<Connection*>& link, int8_t type,
                                                      const std::string& name,
                                                      const std::string& tried,
                                                      const std::string& subject) {
  kafka::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = type;
  resource.resource_name = name;
  resource.configuration_keys.reset();  // all
  request.include_documentation = type == kBrokerResource;
  TRY_ASSIGN(const auto answer, pool_.call<kafka::DescribeConfigsResponse>(link, request, tried));
  std::vector<ConfigValue> found;
  for (const auto& result : answer.body.results) {
    if (error_of(result) != ErrorCode::kNone) {
      return problem_of(error_of(result), result.error_message.value_or(""), tried, subject);
    }
    for (const auto& config : result.configs) {
      ConfigValue& value = found.emplace_back();
      value.key = std::string(config.name);
      if (config.value.has_value()) value.value = std::string(*config.value);
      value.source = config.config_source;
      value.read_only = config.read_only;
      value.sensitive = config.is_sensitive;
      value.type = config.config_type;
      value.documentation = std::string(config.documentation.value_or(""));
    }
  }
  return found;
}

}  // namespace barnabas::client
