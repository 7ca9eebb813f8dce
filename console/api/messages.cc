// A page of a topic's records. Keys, values and headers are sent in base64.

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/operations/places.h"
#include "client/text/json.h"
#include "client/text/words.h"
#include "console/api/routes.h"
#include "console/api/schema_records.h"
#include "console/records/cursor.h"
#include "console/records/partition_list.h"
#include "console/records/scan.h"

namespace barnabas::console {
namespace {

constexpr int64_t kMaxPageRecords = 200;
constexpr size_t kListedValueBytes = 4 << 10;
constexpr size_t kWholeValueBytes = 2 << 20;  // of all values of a page
constexpr client::Milliseconds kMaxScanTime{1000};

struct MessageQuery {
  std::string topic;
  PartitionList partitions;
  client::Position position;  // without a cursor
  std::optional<Cursor> cursor;
  client::Isolation isolation = client::Isolation::kReadCommitted;
  ScanOptions options;
};

RecordFilter read_filter(Params& params) {
  const std::string text = params.text("filter");
  const std::string path = params.text("path", kMaxFilterBytes);
  const bool is_regex = params.flag("regex");
  const auto field =
      static_cast<RecordFilter::Field>(params.choice("field", {"any", "key", "value", "headers"}));
  const auto test = static_cast<RecordFilter::Test>(
      params.choice("test", {"contains", "equals", "differs", "less", "greater"}));
  if (path.empty() && test != RecordFilter::Test::kContains)
    params.reject("a comparison needs a JSON field");
  const auto filter = path.empty()
                          ? RecordFilter::create(text, is_regex, field)
                          : RecordFilter::create_for_json(path, test, text, is_regex, field);
  if (!filter.ok()) params.reject(std::string(filter.status().message()));
  return filter.value_or(RecordFilter());
}

RecordDecoder::Format read_decoder(Params& params, const std::string& name) {
  return static_cast<RecordDecoder::Format>(
      params.choice(name, {"auto", "integer", "unsigned", "float", "uuid"}));
}

std::vector<RecordColumn> read_columns(Params& params) {
  std::vector<RecordColumn> columns;
  for (const std::string& name : params.list("columns")) {
    auto column = RecordColumn::parse(name);
    if (!column.ok()) {
      params.reject(std::string(column.status().message()));
    } else if (columns.size() == kMaxRecordColumns) {
      params.reject(absl::StrCat("a list has at most ", kMaxRecordColumns, " chosen columns"));
    } else {
      columns.push_back(*std::move(column));
    }
  }
  return columns;
}

MessageQuery read_message_query(Params& params) {
  using Kind = client::Position::Kind;
  constexpr Kind kStarts[] = {Kind::kEnd, Kind::kStart, Kind::kOffset, Kind::kTime};
  MessageQuery query;
  query.topic = params.required_text("topic");
  const auto partitions = PartitionList::parse(params.text("partition"));
  if (!partitions.has_value()) {
    params.reject(absl::StrCat("partitions must be at most ", kMaxPartitionRanges,
                               " numbers or ranges, such as 0,1,4-7"));
  }
  query.partitions = partitions.value_or(PartitionList());
  query.position.kind = kStarts[params.choice("from", {"newest", "oldest", "offset", "time"})];
  if (query.position.kind == Kind::kOffset || query.position.kind == Kind::kTime) {
    params.required_text("at");
    query.position.value = params.number("at", 0, 0, INT64_MAX);
  }
  if (params.has("cursor")) {
    query.cursor = parse_cursor(params.text("cursor", SIZE_MAX));
    if (!query.cursor.has_value()) params.reject("cursor is not from an earlier response");
  }
  if (params.flag("uncommitted")) query.isolation = client::Isolation::kReadUncommitted;
  ScanOptions& options = query.options;
  options.backward = query.position.kind == Kind::kEnd;
  options.value_bytes =
      params.flag("whole")
          ? kWholeValueBytes
          : static_cast<size_t>(params.number("value_bytes", kListedValueBytes, kListedValueBytes,
                                              kWholeValueBytes));
  options.limit = std::min(static_cast<size_t>(params.number("limit", 50, 1, kMaxPageRecords)),
                           kWholeValueBytes / options.value_bytes);
  options.decoder = {query.topic, read_decoder(params, "key_decoder"),
                     read_decoder(params, "value_decoder")};
  options.filter = read_filter(params);
  options.columns = read_columns(params);
  return query;
}

client::Result<std::map<client::TopicPartition, client::Place>> find_places(
    client::ClusterPort& brokers, const MessageQuery& query) {
  TRY_ASSIGN(auto known, brokers.partitions({query.topic}));
  std::set<client::TopicPartition> wanted;
  for (const int32_t index : known[query.topic]) {
    if (query.partitions.contains(index)) {
      wanted.insert(wanted.end(), {query.topic, index});
    }
  }
  for (const auto& [first, last] : query.partitions.ranges) {
    if (wanted.contains({query.topic, last})) continue;
    return client::Problem{client::ExitCode::kNotFound, "read records",
                           absl::StrCat("the topic has no partition ", last), "", ""};
  }
  return client::places_of(brokers, wanted, query.cursor ? client::Position() : query.position, {});
}

// Where to start in a partition, as a position of a cursor.
int64_t start_position(const MessageQuery& query, int32_t partition, const client::Place& place) {
  if (query.cursor.has_value()) {
    const auto found = query.cursor->positions.find(partition);
    return found == query.cursor->positions.end() ? 0 : found->second;
  }
  if (place.code == ErrorCode::kNone) return place.offset;
  if (query.position.kind == client::Position::Kind::kOffset) return query.position.value;
  return query.position.kind == client::Position::Kind::kStart ? 0 : client::kAtEnd;
}

Json shown_json(const std::optional<ShownBytes>& bytes) {
  if (!bytes.has_value()) return nullptr;
  return {{"base64", absl::Base64Escape(bytes->prefix)}, {"size", bytes->size}};
}

Json schema_use_json(const std::optional<SchemaUse>& use) {
  if (!use.has_value()) return nullptr;
  return {{"name", use->name},
          {"error", use->error},
          {"misfit", use->misfit},
          {"unchecked", use->unchecked}};
}

Json record_json(const ScannedRecord& record) {
  std::vector<Json> headers;
  for (const auto& [key, value] : record.headers) {
    headers.push_back(Json{{"key", shown_json(key)}, {"value", shown_json(value)}});
  }
  std::vector<Json> cells;
  cells.reserve(record.cells.size());
  for (const auto& cell : record.cells) cells.push_back(shown_json(cell));
  return {{"partition", record.partition},
          {"offset", record.offset},
          {"timestamp_ms", record.timestamp},
          {"key", shown_json(record.key)},
          {"value", shown_json(record.value)},
          {"headers", headers},
          {"header_count", record.header_count},
          {"codec", kafka::codec_name(record.codec)},
          {"producer_id", record.producer_id},
          {"transactional", record.transactional},
          {"decoded_key", shown_json(record.decoded_key)},
          {"decoded_value", shown_json(record.decoded_value)},
          {"key_schema", schema_use_json(record.key_schema)},
          {"value_schema", schema_use_json(record.value_schema)},
          {"cells", cells}};
}

}  // namespace

client::Result<std::string> read_messages(Call& call) {
  MessageQuery query = read_message_query(call.params);
  TRY(call.params.result());
  TRY_ASSIGN(const auto places, find_places(call.reachable, query));

  Cursor next;
  Cursor tail;  // for the records that arrive after this call
  std::vector<ScanRange> ranges;
  std::map<ErrorCode, int> unavailable;  // partitions by error code
  for (const auto& [partition, place] : places) {
    const int32_t index = partition.partition;
    int64_t position = start_position(query, index, place);
    if (place.code != ErrorCode::kNone) {
      ++unavailable[place.code];
      next.positions[index] = position;
      tail.positions[index] = client::kAtEnd;
      continue;
    }
    // A new leader's end may be lower for a moment. Moving back to it would repeat records.
    if (position == client::kAtEnd || (query.options.backward && position > place.end)) {
      position = place.end;
    }
    ranges.push_back({index, place.start, place.end, std::max(position, place.start)});
  }
  const int32_t first = query.cursor ? query.cursor->first_partition : 0;
  std::ranges::rotate(ranges, std::ranges::lower_bound(ranges, first, {}, &ScanRange::partition));

  SchemaRecords schemas(call, query.topic);
  query.options.decoder.by_schema = std::bind_front(&SchemaRecords::decode, &schemas);
  query.options.check_schemas = std::bind_front(&SchemaRecords::check, &schemas);
  const auto until = std::chrono::steady_clock::now() + kMaxScanTime;
  query.options.out_of_time = [until] { return std::chrono::steady_clock::now() >= until; };
  const std::string tried = "read records of topic " + query.topic;
  TRY_ASSIGN(
      ScanResult result,
      scan(ranges, query.options, [&](int32_t partition, int64_t offset, int32_t bytes) {
        auto fetched = client::fetch_from_leader(call.brokers.pool(), {query.topic, partition},
                                                 offset, bytes, tried, query.isolation);
        if (fetched && fetched.value().code != ErrorCode::kNone) {
          const ErrorCode code = fetched.value().code;
          const char* const why =
              code == client::kRecordsNotReady ? "the broker waits for its object store" : "";
          fetched = client::problem_of(code, why, tried, query.topic);
        }
        return fetched;
      }));

  int64_t remaining = 0;
  for (const ScanRange& range : ranges) {
    if (range.position > range.start) next.positions[range.partition] = range.position;
    if (range.end > range.start) {
      tail.positions[range.partition] = range.unstable_from.value_or(range.end);
    }
    remaining += query.options.backward ? range.position - range.start
                                        : std::max<int64_t>(0, range.end - range.position);
  }
  if (result.visited < ranges.size()) next.first_partition = ranges[result.visited].partition;
  for (const auto& [code, count] : unavailable) {
    result.notes.push_back(absl::StrCat(client::counted(count, "partition", "partitions"),
                                        " could not be read: ", client::code_text(code)));
  }
  if (!schemas.note().empty()) result.notes.push_back(schemas.note());
  std::vector<Json> rows;
  for (const ScannedRecord& record : result.records)
    rows.push_back(client::packed(record_json(record)));
  return client::json_text({{"rows", std::move(rows)},
                            {"more", result.more},
                            {"cursor", to_text(next)},
                            {"tail_cursor", to_text(tail)},
                            {"scanned", result.scanned_records},
                            {"remaining", remaining},
                            {"all_partitions", result.visited == ranges.size()},
                            {"notes", result.notes}});
}

}  // namespace barnabas::console
