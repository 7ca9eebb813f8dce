#include "storage/disk/posix_disk.h"

#include <absl/cleanup/cleanup.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <fstream>
#include <thread>
#include <utility>

#include "common/mutex.h"
#include "common/status.h"
#include "storage/disk/error_policy.h"
#include "storage/disk/overlap.h"
#include "storage/disk/posix_file.h"

namespace barnabas::storage {
namespace {

constexpr uint64_t kAlignment = kBlockBytes;  // of O_DIRECT, on every usual device
constexpr Duration kNameCachedFor = std::chrono::seconds(10);

class PosixLock final : public Lock {
 public:
  explicit PosixLock(int descriptor) : descriptor_(descriptor) {}
  ~PosixLock() override { ::close(descriptor_); }

 private:
  const int descriptor_;
};

int open_retrying(const std::string& path, int flags) {
  int descriptor = -1;
  do {
    descriptor = ::open(path.c_str(), flags | O_CLOEXEC, 0644);
  } while (descriptor < 0 && errno == EINTR);
  return descriptor;
}

// Reserves one descriptor for directory syncs. Without it, reaching the open file limit would fail
// a sync, and the node would give up a healthy disk.
class SpareDescriptor {
 public:
  SpareDescriptor() { keep(); }
  ~SpareDescriptor() { give_up(); }
  SpareDescriptor(const SpareDescriptor&) = delete;
  SpareDescriptor& operator=(const SpareDescriptor&) = delete;

  // As open(2), but on EMFILE or ENFILE it releases the spare descriptor and retries. Another
  // thread may take the freed slot, but will not hold it for ever.
  int open_directory(const std::string& path) EXCLUDES(mutex_) {
    int descriptor = open_retrying(path, O_RDONLY | O_DIRECTORY);
    if (descriptor >= 0 || !none_left(errno)) return descriptor;
    MutexLock lock(mutex_);
    constexpr int kAttempts = 10'000;
    for (int i = 0; i < kAttempts; ++i) {
      give_up();
      descriptor = open_retrying(path, O_RDONLY | O_DIRECTORY);
      if (descriptor >= 0 || !none_left(errno)) return descriptor;
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    errno = EMFILE;
    return -1;
  }
  void close(int descriptor) EXCLUDES(mutex_) {
    ::close(descriptor);
    MutexLock lock(mutex_);
    if (held_ < 0) keep();
  }

 private:
  static bool none_left(int error) { return error == EMFILE || error == ENFILE; }
  void keep() { held_ = open_retrying("/dev/null", O_RDONLY); }
  void give_up() {
    if (held_ >= 0) ::close(std::exchange(held_, -1));
  }

  Mutex mutex_;
  int held_ = -1;  // under mutex_; -1: in use
};

absl::Status fsync_directory(const std::string& path, SpareDescriptor& spare) {
  const int descriptor = spare.open_directory(path);
  // Removed or renamed in the meantime: its entries are gone with it (disk.h).
  if (descriptor < 0 && errno == ENOENT) return absl::OkStatus();
  if (descriptor < 0)
    return disk_error(DiskCall::kSync, errno, absl::StrCat("open directory ", path));
  absl::Cleanup close_it = [&] { spare.close(descriptor); };
  while (::fsync(descriptor) != 0) {
    if (errno == EINTR) continue;
    return disk_error(DiskCall::kSync, errno, absl::StrCat("fsync directory ", path));
  }
  return absl::OkStatus();
}

const PosixFile& as_posix(const FilePtr& file) { return static_cast<const PosixFile&>(*file); }

std::string name_of_process(const std::string& pid) {
  std::string name;
  std::ifstream comm("/proc/" + pid + "/comm");
  std::getline(comm, name);
  return name;
}

}  // namespace

// Runs syncs and remembers the first failure. Outlives the disk while a sync is in progress.
class PosixDisk::Syncs {
 public:
  absl::Status run(const SyncSet& set, bool waiting = false) EXCLUDES(mutex_) {
    {
      MutexLock lock(mutex_);
      if (!failure_.ok()) return failure_;
    }
    const absl::Status status = run_once(set, waiting);
    MutexLock lock(mutex_);
    if (!status.ok() && failure_.ok()) {
      failure_ = absl::InternalError(absl::StrCat(
          "a sync failed, so writes to this disk may not survive a crash (", status.message(),
          "); usual cause: a failing device. Check the kernel's log, replace the "
          "disk, restart with an empty directory"));
    }
    return failure_;
  }

  bool failed() const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return !failure_.ok();
  }

