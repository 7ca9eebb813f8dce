#include "security/audit/audit_file.h"

#include <absl/container/flat_hash_map.h>
#include <fcntl.h>
#include <glog/logging.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include "common/limits/memory_budget.h"
#include "common/log_limit.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "common/net/event_loop.h"
#include "common/net/socket_address.h"
#include "security/audit/audit_line.h"
#include "security/audit/audit_shares.h"

namespace barnabas {
namespace {

constexpr Duration kRateWindow = std::chrono::seconds(1);
constexpr AuditKind kAuditKinds[] = {AuditKind::kLoginFailed, AuditKind::kDenied,
                                     AuditKind::kChange};

class AuditFile final : public AuditLog {
 public:
  AuditFile(std::string path, std::string node, const Clock& clock, const AuditLimits& limits)
      : path_(std::move(path)), node_(std::move(node)), clock_(clock), limits_(limits) {}
  ~AuditFile() override {
    thread_.stop();
    flush();
    report_dropped();
  }

  void record(AuditKind kind, const AuditSource& source,
              std::initializer_list<AuditField> fields) override;
  void collect(Exposition& into) override;
  std::string trouble() override {
    const MutexLock lock(mutex_);
    return trouble_;
  }

 private:
  struct Budget {
    Instant window_end = Instant::min();
    size_t in_window = 0;
    absl::flat_hash_map<std::string, size_t> by_host;  // at most in_window entries
    size_t queued_bytes = 0;
    size_t queued = 0;
    uint64_t events = 0;
    uint64_t dropped = 0;
    uint64_t unreported = 0;  // dropped since the last "dropped" line
  };

  Budget& budget(AuditKind kind) REQUIRES(mutex_) { return budgets_[static_cast<size_t>(kind)]; }
  bool admit(AuditKind kind, std::string_view host) REQUIRES(mutex_);
  // These run on the log's thread.
  void flush();
  void report_dropped();
  bool append(std::string_view lines, bool is_excess = false);
  void rotate(const std::string& path, int old_files) const;

  const std::string path_;
  const std::string node_;
  const Clock& clock_;
  const AuditLimits limits_;
  LogLimit complaints_{std::chrono::minutes(1)};
  std::array<bool, 2> ends_mid_line_{};  // after a failed write; by is_excess

