// barnabas log dump.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include "cli/commands/log/batch_records.h"
#include "cli/commands/log/log_files.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "cli/output/record_layout.h"
#include "common/escape.h"
#include "kafka/records/marker.h"
#include "storage/disk/posix_disk.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/txn_index.h"

namespace barnabas::cli {
namespace {

struct DumpOptions {
  std::string path;
  bool records = false;
  int64_t from = 0;
  int64_t to = INT64_MAX;
};

std::string batch_line(const Output& output, const kafka::BatchView& batch, uint64_t position) {
  const std::string codec(kafka::codec_name(batch.codec()));
  const auto marker = kafka::read_marker(batch);
  const char* const result = marker.has_value() && marker->commit ? "commit" : "abort";
  if (!output.data()) {
    std::string control = batch.control() ? "  control" : "";
    if (marker.has_value()) {
      absl::StrAppend(&control, "  ", result, "  coordinator epoch ", marker->coordinator_epoch);
    }
    return absl::StrFormat(
        "offsets %d-%d  byte %d  size %d  records %d  epoch %d  %s  codec %s  producer %d/%d  "
        "sequence %d%s%s",
        batch.base_offset().value(), batch.last_offset().value(), position, batch.size(),
        batch.record_count(), batch.leader_epoch().value(), date_text(batch.max_timestamp()), codec,
        batch.producer_id().value(), batch.producer_epoch().value(), batch.base_sequence(),
        batch.transactional() ? "  transactional" : "", control);
  }
  Json json{{"base_offset", batch.base_offset().value()},
            {"last_offset", batch.last_offset().value()},
            {"position", position},
            {"size", batch.size()},
            {"records", batch.record_count()},
            {"leader_epoch", batch.leader_epoch().value()},
            {"max_timestamp", batch.max_timestamp()},
            {"codec", codec},
            {"producer_id", batch.producer_id().value()},
            {"producer_epoch", batch.producer_epoch().value()},
            {"base_sequence", batch.base_sequence()},
            {"transactional", batch.transactional()},
            {"control", batch.control()}};
  if (marker.has_value()) {
    json["marker"] = result;
    json["coordinator_epoch"] = marker->coordinator_epoch;
  }
  return json_text(json);
}

std::string record_line(const Output& output, const kafka::RecordView& record) {
  if (output.data()) {
    RecordView view{.topic = {}, .key = record.key, .value = record.value};
    for (const auto& header : record.headers()) view.headers.emplace_back(header.key, header.value);
    Json object{{"offset", record.offset.value()}, {"timestamp", record.timestamp}};
    add_contents(object, view);
    return json_text(object);
  }
  const auto shown = [](std::optional<std::string_view> bytes) {
    return bytes.has_value() ? absl::StrCat("\"", escape_text(*bytes), "\"") : "null";
  };
  std::string line = absl::StrCat("  ", record.offset.value(), "  ", date_text(record.timestamp),
                                  "  key ", shown(record.key), "  value ", shown(record.value));
  for (const kafka::RecordHeaderView& header : record.headers()) {
    absl::StrAppend(&line, "  header ", shown(header.key), "=", shown(header.value));
  }
  return line;
}

int dump_txn_index(const Output& output, storage::Disk& disk, const DumpOptions& options) {
  const auto fail = [&](const absl::Status& status) {
    return output.fail({absl::IsNotFound(status) ? ExitCode::kNotFound : ExitCode::kFailed,
                        absl::StrCat("dump ", options.path), std::string(status.message()), "",
                        "a broker rebuilds a damaged or missing index when it starts"});
  };
  const absl::StatusOr<std::string> bytes = storage::read_file(disk, options.path);
  if (!bytes.ok()) return fail(bytes.status());
  const auto entries = storage::parse_txn_index(*bytes);
  if (!entries.ok()) return fail(entries.status());
  for (const storage::AbortedTransaction& entry : *entries) {
    if (entry.last.value() < options.from || entry.first.value() > options.to) continue;
    if (output.data()) {
      output.out << json_text({{"producer_id", entry.producer.value()},
                               {"first_offset", entry.first.value()},
                               {"last_offset", entry.last.value()},
                               {"last_stable_offset", entry.last_stable.value()}});
    } else {
      output.out << "aborted  offsets " << entry.first << "-" << entry.last << "  producer "
                 << entry.producer << "  last stable offset " << entry.last_stable;
    }
    output.out << '\n';
  }
  return static_cast<int>(ExitCode::kOk);
}

int dump_log(const Output& output, const DumpOptions& options) {
  storage::PosixDisk disk(nullptr);
  if (options.path.ends_with(storage::kTxnIndexSuffix))
    return dump_txn_index(output, disk, options);
  ASSIGN_OR_FAIL(output, const auto logs, find_logs(disk, options.path));
  if (logs.size() != 1) {
    return output.fail({ExitCode::kUsage, absl::StrCat("dump ", options.path),
                        absl::StrCat("it has ", logs.size(), " partition logs"), "",
                        "name one partition's directory or one .log segment"});
  }
  const auto wanted = [&](Offset first, Offset last) {
    return last.value() >= options.from && first.value() <= options.to;
  };
  const auto print = [&](const kafka::BatchView& batch, uint64_t position) -> std::string {
    if (!wanted(batch.base_offset(), batch.last_offset())) return "";
    if (!options.records || !output.data()) {
      output.out << batch_line(output, batch, position) << '\n';
    }
    if (!options.records) return "";
    return for_each_record(batch, [&](const kafka::RecordView& record) {
      if (wanted(record.offset, record.offset)) output.out << record_line(output, record) << '\n';
    });
  };
  bool damaged = false;
  for (const LogDamage& damage : walk_log(disk, logs.front(), print)) {
    output.err << damage_text(damage) << '\n';
    damaged = damaged || !damage.torn;
  }
  return static_cast<int>(damaged ? ExitCode::kFailed : ExitCode::kOk);
}

}  // namespace

void define_log_dump(Command& command) {
  auto& options = command.store<DumpOptions>();
  command.option("path", options.path, "A partition's directory, a .log segment or a .txnindex")
      .required();
  command.option("--records", options.records,
                 "Print keys, values and headers; with --format json, one object per line");
  command.option("--from", options.from, "First offset").range(int64_t{0}, INT64_MAX);
  command.option("--to", options.to, "Last offset").range(int64_t{0}, INT64_MAX);
  command.run_local = [&](const Output& output) { return dump_log(output, options); };
}

}  // namespace barnabas::cli
