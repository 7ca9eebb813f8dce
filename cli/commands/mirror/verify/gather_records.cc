// Fetches records: samples of the compared topics, and all of _schemas.

#include <list>

#include "cli/commands/mirror/verify/gather.h"
#include "cli/commands/mirror/verify/schema_log.h"
#include "client/kafka_admin/read_requests.h"
#include "common/crc32c.h"
#include "kafka/errors.h"
#include "kafka/extensions/source_relay.h"
#include "kafka/records/compression.h"
#include "kafka/records/record.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::cli::verify {
namespace {

constexpr client::Versions kFetchVersions{4, kafka::kNewestRelayedFetch};
constexpr size_t kPartitionsPerFetch = 64;
constexpr int32_t kFirstTryBytes = kafka::kMaxRelayedFetchBytes / kPartitionsPerFetch;
constexpr size_t kMaxBatchBytes = size_t{16} << 20;  // decompressed
constexpr int64_t kDecompressedPerFetched = 8;       // bytes that count as one fetched byte

struct Wanted {
  std::string topic;  // as the cluster names it
  int32_t partition = 0;
  int64_t offset = 0;
  Sample* sample = nullptr;
  int32_t max_bytes = kFirstTryBytes;
};

using VisitRecord = absl::FunctionRef<bool(const kafka::RecordView&)>;  // false: stop

class RecordFetcher {
 public:
  RecordFetcher(Reader& reader, ClusterFacts& cluster, int64_t max_bytes)
      : reader_(reader), cluster_(cluster), bytes_left_(max_bytes) {}

  bool has_bytes_left() const { return bytes_left_ > 0; }
  TopicFacts& topic(const Wanted& one) { return cluster_.topics.at(one.topic); }
  int32_t leader_of(const Wanted& one) { return partition_of(&topic(one), one.partition).leader; }

  // One request to one leader. Calls `take` for each partition without an error, with its batches.
  void fetch(const std::vector<Wanted>& wanted,
             absl::FunctionRef<void(const Wanted&, std::string_view)> take) {
    client::FetchOptions options{.max_bytes = kafka::kMaxRelayedFetchBytes};
    // The records exist, but a tiered partition may have to load them.
    const Wanted& first = wanted.front();
    if (first.offset < partition_of(&topic(first), first.partition).end) {
      options.min_bytes = 1;
      options.max_wait_ms = kafka::kMaxRelayedFetchWaitMs;
    }
    std::vector<client::FetchTarget> targets;
    std::map<std::pair<std::string_view, int32_t>, const Wanted*> open;
    for (const Wanted& one : wanted) {
      targets.push_back({{one.topic, one.partition}, one.offset, one.max_bytes});
      open[{one.topic, one.partition}] = &one;
    }
    const auto visit = [&](const kafka::FetchResponse& response) {
      for (const auto& named : response.responses) {
        for (const auto& data : named.partitions) {
          const auto asked = open.extract({named.topic, data.partition_index});
          if (asked.empty()) continue;
          const std::string_view batches = data.records.value_or(Buffer()).view();
          bytes_left_ -= std::ssize(batches);
          const Wanted& one = *asked.mapped();
          error_of(data) == ErrorCode::kNone ? take(one, batches) : fail(one, error_of(data));
        }
      }
    };
    reader_.try_ask(leader_of(first), kFetchVersions, client::fetch_request(targets, options),
                    visit);
    for (const auto& [name, one] : open) fail(*one, ErrorCode::kUnknownServerError);
  }

  // Visits the records from the wanted offset on. Returns the offset after the last whole batch.
  int64_t read(const Wanted& one, std::string_view batches, VisitRecord visit) {
    int64_t next = one.offset;
    kafka::BatchStream stream(batches);
    while (const auto batch = stream.next()) {
      if (batch->base_offset().value() > INT64_MAX - INT32_MAX - 1) break;
      std::string plain;
      if (batch->compressed()) {
        auto decompressed = kafka::decompress(batch->codec(), batch->payload(), {kMaxBatchBytes});
        bytes_left_ -= (decompressed.ok() ? std::ssize(*decompressed) : int64_t{kMaxBatchBytes}) /
                       kDecompressedPerFetched;
        if (!decompressed.ok()) return failed(one, next);
        plain = *std::move(decompressed);
      }
      next = std::max(next, batch->next_offset().value());
      kafka::RecordReader records(*batch, batch->compressed() ? plain : batch->payload());
      while (const auto record = records.next()) {
        if (record->offset.value() >= one.offset && !visit(*record)) return next;
      }
      if (!records.status().ok()) return failed(one, next);
      if (!has_bytes_left()) return next;
    }
    return absl::IsDataLoss(stream.status()) ? failed(one, next) : next;
  }