  // Counts one call that has returned.
  void completed(Instant begun, bool waiting) EXCLUDES(mutex_) {
    const Duration took = system_clock().now() - begun;
    MutexLock lock(mutex_);
    ++(waiting ? activity_.completed_waiting : activity_.completed);
    activity_.slowest = std::max(activity_.slowest, took);
    constexpr int kSmoothing = 8;
    latency_ += (took - latency_) / kSmoothing;
  }
  SyncActivity take_activity() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    const SyncActivity taken = activity_;
    activity_.slowest = Duration::zero();
    return taken;
  }
  void overlap(size_t count, absl::FunctionRef<void(size_t)> call) EXCLUDES(mutex_) {
    helpers_.run(count, call, [this] {
      MutexLock lock(mutex_);
      return latency_;
    });
  }

 private:
  absl::Status run_once(const SyncSet& set, bool waiting) {
    // Start writeback for all files first, to fill the device's queue. Then wait for each file.
    if (set.files.size() > 1 || set.write.has_value()) {
      for (const FilePtr& file : set.files) {
        const Instant begun = system_clock().now();
        as_posix(file).begin_write_back();
        // It blocks while the device's queue is full, and its return then shows progress.
        constexpr Duration kBlocked = std::chrono::milliseconds(1);
        if (system_clock().now() - begun >= kBlocked) completed(begun, waiting);
      }
    }
    if (set.write.has_value()) {
      const Instant begun = system_clock().now();
      RETURN_IF_ERROR(set.write->file->write(set.write->at, {set.write->bytes}));
      completed(begun, waiting);
    }
    // In any order: until the whole set is done, a crash may keep any part of it.
    const size_t files = set.files.size();
    std::vector<absl::Status> results(files + set.directories.size());
    std::atomic<bool> failing = false;
    overlap(results.size(), [&](size_t i) {
      if (failing) return;
      const Instant begun = system_clock().now();
      results[i] = i < files ? as_posix(set.files[i]).sync_data()
                             : fsync_directory(set.directories[i - files], spare_);
      if (!results[i].ok()) failing = true;
      completed(begun, waiting);
    });
    for (const absl::Status& result : results) RETURN_IF_ERROR(result);
    return absl::OkStatus();
  }

  SpareDescriptor spare_;
  OverlapPool helpers_;
  mutable Mutex mutex_;
  absl::Status failure_ GUARDED_BY(mutex_);
  SyncActivity activity_ GUARDED_BY(mutex_);
  Duration latency_ GUARDED_BY(mutex_){0};  // moving average of one call
};

class PosixDisk::SyncThread {
 public:
  explicit SyncThread(std::shared_ptr<Syncs> syncs)
      : syncs_(std::move(syncs)), thread_([this] { work(); }) {}
  ~SyncThread() {
    {
      MutexLock lock(mutex_);
      stopping_ = true;
    }
    wake_.notify_one();
    thread_.join();
  }

  void add(SyncSet set, Executor& loop, SyncDone done) EXCLUDES(mutex_) {
    {
      MutexLock lock(mutex_);
      jobs_.push_back({std::move(set), &loop, std::move(done)});
    }
    wake_.notify_one();
  }

 private:
  struct Job {
    SyncSet set;
    Executor* loop;
    SyncDone done;
  };

  void work() EXCLUDES(mutex_) {
    while (true) {
      Job job;
      {
        MutexLock lock(mutex_);
        while (jobs_.empty() && !stopping_) wake_.wait(mutex_);
        // Drop the queued jobs: their callers are being destroyed with this disk.
        if (stopping_) return;
        job = std::move(jobs_.front());
        jobs_.pop_front();
      }
      absl::Status status = syncs_->run(job.set);
      job.loop->post([done = std::move(job.done), status = std::move(status)]() mutable {
        done(std::move(status));
      });
    }
  }

