#include "common/process/logging.h"

#include <absl/strings/str_cat.h>
#include <fcntl.h>
#include <glog/logging.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "common/escape.h"
#include "common/mutex.h"
#include "common/process/call_thread.h"

namespace barnabas {
namespace {

namespace fs = std::filesystem;

constexpr Duration kLongestWrite = std::chrono::seconds(1);

// systemd names the journal's socket by device and inode. A process with another stderr may have
// inherited the variable.
bool stderr_is_journal() {
  const char* const named = std::getenv("JOURNAL_STREAM");
  struct stat status{};
  return named != nullptr && ::fstat(STDERR_FILENO, &status) == 0 &&
         named == absl::StrCat(status.st_dev, ":", status.st_ino);
}

struct FoundLog {
  fs::file_time_type when;
  fs::path path;
  uint64_t bytes = 0;
};

// Newest first.
std::vector<FoundLog> find_logs(const LoggingOptions& options) {
  std::vector<FoundLog> found;
  const std::string prefix = options.program + ".";
  std::error_code error;
  for (fs::directory_iterator entry(options.directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const fs::path& path = entry->path();
    if (!path.filename().string().starts_with(prefix) || path.extension() != ".log") continue;
    std::error_code gone;
    const auto when = fs::last_write_time(path, gone);
    const uint64_t bytes = gone ? 0 : fs::file_size(path, gone);
    if (!gone) found.push_back({when, path, bytes});
  }
  // Names break ties, as they hold time and number.
  std::ranges::sort(found, [](const FoundLog& a, const FoundLog& b) {
    if (a.when != b.when) return a.when > b.when;
    return ::strverscmp(a.path.stem().c_str(), b.path.stem().c_str()) > 0;
  });
  return found;
}

// The log is the first thing that a node writes, so this is the error for an unusable log.dirs.
absl::Status log_directory_error(const std::string& tried, const fs::path& directory, int error) {
  const std::string failure = absl::StrCat(tried, ": ", ::strerror(error), ". ");
  const std::string data = directory.parent_path();
  if (error == EROFS) {
    return absl::PermissionDeniedError(absl::StrCat(
        failure, "Under systemd, create ", data, " and add ReadWritePaths=", data,
        " with systemctl edit. Elsewhere, mount a writable volume there, or change log.dirs"));
  }
  if (error != EACCES && error != EPERM) {
    return {error == ENOTDIR ? absl::StatusCode::kPermissionDenied : absl::StatusCode::kUnavailable,
            failure + "Correct that, or change log.dirs"};
  }
  struct stat status{};
  fs::path obstacle = directory;
  while (::stat(obstacle.c_str(), &status) != 0 && obstacle.has_relative_path()) {
    obstacle = obstacle.parent_path();
  }
  if ((status.st_mode & ACCESSPERMS) == 0) {
    return absl::PermissionDeniedError(
        absl::StrCat(failure, "No user has access to ", obstacle.string(),
                     ". Under systemd, ProtectHome=yes causes that. Change log.dirs"));
  }
  const std::string self = absl::StrCat(::geteuid(), ":", ::getegid());
  return absl::PermissionDeniedError(
      absl::StrCat(failure, obstacle.string(), " belongs to ", status.st_uid, ":", status.st_gid,
                   ", and this process runs as ", self, ". Make ", self, " the owner of ", data,
                   " (chown -R, or fsGroup on Kubernetes), or change log.dirs"));
}

// glog's own rotation neither counts files nor names them in one series, so the file is ours. Each
// line is written at once: the last ones are what is wanted of a process that was killed.
class LogFile final : public google::base::Logger {
 public:
  ~LogFile() override { close(); }

  // From here on the log is written as `options` say; if it cannot be, it goes on as before.
  absl::Status open(const LoggingOptions& options) {
    MutexLock lock(mutex_);
    LoggingOptions before = std::exchange(options_, options);
    absl::Status status = continue_newest() ? absl::OkStatus() : open_next();
    if (!status.ok()) options_ = std::move(before);
    return status;
  }

  void copy_to_stderr(bool copy) {
    MutexLock lock(lines_mutex_);
    copy_to_stderr_ = copy;
  }

  void use_writer_thread() {
    MutexLock lock(lines_mutex_);
    if (writer_ == nullptr) writer_ = std::make_unique<CallThread>();
  }

  // A full disk must not stop the daemon: what cannot be written is dropped.
  void Write(bool, time_t, const char* message, size_t length) override {
    std::string_view entry(message, length);
    if (entry.empty()) return;
    if (entry.ends_with('\n')) entry.remove_suffix(1);
    const std::string line = escape_text(entry) + '\n';
    MutexLock lock(lines_mutex_);
    // glog prints fatal entries to stderr itself.
    if (copy_to_stderr_ && !line.starts_with('F')) {
      static_cast<void>(std::fwrite(line.data(), 1, line.size(), stderr));
    } else if (has_journal_ && (line.starts_with('W') || line.starts_with('E'))) {
      // The prefix is the syslog priority. A stalled journal must not stop the daemon.
      const std::string marked = (line.starts_with('W') ? "<4>" : "<3>") + line;
      ::send(STDERR_FILENO, marked.data(), marked.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    }
    // A broker outlives the disk of its log if it has others.
    const bool disk_works = writer_ == nullptr ? append(line) : append_on(*writer_, line);
    if (!disk_works && !copy_to_stderr_ && !has_journal_ && !line.starts_with('I')) {
      static_cast<void>(std::fwrite(line.data(), 1, line.size(), stderr));
    }
  }
  void Flush() override {}
  // glog would only use it to rotate its own files.
  google::uint32 LogSize() override { return 0; }
  void close() {
    MutexLock lock(mutex_);
    if (fd_ >= 0) ::close(fd_);
    fd_ = -1;
  }

 private:
  // Both return false if the disk has failed.
  bool append(const std::string& line) {
    MutexLock lock(mutex_);
    if (fd_ >= 0 && size_ >= options_.max_file_bytes && open_next().ok()) delete_old_logs(options_);
    for (size_t at = 0; fd_ >= 0 && at < line.size();) {
      const ssize_t n = ::write(fd_, line.data() + at, line.size() - at);
      if (n < 0 && errno == EINTR) continue;
      if (n <= 0) return n == 0 || (errno != EIO && errno != EROFS);
      at += static_cast<size_t>(n);
      size_ += static_cast<size_t>(n);
    }
    return true;
  }
  bool append_on(CallThread& writer, const std::string& line) {
    if (writer.is_busy()) return false;
    const auto disk_works = std::make_shared<bool>();
    Duration waited{0};
    return writer.run([this, line, disk_works] { *disk_works = append(line); },
                      [&] { return (waited += CallThread::kSlice) < kLongestWrite; }) &&
           *disk_works;
  }

  // Bounds the number of files in a crash loop.
  bool continue_newest() REQUIRES(mutex_) {
    const std::vector<FoundLog> found = find_logs(options_);
    if (found.empty() || found.size() < options_.max_files) return false;
    const int fd = ::open(found[0].path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
    if (fd >= 0) use(fd, found[0].bytes);
    return fd >= 0;
  }

  void use(int fd, uint64_t size) REQUIRES(mutex_) {
    if (fd_ >= 0) ::close(fd_);
    fd_ = fd;
    size_ = size;
  }

  absl::Status open_next() REQUIRES(mutex_) {
    const time_t now = ::time(nullptr);
    tm parts{};
    ::gmtime_r(&now, &parts);
    char stamp[32];
    ::strftime(stamp, sizeof stamp, "%Y%m%d-%H%M%S", &parts);
    // A second file of the same second gets a number. A deleted file's number would sort as old.
    const std::string stem =
        absl::StrCat(options_.directory, "/", options_.program, ".", stamp, ".", ::getpid());
    if (std::exchange(last_stem_, stem) != stem) next_number_ = 0;
    for (int attempt = 0; attempt < 1000; ++attempt) {
      const int number = next_number_++;
      const std::string path =
          absl::StrCat(stem, number == 0 ? "" : absl::StrCat("-", number), ".log");
      const int fd = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_EXCL | O_CLOEXEC, 0640);
      if (fd >= 0) {
        use(fd, 0);
        return absl::OkStatus();
      }
      if (const int error = errno; error != EEXIST) {
        return log_directory_error("cannot write the log to " + path, options_.directory, error);
      }
    }
    return absl::UnavailableError(absl::StrCat("no free name for a log in ", options_.directory));
  }

  const bool has_journal_ = stderr_is_journal();
  Mutex mutex_;
  LoggingOptions options_ GUARDED_BY(mutex_);
  int fd_ GUARDED_BY(mutex_) = -1;
  uint64_t size_ GUARDED_BY(mutex_) = 0;
  std::string last_stem_ GUARDED_BY(mutex_);
  int next_number_ GUARDED_BY(mutex_) = 0;
  Mutex lines_mutex_;  // before `mutex_`, which a write that hangs keeps
  bool copy_to_stderr_ GUARDED_BY(lines_mutex_) = true;
  std::unique_ptr<CallThread> writer_ GUARDED_BY(lines_mutex_);
};

// One for the life of the process, as glog (0.6) forgets a logger that is replaced and deletes the
// last one when it is shut down.
LogFile* current_file = nullptr;

}  // namespace

absl::Status start_logging(const LoggingOptions& options) {
  // Every entry goes through LogFile, which escapes it. glog would write to stderr unescaped.
  const bool also_to_stderr = std::exchange(FLAGS_alsologtostderr, false);
  FLAGS_logtostderr = false;
  FLAGS_stderrthreshold = google::GLOG_FATAL;
  static const std::string program = options.program;  // glog keeps the pointer
  if (!google::IsGoogleLoggingInitialized()) google::InitGoogleLogging(program.c_str());
  if (current_file == nullptr) {
    current_file = std::make_unique<LogFile>().release();
    // glog writes each line to the files of all lower severities as well: one series is enough.
    google::base::SetLogger(google::GLOG_INFO, current_file);
    for (const auto severity : {google::GLOG_WARNING, google::GLOG_ERROR, google::GLOG_FATAL}) {
      google::SetLogDestination(severity, "");
    }
  }
  if (options.directory.empty()) {
    current_file->close();
    current_file->copy_to_stderr(true);
    return absl::OkStatus();
  }

  std::error_code error;
  fs::create_directories(options.directory, error);
  if (error) {
    return log_directory_error("cannot make the log directory " + options.directory,
                               options.directory, error.value());
  }
  if (absl::Status status = current_file->open(options); !status.ok()) return status;
  current_file->copy_to_stderr(also_to_stderr ||
                               (options.copy_to_terminal && ::isatty(STDERR_FILENO) != 0));
  if (options.disk_may_hang) current_file->use_writer_thread();
  delete_old_logs(options);
  return absl::OkStatus();
}

size_t delete_old_logs(const LoggingOptions& options) {
  const std::vector<FoundLog> found = find_logs(options);
  const auto oldest_allowed = fs::file_time_type::clock::now() - options.max_age;
  uint64_t total = options.max_file_bytes;  // for the newest one, which is being written
  size_t deleted = 0;
  for (size_t i = 1; i < found.size(); ++i) {
    total += found[i].bytes;
    if (total <= options.max_total_bytes && found[i].when >= oldest_allowed) continue;
    std::error_code error;
    if (fs::remove(found[i].path, error)) ++deleted;
  }
  return deleted;
}

}  // namespace barnabas