  Mutex mutex_;
  std::array<Budget, std::size(kAuditKinds)> budgets_ GUARDED_BY(mutex_);
  std::string queue_ GUARDED_BY(mutex_);
  std::string excess_queue_ GUARDED_BY(mutex_);
  size_t privileged_bytes_ GUARDED_BY(mutex_) = 0;  // of queue_
  AuditShares shares_ GUARDED_BY(mutex_){limits_.file_bytes *
                                         static_cast<size_t>(limits_.old_files + 1)};
  uint64_t excess_events_ GUARDED_BY(mutex_) = 0;
  bool report_due_ GUARDED_BY(mutex_) = false;
  uint64_t write_errors_ GUARDED_BY(mutex_) = 0;
  std::string trouble_ GUARDED_BY(mutex_);
  LoopThread thread_{"audit"};
};

bool AuditFile::admit(AuditKind kind, std::string_view host) {
  Budget& own = budget(kind);
  if (const Instant now = clock_.now(); now >= own.window_end) {
    own.window_end = now + kRateWindow;
    own.in_window = 0;
    own.by_host.clear();
  }
  const bool change = kind == AuditKind::kChange;
  if (own.queued_bytes >= limits_.queued_bytes ||
      own.in_window >= (change ? limits_.changes_per_second : limits_.per_second) ||
      (!change && own.by_host[std::string(host)]++ >= limits_.per_host_per_second)) {
    return false;
  }
  ++own.in_window;
  return true;
}

void AuditFile::record(AuditKind kind, const AuditSource& source,
                       std::initializer_list<AuditField> fields) {
  {
    const MutexLock lock(mutex_);
    ++budget(kind).events;
    if (source.is_privileged ? privileged_bytes_ >= limits_.queued_bytes
                             : !admit(kind, source.host)) {
      ++budget(kind).dropped;
      ++budget(kind).unreported;
      if (std::exchange(report_due_, true)) return;
      return thread_.loop().post(
          [this] { thread_.loop().after(kRateWindow, [this] { report_dropped(); }); });
    }
  }
  const std::string line = audit_line(clock_.wall(), node_, name_of(kind), source, fields);
  const MutexLock lock(mutex_);
  if (queue_.empty() && excess_queue_.empty()) thread_.loop().post([this] { flush(); });
  // Anybody can claim any name in a failed login.
  const std::string user =
      user_of(kind == AuditKind::kLoginFailed ? "" : source.principal, source.host);
  const bool is_excess = !source.is_privileged && !shares_.take(user, line.size(), clock_.now());
  (is_excess ? excess_queue_ : queue_) += line;
  excess_events_ += is_excess ? 1 : 0;
  (source.is_privileged ? privileged_bytes_ : budget(kind).queued_bytes) += line.size();
  ++budget(kind).queued;
}

void AuditFile::flush() {
  std::string lines;
  std::string excess;
  std::array<size_t, std::size(kAuditKinds)> counts{};
  {
    const MutexLock lock(mutex_);
    lines.swap(queue_);
    excess.swap(excess_queue_);
    privileged_bytes_ = 0;
    for (size_t i = 0; i < counts.size(); ++i) {
      counts[i] = std::exchange(budgets_[i].queued, 0);
      budgets_[i].queued_bytes = 0;
    }
  }
  const bool has_excess_written = excess.empty() || append(excess, /*is_excess=*/true);
  if ((lines.empty() || append(lines)) && has_excess_written) return;
  const MutexLock lock(mutex_);
  for (size_t i = 0; i < counts.size(); ++i) budgets_[i].dropped += counts[i];
}

void AuditFile::report_dropped() {
  for (const AuditKind kind : kAuditKinds) {
    uint64_t count = 0;
    {
      const MutexLock lock(mutex_);
      if (kind == kAuditKinds[0]) report_due_ = false;
      count = std::exchange(budget(kind).unreported, 0);
    }
    if (count == 0) continue;
    append(audit_line(clock_.wall(), node_, "dropped", {},
                      {{"kind", name_of(kind)}, {"count", std::to_string(count), true}}));
  }
}

// Opens the file each time, so an operator may move or delete it at any moment.
bool AuditFile::append(std::string_view lines, bool is_excess) {
  const std::string path = is_excess ? path_ + ".excess" : path_;
  bool& ends_mid_line = ends_mid_line_[is_excess ? 1 : 0];
  std::error_code ignored;  // open() reports the cause
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ignored);
  struct stat file{};
  if (::lstat(path.c_str(), &file) == 0 && S_ISREG(file.st_mode) && file.st_size > 0 &&
      static_cast<uint64_t>(file.st_size) + lines.size() > limits_.file_bytes) {
    rotate(path, is_excess ? limits_.old_excess_files : limits_.old_files);
  }
  const Fd fd(::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  bool ok = fd.ok() && (!ends_mid_line || ::write(fd.get(), "\n", 1) == 1);
  if (ok) ends_mid_line = false;
  while (ok && !lines.empty()) {
    const ssize_t written = ::write(fd.get(), lines.data(), lines.size());
    if (written < 0 && errno == EINTR) continue;
    ok = written > 0;
    if (!ok) break;
    ends_mid_line = lines[static_cast<size_t>(written) - 1] != '\n';
    lines.remove_prefix(static_cast<size_t>(written));
  }
  if (ok) {
    const MutexLock lock(mutex_);
    trouble_.clear();
    return true;
  }
  const std::string cause = std::generic_category().message(errno);
  LOG_IF(ERROR, complaints_.admit(clock_.now()).has_value())
      << "cannot write the audit log " << path << ": " << cause
      << ". Audit events are lost until this is fixed";
  const MutexLock lock(mutex_);
  ++write_errors_;
  trouble_ = path + ": " + cause;
  return false;
}

void AuditFile::rotate(const std::string& path, int old_files) const {
  for (int age = old_files; age > 0; --age) {
    const std::string from = age == 1 ? path : path + "." + std::to_string(age - 1);
    std::error_code ignored;  // most of these files do not exist yet
    std::filesystem::rename(from, path + "." + std::to_string(age), ignored);
  }
}

void AuditFile::collect(Exposition& into) {
  const MutexLock lock(mutex_);
  for (const AuditKind kind : kAuditKinds) {
    const Labels labels = {{"event", std::string(name_of(kind))}};
    into.counter("barnabas_audit_events_total", "Audit events, including dropped ones",
                 budget(kind).events, labels);
    into.counter("barnabas_audit_events_dropped_total",
                 "Audit events that a rate limit or a write error kept out of the audit log",
                 budget(kind).dropped, labels);
  }
  into.counter(
      "barnabas_audit_excess_events_total",
      "Audit events beyond their user's share of the audit log, written to the file .excess",
      excess_events_);
  into.counter("barnabas_audit_write_errors_total", "Failed writes to the audit log",
               write_errors_);
}

}  // namespace

std::unique_ptr<AuditLog> open_audit_log(const AuditConfig& config, const std::string& directory,
                                         std::string node, const Clock& clock,
                                         const AuditLimits& limits) {
  if (!config.enabled) return std::make_unique<AuditLog>();
  return std::make_unique<AuditFile>(
      config.file.empty() ? directory + "/logs/audit.log" : config.file, std::move(node), clock,
      limits);
}

}  // namespace barnabas