  const std::shared_ptr<Syncs> syncs_;
  Mutex mutex_;
  CondVar wake_;
  std::deque<Job> jobs_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

PosixDisk::PosixDisk()
    : sync_loop_(nullptr),
      syncs_(std::make_shared<Syncs>()),
      sync_thread_(std::make_unique<SyncThread>(syncs_)) {}

PosixDisk::PosixDisk(Executor* sync_loop)
    : sync_loop_(sync_loop), syncs_(std::make_shared<Syncs>()) {}

PosixDisk::~PosixDisk() = default;

absl::StatusOr<FilePtr> PosixDisk::open(const std::string& path, OpenMode mode) {
  const bool through = mode == OpenMode::kWriteThrough;
  const int flags = mode == OpenMode::kRead        ? O_RDONLY
                    : mode == OpenMode::kReadWrite ? O_RDWR
                    : through                      ? O_RDWR | O_CREAT | O_DSYNC
                                                   : O_RDWR | O_CREAT;
  int descriptor = open_retrying(path, through ? flags | O_DIRECT : flags);
  if (through && descriptor < 0 && errno == EINVAL) descriptor = open_retrying(path, flags);
  const size_t hash = std::hash<std::string>()(path);
  RecentOpen& recent = recent_opens_[hash % recent_opens_.size()];
  recent.hash = hash;
  recent.at = system_clock().now();
  if (descriptor < 0) return disk_error(DiskCall::kOpen, errno, absl::StrCat("open ", path));
  struct stat status{};
  if (::fstat(descriptor, &status) != 0) {
    const int error = errno;
    ::close(descriptor);
    return disk_error(DiskCall::kRead, error, absl::StrCat("stat ", path));
  }
  return std::make_shared<PosixFile>(descriptor, static_cast<uint64_t>(status.st_size), path,
                                     through);
}

// The kernel still has a name that this process has just opened. openat2(RESOLVE_CACHED) would be
// exact, but systemd's RestrictSUIDSGID refuses that call.
bool PosixDisk::is_name_cached(const std::string& path) {
  const size_t hash = std::hash<std::string>()(path);
  const RecentOpen& recent = recent_opens_[hash % recent_opens_.size()];
  return recent.hash == hash && system_clock().now() - recent.at.load() < kNameCachedFor;
}

absl::Status PosixDisk::make_directories(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  return error ? disk_error(DiskCall::kOpen, error.value(), absl::StrCat("make directory ", path))
               : absl::OkStatus();
}

absl::Status PosixDisk::rename(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) == 0) return absl::OkStatus();
  return disk_error(DiskCall::kName, errno, absl::StrCat("rename ", from, " to ", to));
}

absl::Status PosixDisk::unlink(const std::string& path) {
  if (::unlink(path.c_str()) == 0) return absl::OkStatus();
  return disk_error(DiskCall::kName, errno, absl::StrCat("unlink ", path));
}

absl::Status PosixDisk::remove_directory(const std::string& path) {
  if (!exists(path)) return absl::NotFoundError(absl::StrCat("remove directory ", path));
  std::error_code error;
  std::filesystem::remove_all(path, error);
  return error ? disk_error(DiskCall::kName, error.value(), absl::StrCat("remove directory ", path))
               : absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> PosixDisk::list(const std::string& directory) {
  std::error_code error;
  std::vector<std::string> names;
  std::filesystem::directory_iterator entry(directory, error);
  while (!error && entry != std::filesystem::directory_iterator()) {
    names.push_back(entry->path().filename().string());
    entry.increment(error);
  }
  if (error) return disk_error(DiskCall::kRead, error.value(), absl::StrCat("list ", directory));
  std::sort(names.begin(), names.end());
  return names;
}

bool PosixDisk::exists(const std::string& path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0;
}

absl::StatusOr<WallTime> PosixDisk::modified(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) {
    return disk_error(DiskCall::kRead, errno, absl::StrCat("stat ", path));
  }
  return WallTime(std::chrono::milliseconds(int64_t{status.st_mtim.tv_sec} * 1000 +
                                            status.st_mtim.tv_nsec / 1'000'000));
}

absl::StatusOr<Space> PosixDisk::space(const std::string& path) {
  struct statvfs status{};
  if (::statvfs(path.c_str(), &status) != 0) {
    return disk_error(DiskCall::kRead, errno, absl::StrCat("read the free space of ", path));
  }
  return Space{.free_bytes = uint64_t{status.f_bavail} * status.f_frsize,
               .total_bytes = uint64_t{status.f_blocks} * status.f_frsize};
}

absl::StatusOr<std::unique_ptr<Lock>> PosixDisk::lock(const std::string& path) {
  const int descriptor = open_retrying(path, O_RDWR | O_CREAT);
  if (descriptor < 0) return disk_error(DiskCall::kOpen, errno, absl::StrCat("open ", path));
  auto held = std::make_unique<PosixLock>(descriptor);
  char pid[32] = {};
  if (::flock(descriptor, LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK)
      return disk_error(DiskCall::kLock, errno, absl::StrCat("lock ", path));
    const ssize_t length = ::pread(descriptor, pid, sizeof pid - 1, 0);
    const std::string holder(pid, static_cast<size_t>(std::max<ssize_t>(length, 0)));
    return absl::UnavailableError(
        absl::StrCat("lock ", path, ": held by process ", holder.empty() ? "(unknown)" : holder,
                     " (", name_of_process(holder),
                     "); two processes cannot use one directory. Stop that one, or "
                     "give this one a directory of its own"));
  }
  // For the message above, in another process; the lock itself needs no content.
  const std::string own = std::to_string(::getpid());
  if (::ftruncate(descriptor, 0) != 0 ||
      ::pwrite(descriptor, own.data(), own.size(), 0) != static_cast<ssize_t>(own.size())) {
    return disk_error(DiskCall::kWrite, errno, absl::StrCat("write ", path));
  }
  return held;
}