  // Retention may have deleted the offset since it was listed.
  void fail(const Wanted& one, ErrorCode error) {
    Sight& sight = topic(one).records;
    if (error == ErrorCode::kOffsetOutOfRange || sight == Sight::kDenied) return;
    sight = error == ErrorCode::kTopicAuthorizationFailed ? Sight::kDenied : Sight::kFailed;
  }

 private:
  int64_t failed(const Wanted& one, int64_t next) {
    fail(one, ErrorCode::kCorruptMessage);
    return next;
  }

  Reader& reader_;
  ClusterFacts& cluster_;
  int64_t bytes_left_;
};

// Removes the first of `queue`, and others that have the same leader.
std::vector<Wanted> next_fetch(RecordFetcher& fetcher, std::list<Wanted>& queue) {
  const int32_t leader = fetcher.leader_of(queue.front());
  std::vector<Wanted> wanted;
  for (auto one = queue.begin(); one != queue.end() && wanted.size() < kPartitionsPerFetch;) {
    if (fetcher.leader_of(*one) != leader) {
      ++one;
      continue;
    }
    wanted.push_back(std::move(*one));
    one = queue.erase(one);
  }
  // A request lists each topic once.
  std::ranges::stable_sort(wanted, {}, &Wanted::topic);
  return wanted;
}

uint32_t digest_of(const kafka::RecordView& record) {
  ByteWriter sizes;
  sizes.write_int64(record.timestamp);
  for (const auto& part : {record.key, record.value}) {
    sizes.write_int64(part.has_value() ? std::ssize(*part) : -1);
  }
  uint32_t digest = crc32c(sizes.take());
  for (const std::string_view part :
       {record.key.value_or(""), record.value.value_or(""), record.header_bytes}) {
    digest = crc32c_extend(digest, part);
  }
  return digest;
}

// Confluent's serializers begin with a zero byte and the id.
void note_schema_ids(const kafka::RecordView& record, std::set<int32_t>& ids) {
  for (const std::string_view part : {record.key.value_or(""), record.value.value_or("")}) {
    if (part.size() <= sizeof(int32_t) || part[0] != '\0') continue;
    if (const auto id = load_big_endian<int32_t>(part.data() + 1); id > 0) ids.insert(id);
  }
}

// A broker exceeds a partition's limit only for the first batch of a response. So each request
// yields at least one sample, and the partitions with large batches are asked for again.
void fetch_samples(RecordFetcher& fetcher, std::list<Wanted> queue, RecordDigests Sample::* side) {
  constexpr int kMaxEmptyFetches = 4;  // each has waited
  for (int empty_fetches = 0; !queue.empty() && fetcher.has_bytes_left();) {
    std::list<Wanted> again;
    bool has_progress = false;
    fetcher.fetch(next_fetch(fetcher, queue), [&](const Wanted& one, std::string_view batches) {
      RecordDigests& digests = one.sample->*side;
      const auto take = [&](const kafka::RecordView& record) {
        if (record.offset.value() >= one.sample->limit) return false;
        digests[record.offset.value()] = digest_of(record);
        note_schema_ids(record, fetcher.topic(one).schema_ids);
        return std::ssize(digests) < kRecordsPerSample;
      };
      if (kafka::BatchView::parse(batches).ok()) {
        has_progress = true;
      } else {
        again.emplace_back(one).max_bytes = kafka::kMaxRelayedFetchBytes;
      }
      fetcher.read(one, batches, take);
    });
    if (has_progress) {
      queue.splice(queue.end(), again);
      continue;
    }
    for (const Wanted& one : again) fetcher.fail(one, ErrorCode::kCorruptMessage);
    if (!again.empty() && ++empty_fetches == kMaxEmptyFetches) break;
  }
}

// The lowest partitions of all topics come first, in case a limit ends the sampling.
std::vector<Sample> common_ranges(const Facts& facts) {
  std::vector<Sample> ranges;
  const metadata::MirrorSelection selection(facts.mirror.link);
  for (const std::string& topic : facts.topics) {
    const TopicFacts *original = facts.original(topic), *copy = facts.copy(topic);
    if (original == nullptr || copy == nullptr) continue;
    const Copy& mirrored = facts.mirror.copies.at(topic);
    if (mirrored.is_promoted && !selection.has_topic(topic)) continue;  // the relay refuses it
    for (int32_t i = 0; i < std::ssize(copy->partitions); ++i) {
      const PartitionFacts source = partition_of(original, i), here = partition_of(copy, i);
      Sample range{topic, i, std::max(source.start, here.start), std::min(source.end, here.end)};
      if (mirrored.is_promoted) {
        const bool has_end = i < std::ssize(mirrored.ends);
        range.limit = std::min(range.limit, has_end ? mirrored.ends[static_cast<size_t>(i)] : -1);
      }
      if (source.is_known() && here.is_known() && range.from < range.limit) ranges.push_back(range);
    }
  }
  std::ranges::stable_sort(ranges, {}, &Sample::partition);
  ranges.resize(std::min(ranges.size(), kMaxSampledPartitions));
  return ranges;
}

// A request may name a partition once, so each place in the logs is a round of its own.
std::vector<std::vector<Sample>> plan_rounds(const Facts& facts) {
  std::vector<std::vector<Sample>> rounds(3);
  for (const Sample& range : common_ranges(facts)) {
    const int64_t count = range.limit - range.from;
    rounds[0].emplace_back(range).from += std::max<int64_t>(count - kRecordsPerSample, 0);
    const auto is_tiered = [](const TopicFacts* topic) {
      return topic->setting_has("remote.storage.enable", "true");
    };
    // Older records of a tiered topic would be loaded from the object store.
    if (count < 4 * kRecordsPerSample || rounds[1].size() == kMaxDeepPartitions ||
        is_tiered(facts.original(range.topic)) || is_tiered(facts.copy(range.topic))) {
      continue;
    }
    rounds[1].push_back(range);
    rounds[2].emplace_back(range).from += count / 2;
  }
  return rounds;
}

// A fetch at the end returns no records, but needs Read.
void probe_reading(Reader& reader, Facts& facts) {
  RecordFetcher fetcher(reader, facts.source, kMaxSampleBytes);
  std::list<Wanted> queue;
  for (const std::string& topic : facts.topics) {
    const PartitionFacts first = partition_of(facts.original(topic), 0);
    if (first.is_known()) queue.push_back({topic, 0, first.end, nullptr, 1});
  }
  while (!queue.empty()) {
    fetcher.fetch(next_fetch(fetcher, queue), [](const Wanted&, std::string_view) {});
  }
}

void read_schemas(Reader& reader, ClusterFacts& cluster) {
  const std::string name = metadata::kSchemasTopic;
  if (cluster.denied_topics.contains(name)) cluster.schemas.sight = Sight::kDenied;
  if (!cluster.topics.contains(name)) return;
  const TopicFacts& topic = cluster.topics.at(name);
  const PartitionFacts range = partition_of(&topic, 0);
  RecordFetcher fetcher(reader, cluster, kMaxSchemaBytes);
  SchemaLog log;
  const auto add = [&](const kafka::RecordView& record) {
    log.add(record.offset.value(), record.key.value_or(""), record.value);
    return true;
  };
  int64_t next = range.start;
  for (int64_t before = -1; before < next && next < range.end && fetcher.has_bytes_left();) {
    before = next;
    fetcher.fetch({{name, 0, next, nullptr, kafka::kMaxRelayedFetchBytes}},
                  [&](const Wanted& one, std::string_view batches) {
                    next = fetcher.read(one, batches, add);
                  });
  }
  const bool is_whole = range.is_known() && next >= range.end && topic.records == Sight::kSeen;
  cluster.schemas = {is_whole ? Sight::kSeen : Sight::kFailed, log.by_id()};
}

}  // namespace

