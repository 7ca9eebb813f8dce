// Finds partition logs on disk and walks over their batches. Reads only, and takes no lock.

#pragma once

#include <absl/functional/function_ref.h>

#include <optional>
#include <string>
#include <vector>

#include "cli/framework/client_names.h"
#include "cli/output/problem_text.h"
#include "kafka/records/batch.h"
#include "storage/disk/disk.h"

namespace barnabas::cli {

struct LogFiles {
  std::string directory;
  std::vector<std::string> segments;  // file names, in offset order
  // The last segment may end in an unfinished write, because the broker runs or was killed.
  bool may_be_torn = true;
  bool whole = true;  // false: one segment was asked for
};

LogFiles log_in(storage::Disk& disk, const std::string& directory);

// `path` is a segment file, a partition's directory or a broker's data directory.
Result<std::vector<LogFiles>> find_logs(storage::Disk& disk, const std::string& path);

struct LogDamage {
  std::string file;
  uint64_t position = 0;
  int64_t first_offset = 0;            // -1: the file holds no records
  std::optional<int64_t> last_offset;  // nullopt: up to the end of the log
  std::string reason;
  bool torn = false;  // an unfinished last write, which recovery removes
};

// Of a file that holds no records.
LogDamage file_damage(std::string file, std::string reason);
// Why a file could not be read.
std::string read_problem(const absl::Status& status);

// Calls `visit` for each batch with a right checksum and offset. It returns what else is wrong
// with the batch, or "". After damage the walk goes on at the next such batch.
using VisitBatch = absl::FunctionRef<std::string(const kafka::BatchView&, uint64_t position)>;
std::vector<LogDamage> walk_log(storage::Disk& disk, const LogFiles& log, VisitBatch visit);

// "offsets 10 to 19 (FILE, byte 812): checksum mismatch"
std::string damage_text(const LogDamage& damage);

}  // namespace barnabas::cli
