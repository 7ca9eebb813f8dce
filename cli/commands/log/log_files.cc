#include "cli/commands/log/log_files.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/escape.h"
#include "storage/log/segment/batch_scanner.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::cli {
namespace {

constexpr size_t kSearchBytes = size_t{1} << 20;

std::optional<Offset> segment_base(const std::string& name) {
  return storage::parse_offset_name(name, storage::kLogSuffix);
}

class LogWalk {
 public:
  LogWalk(storage::Disk& disk, VisitBatch visit) : disk_(disk), visit_(visit) {}

  std::vector<LogDamage> run(const LogFiles& log) {
    for (const std::string& name : log.segments) {
      path_ = absl::StrCat(log.directory, "/", name);
      const int64_t base = segment_base(name).value_or(Offset{0}).value();
      if (&name != &log.segments.front() && base != next_) {
        begin_damage(0, absl::StrCat("the segment starts at offset ", base, ", not ", next_));
      }
      end_damage(base);
      walk_segment();
    }
    if (open_ && log.may_be_torn && cut_off_) found_.back().torn = true;
    return std::move(found_);
  }

 private:
  void walk_segment() {
    const absl::StatusOr<storage::FilePtr> file = disk_.open(path_, storage::OpenMode::kRead);
    if (!file.ok()) return begin_damage(0, std::string(file.status().message()));
    file_ = *file;
    uint64_t at = 0;
    while (at < file_->size()) at = search(read_batches(at) + 1);
  }

  storage::BatchScanner scanner(uint64_t from, size_t read_bytes) const {
    const auto read = [this](uint64_t at, absl::Span<char> into) { return file_->read(at, into); };
    return {read, from, file_->size(), read_bytes};
  }

  // Returns the position of the first batch that is not in order, or the end of the file.
  uint64_t read_batches(uint64_t from) {
    storage::BatchScanner batches = scanner(from, storage::BatchScanner::kReadBytes);
    for (;;) {
      const absl::StatusOr<std::optional<kafka::BatchView>> next = batches.next();
      const uint64_t at = batches.position();
      if (!next.ok()) {
        if (is_zero_from(at)) return file_->size();  // preallocated space
        begin_damage(at, std::string(next.status().message()));
        cut_off_ = absl::IsOutOfRange(next.status());
        return at;
      }
      const std::optional<kafka::BatchView>& batch = *next;
      if (!batch.has_value()) return at;
      if (open_) end_damage(batch->base_offset().value());
      if (const std::string wrong = check_order(*batch); !wrong.empty()) {
        begin_damage(at, wrong);
        // A write into preallocated space that was cut off ends in zeros.
        cut_off_ = !batch->crc_matches() && is_zero_from(batches.next_position() - 2);
        return at;
      }
      if (std::string wrong = visit_(*batch, at); !wrong.empty()) {
        found_.push_back({path_, at, next_, batch->last_offset().value(), std::move(wrong)});
      }
      next_ = batch->next_offset().value();
      epoch_ = batch->leader_epoch().value();
    }
  }

  // The offset and the leader epoch are outside the checksum.
  std::string check_order(const kafka::BatchView& batch) const {
    if (!batch.crc_matches()) return "checksum mismatch";
    if (batch.base_offset().value() != next_) {
      return absl::StrCat("the batch claims offset ", batch.base_offset().value());
    }
    if (batch.leader_epoch().value() >= epoch_) return "";
    return absl::StrCat("the leader epoch falls from ", epoch_, " to ",
                        batch.leader_epoch().value());
  }

  std::string read(uint64_t at) const {
    std::string bytes(kSearchBytes, '\0');
    bytes.resize(file_->read(at, absl::MakeSpan(bytes)).value_or(0));
    return bytes;
  }

  bool is_zero_from(uint64_t at) const {
    for (; at < file_->size(); at += kSearchBytes) {
      const std::string bytes = read(at);
      if (bytes.empty() || bytes.find_first_not_of('\0') != std::string::npos) return false;
    }
    return true;
  }

