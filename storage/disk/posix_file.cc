#include "storage/disk/posix_file.h"

#include <absl/container/inlined_vector.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/sendfile.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "storage/disk/aligned_bytes.h"
#include "storage/disk/error_policy.h"

namespace barnabas::storage {

ColdScan::Range ColdScan::on_miss(uint64_t at, size_t size) {
  MutexLock lock(mutex_);
  if (at < evicted_to_) shared_ = true;
  const Range previous = std::exchange(last_, {at, at + size});
  if (at < start_ || at < previous.from || at > previous.to + kGapBytes) start_ = at;
  if (shared_ || previous.from < start_ + kLeastBytes || at == start_) return {};
  // The read that has just missed may have begun well before `at`, and will be repeated.
  const uint64_t to = previous.from / kStepBytes * kStepBytes - kStepBytes;
  if (to <= evicted_to_) return {};
  return {std::max(start_, std::exchange(evicted_to_, to)), to};
}

PosixFile::~PosixFile() { ::close(descriptor_); }

absl::StatusOr<size_t> PosixFile::read(uint64_t at, absl::Span<char> into) const {
  size_t done = 0;
  while (done < into.size()) {
    const ssize_t got =
        ::pread(descriptor_, into.data() + done, into.size() - done, static_cast<off_t>(at + done));
    if (got == 0) break;
    if (got < 0) {
      if (errno == EINTR) continue;
      return disk_error(DiskCall::kRead, errno,
                        absl::StrCat("read ", into.size(), " bytes at ", at, " of ", path_));
    }
    done += static_cast<size_t>(got);
  }
  return done;
}

size_t PosixFile::read_cached(uint64_t at, absl::Span<char> into) const {
  const iovec vector{into.data(), into.size()};
  const ssize_t got = ::preadv2(descriptor_, &vector, 1, static_cast<off_t>(at), RWF_NOWAIT);
  if (got >= 0) return static_cast<size_t>(got);
  // Not every file system supports RWF_NOWAIT; fall back to a blocking read.
  return errno == EAGAIN ? 0 : read(at, into).value_or(0);
}

// Sending pages to /dev/null waits for them without copying them.
void PosixFile::load(uint64_t at, size_t size) const {
  static const int sink = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
  const auto [from, to] = scan_.on_miss(at, size);
  if (from < to) evict_from_page_cache(from, to);
  auto position = static_cast<off_t>(at);
  if (::sendfile(sink, descriptor_, &position, size) < 0) File::load(at, size);
}

absl::Status PosixFile::write_through(uint64_t at, std::string_view blocks) {
  const AlignedBytes bytes(blocks);
  size_t done = 0;
  while (done < bytes.size()) {
    const ssize_t put = ::pwrite(descriptor_, bytes.data() + done, bytes.size() - done,
                                 static_cast<off_t>(at + done));
    if (put < 0 && errno == EINTR) continue;
    if (put < 0) {
      return disk_error(
          DiskCall::kWrite, errno,
          absl::StrCat("write ", bytes.size(), " bytes through at ", at, " of ", path_));
    }
    done += static_cast<size_t>(put);
  }
  size_.store(std::max(size_.load(std::memory_order_relaxed), at + bytes.size()),
              std::memory_order_release);
  return absl::OkStatus();
}

absl::Status PosixFile::write(uint64_t at, absl::Span<const std::string_view> pieces) {
  if (through_) {
    std::string blocks;
    for (const std::string_view piece : pieces) blocks.append(piece);
    return write_through(at, blocks);
  }
  absl::InlinedVector<iovec, 16> vectors;
  vectors.reserve(pieces.size());
  for (const std::string_view piece : pieces) {
    if (!piece.empty()) vectors.push_back({const_cast<char*>(piece.data()), piece.size()});
  }
  uint64_t position = at;
  size_t first = 0;
  while (first < vectors.size()) {
    const int count = static_cast<int>(std::min<size_t>(vectors.size() - first, IOV_MAX));
    const ssize_t put =
        ::pwritev(descriptor_, &vectors[first], count, static_cast<off_t>(position));
    if (put < 0) {
      if (errno == EINTR) continue;
      return disk_error(DiskCall::kWrite, errno,
                        absl::StrCat("write at ", position, " of ", path_));
    }
    position += static_cast<uint64_t>(put);
    // A short write is usual just before the disk is full: the next attempt says why.
    size_t left = static_cast<size_t>(put);
    while (left > 0) {
      iovec& vector = vectors[first];
      const size_t taken = std::min(left, vector.iov_len);
      vector.iov_base = static_cast<char*>(vector.iov_base) + taken;
      vector.iov_len -= taken;
      left -= taken;
      if (vector.iov_len == 0) ++first;
    }
  }
  if (!vectors.empty() && position > size_.load(std::memory_order_relaxed)) {
    size_.store(position, std::memory_order_release);
  }
  return absl::OkStatus();
}

absl::Status PosixFile::truncate(uint64_t size) {
  while (::ftruncate(descriptor_, static_cast<off_t>(size)) != 0) {
    if (errno == EINTR) continue;
    return disk_error(DiskCall::kWrite, errno, absl::StrCat("truncate ", path_, " to ", size));
  }
  size_.store(size, std::memory_order_release);
  return absl::OkStatus();
}

void PosixFile::begin_write_back() const {
  if (through_) return;
  (void)::sync_file_range(descriptor_, 0, 0, SYNC_FILE_RANGE_WRITE);
}

void PosixFile::evict_from_page_cache(uint64_t from, uint64_t to) const {
  (void)::posix_fadvise(descriptor_, static_cast<off_t>(from), static_cast<off_t>(to - from),
                        POSIX_FADV_DONTNEED);
}

absl::Status PosixFile::sync_data() const {
  if (through_) return absl::OkStatus();
  return sync_.run([this]() -> absl::Status {
    while (::fdatasync(descriptor_) != 0) {
      if (errno == EINTR) continue;
      return disk_error(DiskCall::kSync, errno, absl::StrCat("fdatasync ", path_));
    }
    return absl::OkStatus();
  });
}

}  // namespace barnabas::storage
