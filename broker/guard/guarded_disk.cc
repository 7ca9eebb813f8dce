#include "broker/guard/guarded_disk.h"

#include <absl/container/inlined_vector.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

#include "common/buffer_scope.h"
#include "common/mutex.h"
#include "common/process/call_thread.h"
#include "common/status.h"

namespace barnabas::broker {

using storage::FilePtr;
using storage::SyncSet;

class GuardedDisk::Guard {
 public:
  Guard(storage::Disk& disk, Duration limit) : disk_(disk), limit_(limit) {}

  void arm() { armed_ = true; }

  void give_up(const std::string& why) {
    MutexLock lock(mutex_);
    failure_.Update(absl::InternalError(why));
  }
  absl::Status failure() const {
    MutexLock lock(mutex_);
    return failure_;
  }

  // `call` returns a Status or a StatusOr, and owns what it uses.
  template <class Call>
  auto run(Call call, Duration allowance = Duration::zero()) -> decltype(call()) {
    RETURN_IF_ERROR(failure());
    if (!armed_) return call();
    const auto result = std::make_shared<std::optional<decltype(call())>>();
    RETURN_IF_ERROR(
        wait([call = std::move(call), result]() mutable { *result = call(); }, limit_ + allowance));
    return std::move(**result);
  }

  // `call` fills a buffer, and returns how much of it.
  template <class Call>
  absl::StatusOr<size_t> read(absl::Span<char> into, Call call) {
    if (!armed_) return call(into);
    const std::shared_ptr<char[]> bytes(new char[into.size()]);
    ASSIGN_OR_RETURN(const size_t count, run([call = std::move(call), bytes, size = into.size()] {
                       return absl::StatusOr<size_t>(call({bytes.get(), size}));
                     }));
    std::copy_n(bytes.get(), count, into.data());
    return count;
  }

  // Closing the last descriptor of a deleted file waits for the journal.
  void close(FilePtr file) {
    if (armed_) closer_.post([file = std::move(file)] {});
  }

  // Without `take`, the slowest sync is kept for the next call.
  storage::SyncActivity activity(bool take) {
    storage::SyncActivity activity = disk_.take_sync_activity();
    MutexLock lock(mutex_);
    activity.slowest = std::max(activity.slowest, slowest_);
    slowest_ = take ? Duration::zero() : activity.slowest;
    return activity;
  }

 private:
  absl::Status wait(Task call, Duration limit) {
    thread_local std::unique_ptr<CallThread> companion;
    if (companion == nullptr) companion = std::make_unique<CallThread>();
    Duration stalled{0};
    std::optional<uint64_t> syncs_before;
    const auto keep_waiting = [&] {
      const storage::SyncActivity now = activity(/*take=*/false);
      const uint64_t syncs = now.completed + now.completed_waiting;
      stalled = syncs == std::exchange(syncs_before, syncs) ? stalled + CallThread::kSlice
                                                            : Duration::zero();
      if (stalled >= limit) {
        give_up(absl::StrCat("the disk hangs: a file operation has waited for ",
                             stalled / std::chrono::milliseconds(1),
                             " ms, and no sync has returned (flush.lag.max.ms)"));
      }
      return failure().ok();
    };
    if (companion->run(std::move(call), keep_waiting)) return absl::OkStatus();
    companion.reset();
    return failure();
  }

  storage::Disk& disk_;
  const Duration limit_;
  std::atomic<bool> armed_ = false;
  mutable Mutex mutex_;
  absl::Status failure_ GUARDED_BY(mutex_);
  Duration slowest_ GUARDED_BY(mutex_){0};
  CallThread closer_;
};

class GuardedDisk::GuardedFile final : public storage::File {
 public:
  GuardedFile(std::shared_ptr<Guard> guard, FilePtr file)
      : guard_(std::move(guard)), file_(std::move(file)) {}
  ~GuardedFile() override { guard_->close(std::move(file_)); }

  absl::StatusOr<size_t> read(uint64_t at, absl::Span<char> into) const override {
    return guard_->read(into,
                        [file = file_, at](absl::Span<char> to) { return file->read(at, to); });
  }
  // It can wait for the journal to update the access time, or for the device's queue to read ahead.
  size_t read_cached(uint64_t at, absl::Span<char> into) const override {
    return guard_
        ->read(into, [file = file_, at](absl::Span<char> to) { return file->read_cached(at, to); })
        .value_or(0);
  }
  absl::Status run_reads(Reads reads) const override {
    return guard_->run([file = file_, reads = std::move(reads)]() mutable {
      return file->run_reads(std::move(reads));
    });
  }
  absl::Status write(uint64_t at, absl::Span<const std::string_view> pieces) override {
    // Records are shared with their frame. A call that is left behind keeps that frame.
    BufferChain owned;
    for (const std::string_view piece : pieces) {
      if (!piece.empty()) owned.push_back(BufferScope::share_or_copy(piece));
    }
    return guard_->run([file = file_, at, owned = std::move(owned)] {
      absl::InlinedVector<std::string_view, 4> views;
      for (const Buffer& piece : owned) views.push_back(piece.view());
      return file->write(at, views);
    });
  }
  absl::Status detach_pinned(uint64_t at) override {
    return guard_->run([file = file_, at] { return file->detach_pinned(at); });
  }
  absl::Status truncate(uint64_t size) override {
    return guard_->run([file = file_, size] { return file->truncate(size); });
  }
  void load(uint64_t at, size_t size) const override {
    hint([at, size](const File& file) { file.load(at, size); });
  }
  void begin_write_back() const override {
    hint([](const File& file) { file.begin_write_back(); });
  }
  void evict_from_page_cache(uint64_t from, uint64_t to) const override {
    hint([from, to](const File& file) { file.evict_from_page_cache(from, to); });
  }
  uint64_t size() const override { return file_->size(); }

