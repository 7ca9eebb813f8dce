// barnabas log verify.

#include <algorithm>
#include <iterator>

#include "cli/commands/log/batch_records.h"
#include "cli/commands/log/directory_check.h"
#include "cli/commands/log/log_files.h"
#include "cli/commands/log/replica_check.h"
#include "cli/commands/log/txn_index_check.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "storage/disk/posix_disk.h"

namespace barnabas::cli {
namespace {

Json log_damage_json(const LogDamage& damage) {
  return {{"file", damage.file},
          {"position", damage.position},
          {"first_offset", damage.first_offset},
          {"last_offset", damage.last_offset.value_or(-1)},
          {"reason", damage.reason}};
}

std::vector<LogDamage> check_log(storage::Disk& disk, const LogFiles& log, int64_t& records) {
  TxnIndexCheck transactions;
  ReplicaCheck files(disk, log);
  std::vector<LogDamage> problems =
      walk_log(disk, log, [&](const kafka::BatchView& batch, uint64_t position) {
        transactions.see(batch);
        const std::string epoch = files.see(batch, position);
        const std::string content =
            for_each_record(batch, [&](const kafka::RecordView& /*record*/) { ++records; });
        return content.empty() ? epoch : content;
      });
  std::vector<LogDamage> others = files.finish(problems);
  // A damaged batch may be a marker.
  if (std::ranges::all_of(problems, &LogDamage::torn)) {
    std::ranges::move(transactions.check(disk, log), std::back_inserter(problems));
  }
  std::ranges::move(others, std::back_inserter(problems));
  return problems;
}

int verify_logs(const Output& output, const std::vector<std::string>& paths) {
  storage::PosixDisk disk(nullptr);
  int64_t logs = 0;
  int64_t records = 0;
  std::vector<Json> damaged;
  const auto report = [&](const std::vector<LogDamage>& problems) {
    for (const LogDamage& damage : problems) {
      if (damage.torn) {
        output.note(damage_text(damage));
        continue;
      }
      damaged.push_back(log_damage_json(damage));
      if (!output.data()) output.out << "damaged: " << damage_text(damage) << '\n';
    }
  };
  for (const std::string& path : paths) {
    ASSIGN_OR_FAIL(output, const auto found, find_logs(disk, path));
    for (const LogFiles& log : found) {
      ++logs;
      report(check_log(disk, log, records));
    }
    if (is_broker_directory(disk, path)) report(check_directory(disk, path));
  }
  if (output.data()) {
    output.print_data(Json{{"logs", logs}, {"records", records}, {"damage", damaged}}, "damage");
  } else if (!output.quiet) {
    output.out << counted(logs, "log", "logs") << ", " << counted(records, "record", "records")
               << ", " << counted(std::ssize(damaged), "damaged range", "damaged ranges") << '\n';
  }
  return static_cast<int>(damaged.empty() ? ExitCode::kOk : ExitCode::kFailed);
}

}  // namespace

void define_log_verify(Command& command) {
  auto& paths = command.store<std::vector<std::string>>();
  command.option("paths", paths, "Data directories, partitions' directories or .log segments")
      .required();
  command.run_local = [&](const Output& output) { return verify_logs(output, paths); };
}

}  // namespace barnabas::cli