void gather_samples(Readers readers, Facts& facts) {
  if (facts.mirror.purpose == Purpose::kCreate) return probe_reading(readers.source, facts);
  RecordFetcher here(readers.here, facts.here, kMaxSampleBytes);
  RecordFetcher source(readers.source, facts.source, kMaxSampleBytes);
  for (std::vector<Sample>& round : plan_rounds(facts)) {
    std::list<Wanted> ours, theirs;
    for (Sample& one : round) {
      ours.push_back({facts.name_here(one.topic), one.partition, one.from, &one});
    }
    fetch_samples(here, std::move(ours), &Sample::here);
    // The relay refuses a whole request for one topic that the caller may not read here.
    for (Sample& one : round) {
      if (!one.here.empty()) theirs.push_back({one.topic, one.partition, one.from, &one});
    }
    fetch_samples(source, std::move(theirs), &Sample::source);
    std::ranges::move(round, std::back_inserter(facts.samples));
  }
}

void gather_schemas(Readers readers, Facts& facts) {
  if (!facts.here.result || (facts.copies_schemas() && !facts.awaits_schemas())) return;
  const auto has_ids = [](const auto& topic) { return !topic.second.schema_ids.empty(); };
  if (!facts.source.topics.contains(metadata::kSchemasTopic) &&
      std::ranges::none_of(facts.source.topics, has_ids)) {
    return;
  }
  read_schemas(readers.here, facts.here);
  read_schemas(readers.source, facts.source);
}

}  // namespace barnabas::cli::verify