  // The position of the next batch with a right checksum and a later offset, or the file's end.
  uint64_t search(uint64_t from) const {
    for (; from < file_->size(); from += kSearchBytes - kafka::kBatchStampSize) {
      const std::string bytes = read(from);
      for (size_t i = 0; i + kafka::kBatchStampSize < bytes.size(); ++i) {
        if (bytes[i + kafka::kBatchStampSize] != kafka::kBatchMagic) continue;
        const auto base = load_big_endian<int64_t>(bytes.data() + i);
        if (base < next_ || base - next_ > INT32_MAX) continue;
        storage::BatchScanner candidate = scanner(from + i, storage::kBlockBytes);
        const std::optional<kafka::BatchView> batch = candidate.next().value_or(std::nullopt);
        if (batch.has_value() && batch->crc_matches()) return from + i;
      }
    }
    return file_->size();
  }

  void begin_damage(uint64_t position, std::string reason) {
    cut_off_ = false;
    epoch_ = -1;
    if (open_) return;
    open_ = true;
    found_.push_back({path_, position, next_, std::nullopt, std::move(reason)});
  }

  void end_damage(int64_t next) {
    if (open_) found_.back().last_offset = std::max(next - 1, found_.back().first_offset);
    open_ = false;
    next_ = next;
  }

  storage::Disk& disk_;
  VisitBatch visit_;
  std::string path_;
  storage::FilePtr file_;
  int64_t next_ = 0;  // the offset that the next batch must have
  int32_t epoch_ = -1;
  bool open_ = false;  // the last damage has no last offset yet
  bool cut_off_ = false;
  std::vector<LogDamage> found_;
};

}  // namespace

LogFiles log_in(storage::Disk& disk, const std::string& directory) {
  LogFiles log{directory, disk.list(directory).value_or(std::vector<std::string>())};
  std::erase_if(log.segments, [](const std::string& name) { return !segment_base(name); });
  log.may_be_torn = !disk.exists(directory + "/../.kafka_cleanshutdown");
  return log;
}

LogDamage file_damage(std::string file, std::string reason) {
  return {std::move(file), 0, -1, std::nullopt, std::move(reason)};
}

std::string read_problem(const absl::Status& status) {
  return absl::IsNotFound(status) ? "it is missing" : std::string(status.message());
}

Result<std::vector<LogFiles>> find_logs(storage::Disk& disk, const std::string& path) {
  Problem problem{ExitCode::kNotFound, absl::StrCat("read ", path), "it has no partition log", "",
                  "name a data directory, a partition's directory or a .log segment"};
  const std::string name = path.substr(path.rfind('/') + 1);
  if (segment_base(name).has_value() && disk.exists(path)) {
    LogFiles log = log_in(disk, storage::parent_directory(path));
    log.may_be_torn = log.may_be_torn && !log.segments.empty() && log.segments.back() == name;
    log.segments = {name};
    log.whole = false;
    return std::vector{log};
  }
  const absl::StatusOr<std::vector<std::string>> names = disk.list(path);
  if (!names.ok()) {
    if (!absl::IsNotFound(names.status())) problem.exit = ExitCode::kFailed;
    problem.came_back = std::string(names.status().message());
    return problem;
  }
  LogFiles own = log_in(disk, path);
  if (!own.segments.empty() || disk.exists(path + "/partition.metadata")) {
    return std::vector{std::move(own)};
  }
  std::vector<LogFiles> logs;
  for (const std::string& child : *names) {
    if (child.find('-') == std::string::npos) continue;
    if (!absl::ascii_isdigit(static_cast<unsigned char>(child.back()))) continue;
    const std::string directory = absl::StrCat(path, "/", child);
    if (const absl::Status listed = disk.list(directory).status();
        absl::IsPermissionDenied(listed)) {
      problem.exit = ExitCode::kFailed;
      problem.came_back = std::string(listed.message());
      return problem;
    }
    LogFiles log = log_in(disk, directory);
    if (!log.segments.empty()) logs.push_back(std::move(log));
  }
  if (logs.empty() && !disk.exists(path + "/broker-epoch")) return problem;
  return logs;
}

std::vector<LogDamage> walk_log(storage::Disk& disk, const LogFiles& log, VisitBatch visit) {
  return LogWalk(disk, visit).run(log);
}

std::string damage_text(const LogDamage& damage) {
  if (damage.first_offset < 0) return escape_text(absl::StrCat(damage.file, ": ", damage.reason));
  return escape_text(absl::StrCat(
      "offsets ", damage.first_offset, " to ",
      damage.last_offset.has_value() ? absl::StrCat(*damage.last_offset) : "the end", " (",
      damage.file, ", byte ", damage.position, "): ",
      damage.torn ? "an unfinished write, which the broker completes or removes" : damage.reason));
}

}  // namespace barnabas::cli