void PosixDisk::sync(SyncSet set, Executor& loop, SyncDone done) {
  const bool lone_write = set.write.has_value() && set.files.empty() && set.directories.empty();
  if (lone_write && loop.here() && !syncs_->failed()) {
    for (const auto& [owner, ring] : rings_) {
      if (owner == &loop) return write(*ring, std::move(set), loop, std::move(done));
    }
  }
  sync_on_sync_thread(std::move(set), loop, std::move(done));
}

void PosixDisk::write(WriteRing& ring, SyncSet set, Executor& loop, SyncDone done) {
  const int descriptor = as_posix(set.write->file).descriptor();
  const uint64_t at = set.write->at;
  AlignedBytes bytes(set.write->bytes);
  ring.write(descriptor, at, std::move(bytes),
             [this, set = std::move(set), &loop, done = std::move(done),
              begun = system_clock().now()](int64_t written) mutable {
               const auto all = static_cast<int64_t>(set.write->bytes.size());
               syncs_->completed(begun, /*waiting=*/false);
               if (written == all) return done(absl::OkStatus());
               // Retry on the sync thread, which may block and which records a failure.
               sync_on_sync_thread(std::move(set), loop, std::move(done));
             });
}

void PosixDisk::sync_on_sync_thread(SyncSet set, Executor& loop, SyncDone done) {
  if (sync_thread_ != nullptr) return sync_thread_->add(std::move(set), loop, std::move(done));
  auto run = [syncs = syncs_, set = std::move(set), &loop, done = std::move(done)]() mutable {
    absl::Status status = syncs->run(set);
    loop.post([done = std::move(done), status = std::move(status)]() mutable {
      done(std::move(status));
    });
  };
  if (sync_loop_->here()) {
    run();
  } else {
    sync_loop_->post(std::move(run));
  }
}

absl::Status PosixDisk::sync_and_wait(const SyncSet& set) {
  return syncs_->run(set, /*waiting=*/true);
}

SyncActivity PosixDisk::take_sync_activity() { return syncs_->take_activity(); }

void PosixDisk::overlap(size_t count, absl::FunctionRef<void(size_t)> call) {
  syncs_->overlap(count, call);
}

absl::StatusOr<size_t> PosixDisk::read_uncached(const std::string& path, uint64_t at,
                                                absl::Span<char> into) {
  int descriptor = open_retrying(path, O_RDONLY | O_DIRECT);
  if (descriptor < 0 && errno != EINVAL)
    return disk_error(DiskCall::kOpen, errno, absl::StrCat("open ", path));
  if (descriptor >= 0) {
    absl::Cleanup close_it = [descriptor] { ::close(descriptor); };
    const uint64_t from = at / kAlignment * kAlignment;
    const uint64_t to = (at + into.size() + kAlignment - 1) / kAlignment * kAlignment;
    const std::unique_ptr<char, decltype(&std::free)> bounce(
        static_cast<char*>(std::aligned_alloc(kAlignment, to - from)), &std::free);
    size_t done = 0;
    bool refused = false;
    while (from + done < to) {
      const ssize_t got = ::pread(descriptor, bounce.get() + done, to - from - done,
                                  static_cast<off_t>(from + done));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0 && errno != EINVAL) {
        return disk_error(DiskCall::kRead, errno,
                          absl::StrCat("read ", path, " at ", at, " past the page cache"));
      }
      refused = got < 0;
      // Less than a block is the end of the file; an unaligned continuation would be refused.
      if (got <= 0) break;
      done += static_cast<size_t>(got);
      if (static_cast<uint64_t>(got) % kAlignment != 0) break;
    }
    if (!refused) {
      const size_t skipped = static_cast<size_t>(at - from);
      const size_t count = done <= skipped ? 0 : std::min(done - skipped, into.size());
      std::memcpy(into.data(), bounce.get() + skipped, count);
      return count;
    }
  }
  // A file system without O_DIRECT: write back, drop the pages, read again.
  descriptor = open_retrying(path, O_RDONLY);
  if (descriptor < 0) return disk_error(DiskCall::kOpen, errno, absl::StrCat("open ", path));
  const PosixFile file(descriptor, 0, path);
  RETURN_IF_ERROR(file.sync_data());
  (void)::posix_fadvise(descriptor, static_cast<off_t>(at), static_cast<off_t>(into.size()),
                        POSIX_FADV_DONTNEED);
  return file.read(at, into);
}

}  // namespace barnabas::storage
