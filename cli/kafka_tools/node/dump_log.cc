// kafka-dump-log: the batches and records of a segment, and the entries of its indexes.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "cli/commands/log/batch_records.h"
#include "cli/kafka_tools/framework/setting.h"
#include "cli/kafka_tools/node/node_tools.h"
#include "common/bytes.h"
#include "common/escape.h"
#include "kafka/records/marker.h"
#include "storage/disk/posix_disk.h"
#include "storage/log/segment/batch_scanner.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/txn_index.h"

namespace barnabas::cli::kafka_tools {
namespace {

const char* timestamp_name(const kafka::BatchView& batch) {
  return batch.timestamp_type() == kafka::TimestampType::kCreateTime ? "CreateTime"
                                                                     : "LogAppendTime";
}

void print_batch(const kafka::BatchView& batch, uint64_t position, std::ostream& out) {
  const auto flag = [](bool value) { return value ? "true" : "false"; };
  out << "baseOffset: " << batch.base_offset() << " lastOffset: " << batch.last_offset()
      << " count: " << batch.record_count() << " baseSequence: " << batch.base_sequence()
      << " lastSequence: " << batch.last_sequence() << " producerId: " << batch.producer_id()
      << " producerEpoch: " << batch.producer_epoch()
      << " partitionLeaderEpoch: " << batch.leader_epoch()
      << " isTransactional: " << flag(batch.transactional())
      << " isControl: " << flag(batch.control()) << " deleteHorizonMs: OptionalLong"
      << (batch.has_delete_horizon() ? absl::StrCat("[", batch.base_timestamp(), "]") : ".empty")
      << " position: " << position << ' ' << timestamp_name(batch) << ": " << batch.max_timestamp()
      << " size: " << batch.size() << " magic: " << int{kafka::kBatchMagic}
      << " compresscodec: " << kafka::codec_name(batch.codec()) << " crc: " << batch.stored_crc()
      << " isvalid: " << flag(batch.crc_matches()) << '\n';
}

bool prints_payloads(const Arguments& arguments) {
  return arguments.count({"print-data-log", "key-decoder-class", "value-decoder-class"}) > 0;
}

void print_dumped_record(const kafka::BatchView& batch, const kafka::RecordView& record,
                         const Arguments& arguments, std::ostream& out) {
  const bool payloads = prints_payloads(arguments) && !batch.control();
  if (payloads || !arguments.has("skip-record-metadata")) out << '|';
  if (!arguments.has("skip-record-metadata")) {
    const auto size = [](std::optional<std::string_view> bytes) {
      return bytes.has_value() ? static_cast<int64_t>(bytes->size()) : -1;
    };
    std::vector<std::string> headers;
    for (const kafka::RecordHeaderView& header : record.headers()) {
      headers.push_back(escape_text(header.key));
    }
    out << " offset: " << record.offset << ' ' << timestamp_name(batch) << ": " << record.timestamp
        << " keySize: " << size(record.key) << " valueSize: " << size(record.value)
        << " sequence: " << batch.sequence_at(record.offset_delta) << " headerKeys: ["
        << absl::StrJoin(headers, ",") << ']';
    if (const auto marker = kafka::read_marker(batch)) {
      out << " endTxnMarker: " << (marker->commit ? "COMMIT" : "ABORT")
          << " coordinatorEpoch: " << marker->coordinator_epoch;
    }
  }
  if (payloads) {
    if (record.key.has_value()) out << " key: " << escape_text(*record.key);
    if (record.value.has_value()) out << " payload: " << escape_text(*record.value);
  }
  out << '\n';
}

Result<void> dump_segment(const storage::File& file, const Arguments& arguments,
                          std::ostream& out) {
  TRY_ASSIGN(const int64_t max_bytes, arguments.number_or("max-bytes", INT64_MAX));
  const uint64_t end =
      std::min(file.size(), static_cast<uint64_t>(std::max<int64_t>(max_bytes, 0)));
  const auto read = [&](uint64_t at, absl::Span<char> into) { return file.read(at, into); };
  storage::BatchScanner batches(read, 0, end);
  const bool records = arguments.has("deep-iteration") || prints_payloads(arguments);
  Result<void> damage;
  while (true) {
    const auto next = batches.next();
    if (!next.ok()) {
      if (end < file.size() && absl::IsOutOfRange(next.status())) return damage;
      return tool_error(
          absl::StrCat("Found ", file.size() - batches.position(), " invalid bytes at the end"));
    }
    const std::optional<kafka::BatchView>& batch = *next;
    if (!batch.has_value()) return damage;
    print_batch(*batch, batches.position(), out);
    std::string wrong = batch->crc_matches() ? "" : "checksum mismatch";
    if (records) {
      wrong = for_each_record(*batch, [&](const kafka::RecordView& record) {
        print_dumped_record(*batch, record, arguments, out);
      });
    }
    if (!wrong.empty() && damage.has_value()) {
      damage = tool_error(absl::StrCat("position ", batches.position(), ": ", wrong));
    }
  }
}

struct DumpedIndexEntry {
  int64_t offset;
  int64_t value;  // a position or a timestamp
};

// Each entry must name a batch of the segment beside the index. The entries are in order.
Result<void> verify_index(const std::string& path, const std::vector<DumpedIndexEntry>& entries,
                          bool by_time) {
  storage::PosixDisk disk(nullptr);
  const std::string segment = path.substr(0, path.rfind('.')).append(storage::kLogSuffix);
  TRY_ASSIGN(const storage::FilePtr file, as_result(disk.open(segment, storage::OpenMode::kRead)));
  const auto read = [&](uint64_t at, absl::Span<char> into) { return file->read(at, into); };
  storage::BatchScanner batches(read, 0, file->size());
  for (const DumpedIndexEntry& entry : entries) {
    std::optional<kafka::BatchView> batch;
    do {
      TRY_ASSIGN(batch, as_result(batches.next()));
    } while (batch.has_value() && batch->last_offset() < Offset{entry.offset});
    if (!batch.has_value() || entry.value != (by_time ? batch->max_timestamp()
                                                      : static_cast<int64_t>(batches.position()))) {
      return tool_error(
          absl::StrCat("the entry for offset ", entry.offset, " does not match the segment"));
    }
  }
  return {};
}

Result<void> dump_index(const std::string& path, const std::string& bytes, Offset base,
                        const Arguments& arguments, std::ostream& out) {
  const bool by_time = path.ends_with(storage::kTimeIndexSuffix);
  const bool checks = arguments.count({"index-sanity-check", "verify-index-only"}) > 0;
  const size_t entry_size = by_time ? 12 : 8;
  std::vector<DumpedIndexEntry> entries;
  for (size_t at = 0; at + entry_size <= bytes.size(); at += entry_size) {
    const char* const entry = bytes.data() + at;
    const int64_t offset = base.value() + load_big_endian<int32_t>(entry + (by_time ? 8 : 0));
    const int64_t value =
        by_time ? load_big_endian<int64_t>(entry) : load_big_endian<int32_t>(entry + 4);
    if (checks) {
      if (offset < base.value() ||
          (at > 0 && (offset <= entries.back().offset || value <= entries.back().value))) {
        return tool_error(absl::StrCat("the entry for offset ", offset, " is out of order"));
      }
      entries.push_back({offset, value});
    } else if (by_time) {
      out << "timestamp: " << value << " offset: " << offset << '\n';
    } else {
      out << "offset: " << offset << " position: " << value << '\n';
    }
  }
  if (bytes.size() % entry_size != 0) return tool_error("the last entry is incomplete");
  if (arguments.has("verify-index-only")) TRY(verify_index(path, entries, by_time));
  if (arguments.has("index-sanity-check")) out << path << " passed sanity check.\n";
  return {};
}

Result<void> dump_aborted(const std::string& bytes, std::ostream& out) {
  TRY_ASSIGN(const auto entries, as_result(storage::parse_txn_index(bytes)));
  for (const storage::AbortedTransaction& entry : entries) {
    out << "version: 0 producerId: " << entry.producer << " firstOffset: " << entry.first
        << " lastOffset: " << entry.last << " lastStableOffset: " << entry.last_stable << '\n';
  }
  return {};
}

Result<void> dump_file(const std::string& path, const Arguments& arguments, std::ostream& out) {
  storage::PosixDisk disk(nullptr);
  const std::string name = path.substr(path.rfind('/') + 1);
  out << "Dumping " << path << '\n';
  if (const auto base = storage::parse_offset_name(name, storage::kLogSuffix)) {
    TRY_ASSIGN(const storage::FilePtr file, as_result(disk.open(path, storage::OpenMode::kRead)));
    out << "Log starting offset: " << *base << '\n';
    return dump_segment(*file, arguments, out);
  }
  for (const std::string_view suffix :
       {storage::kOffsetIndexSuffix, storage::kTimeIndexSuffix, storage::kTxnIndexSuffix}) {
    const std::optional<Offset> base = storage::parse_offset_name(name, suffix);
    if (!base.has_value()) continue;
    const auto bytes = storage::read_file(disk, path);
    if (absl::IsNotFound(bytes.status())) {
      return tool_error(
          "there is no such file. A broker writes a segment's indexes when it rolls or stops");
    }
    TRY(as_result(bytes.status()));
    if (suffix == storage::kTxnIndexSuffix) return dump_aborted(*bytes, out);
    return dump_index(path, *bytes, *base, arguments, out);
  }
  return input_error("the name must be 20 digits and .log, .index, .timeindex or .txnindex");
}

}  // namespace

int dump_log(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = {
      {"files", Takes::kValue, "Files to print, separated by commas"},
      {"deep-iteration", Takes::kNothing, "Print a line for each record"},
      {"print-data-log", Takes::kNothing, "Also print keys and values"},
      {"skip-record-metadata", Takes::kNothing, "Omit the offsets, times and sizes of records"},
      {"max-bytes", Takes::kValue, "Read at most this many bytes of each segment"},
      {"index-sanity-check", Takes::kNothing, "Only check that an index is in order"},
      {"verify-index-only", Takes::kNothing, "Only compare an index with its segment"},
      {"key-decoder-class", Takes::kMaybe, "Only StringDecoder; implies --print-data-log"},
      {"value-decoder-class", Takes::kMaybe, "Only StringDecoder; implies --print-data-log"},
      {"max-message-size", Takes::kValue, "No effect: batches of any size are read"},
      {"help", Takes::kNothing, "Show this help"},
      {"version", Takes::kNothing, "Show the version"}};
  Invocation call("Print .log, .index, .timeindex and .txnindex files.", flags, streams);
  if (const auto code = call.read(words)) return *code;
  const std::vector<std::string> files =
      absl::StrSplit(call.value_or("files", ""), ',', absl::SkipEmpty());
  if (files.empty()) return call.missing("files");
  for (const char* flag : {"key-decoder-class", "value-decoder-class"}) {
    if (call.value_or(flag, ".StringDecoder").ends_with(".StringDecoder")) continue;
    return call.misuse(
        absl::StrCat("--", flag, " takes only org.apache.kafka.tools.api.StringDecoder"));
  }
  int code = 0;
  for (const std::string& path : files) {
    const Result<void> outcome = dump_file(path, call, streams.out);
    if (outcome) continue;
    streams.err << path << ": " << message_of(outcome.error()) << '\n';
    code = 1;
  }
  return code;
}

}  // namespace barnabas::cli::kafka_tools
