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

// glog's own rotation neither counts files nor names them in one series, so the file is ours. Each
// line is written at once: the last ones are what is wanted of a process that was killed.
class LogFile final : public google::base::Logger {
 public:
  ~LogFile() override { close(); }

  // From here on the log is written as `options` say; if it cannot be, it goes on as before.
  absl::Status open(const LoggingOptions& options) {
    MutexLock lock(mutex_);
    LoggingOptions before = std::exchange(options_, options);
    absl::Status status = open_next();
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

  absl::Status open_next() REQUIRES(mutex_) {
    const time_t now = ::time(nullptr);
    tm parts{};
    ::gmtime_r(&now, &parts);
    char stamp[32];
    ::strftime(stamp, sizeof stamp, "%Y%m%d-%H%M%S", &parts);
    // A second file of the same second gets a number.
    for (int i = 0; i < 1000; ++i) {
      const std::string path =
          absl::StrCat(options_.directory, "/", options_.program, ".", stamp, ".", ::getpid(),
                       i == 0 ? "" : absl::StrCat("-", i), ".log");
      const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640);
      if (fd >= 0) {
        if (fd_ >= 0) ::close(fd_);
        fd_ = fd;
        size_ = 0;
        return absl::OkStatus();
      }
      if (errno != EEXIST) {
        return absl::UnavailableError(
            absl::StrCat("cannot write the log to ", path, ": ", ::strerror(errno),
                         ". Give this user write permission there, or name another directory"));
      }
    }
    return absl::UnavailableError(absl::StrCat("no free name for a log in ", options_.directory));
  }

  const bool has_journal_ = stderr_is_journal();
  Mutex mutex_;
  LoggingOptions options_ GUARDED_BY(mutex_);
  int fd_ GUARDED_BY(mutex_) = -1;
  uint64_t size_ GUARDED_BY(mutex_) = 0;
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
    return absl::UnavailableError(absl::StrCat("cannot make the log directory ", options.directory,
                                               ": ", error.message(), ". Name another one"));
  }
  if (absl::Status status = current_file->open(options); !status.ok()) return status;
  current_file->copy_to_stderr(also_to_stderr ||
                               (options.copy_to_terminal && ::isatty(STDERR_FILENO) != 0));
  if (options.disk_may_hang) current_file->use_writer_thread();
  delete_old_logs(options);
  return absl::OkStatus();
}

size_t delete_old_logs(const LoggingOptions& options) {
  struct Found {
    fs::file_time_type when;
    fs::path path;
  };
  std::vector<Found> found;
  const std::string prefix = options.program + ".";
  std::error_code error;
  for (fs::directory_iterator entry(options.directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    if (name.rfind(prefix, 0) != 0 || entry->path().extension() != ".log") continue;
    std::error_code gone;
    const auto when = fs::last_write_time(entry->path(), gone);
    if (!gone) found.push_back({when, entry->path()});
  }
  // Newest first; names break ties, as they hold time and number.
  std::sort(found.begin(), found.end(), [](const Found& a, const Found& b) {
    return a.when != b.when ? a.when > b.when : a.path > b.path;
  });
  const auto oldest_allowed = fs::file_time_type::clock::now() - options.max_age;
  size_t deleted = 0;
  for (size_t i = 1; i < found.size(); ++i) {  // the newest one is being written
    if (i < options.max_files && found[i].when >= oldest_allowed) continue;
    if (fs::remove(found[i].path, error)) ++deleted;
  }
  return deleted;
}

}  // namespace barnabas