  const FilePtr& unwrapped() const { return file_; }

 private:
  template <class Call>
  void hint(Call call) const {
    guard_
        ->run([file = file_, call] {
          call(*file);
          return absl::OkStatus();
        })
        .IgnoreError();
  }

  const std::shared_ptr<Guard> guard_;
  FilePtr file_;
};

GuardedDisk::GuardedDisk(storage::Disk& disk, Duration limit)
    : disk_(disk), guard_(std::make_shared<Guard>(disk, limit)) {}

void GuardedDisk::arm() { guard_->arm(); }

absl::Status GuardedDisk::give_up(const absl::Status& why) {
  guard_->give_up(std::string(why.message()));
  return guard_->failure();
}

absl::StatusOr<FilePtr> GuardedDisk::open(const std::string& path, storage::OpenMode mode) {
  ASSIGN_OR_RETURN(FilePtr file,
                   guard_->run([&disk = disk_, path, mode] { return disk.open(path, mode); }));
  return std::make_shared<GuardedFile>(guard_, std::move(file));
}

absl::Status GuardedDisk::make_directories(const std::string& path) {
  return guard_->run([&disk = disk_, path] { return disk.make_directories(path); });
}

absl::Status GuardedDisk::rename(const std::string& from, const std::string& to) {
  return guard_->run([&disk = disk_, from, to] { return disk.rename(from, to); });
}

absl::Status GuardedDisk::unlink(const std::string& path) {
  return guard_->run([&disk = disk_, path] { return disk.unlink(path); });
}

absl::Status GuardedDisk::remove_directory(const std::string& path) {
  return guard_->run([&disk = disk_, path] { return disk.remove_directory(path); }, kBulkAllowance);
}

absl::StatusOr<std::vector<std::string>> GuardedDisk::list(const std::string& directory) {
  return guard_->run([&disk = disk_, directory] { return disk.list(directory); });
}

bool GuardedDisk::exists(const std::string& path) {
  return guard_->run([&disk = disk_, path] { return absl::StatusOr<bool>(disk.exists(path)); })
      .value_or(false);
}

absl::StatusOr<WallTime> GuardedDisk::modified(const std::string& path) {
  return guard_->run([&disk = disk_, path] { return disk.modified(path); });
}

absl::StatusOr<storage::Space> GuardedDisk::space(const std::string& path) {
  return guard_->run([&disk = disk_, path] { return disk.space(path); });
}

absl::StatusOr<std::unique_ptr<storage::Lock>> GuardedDisk::lock(const std::string& path) {
  return guard_->run([&disk = disk_, path] { return disk.lock(path); });
}

SyncSet GuardedDisk::unwrap(SyncSet set) {
  const auto strip = [](FilePtr& file) {
    file = FilePtr(static_cast<const GuardedFile&>(*file).unwrapped());
  };
  std::ranges::for_each(set.files, strip);
  if (set.write.has_value()) strip(set.write->file);
  return set;
}

void GuardedDisk::sync(SyncSet set, Executor& loop, SyncDone done) {
  const absl::Status failure = guard_->failure();
  if (failure.ok()) return disk_.sync(unwrap(std::move(set)), loop, std::move(done));
  loop.post([done = std::move(done), failure]() mutable { done(failure); });
}

absl::Status GuardedDisk::sync_and_wait(const SyncSet& set) {
  return guard_->run([&disk = disk_, set = unwrap(set)] { return disk.sync_and_wait(set); },
                     kBulkAllowance);
}

storage::SyncActivity GuardedDisk::take_sync_activity() { return guard_->activity(/*take=*/true); }

absl::StatusOr<size_t> GuardedDisk::read_uncached(const std::string& path, uint64_t at,
                                                  absl::Span<char> into) {
  return guard_->read(into, [&disk = disk_, path, at](absl::Span<char> to) {
    return disk.read_uncached(path, at, to);
  });
}

}  // namespace barnabas::broker
