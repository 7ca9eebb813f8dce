// Preloaded into the daemons to make their disk slow or faulty; see slow_disk.py.
//
//   BARNABAS_SLOW_SYNC_MS    added to each fsync and fdatasync. Concurrent calls overlap
//   BARNABAS_SLOW_READ_MS    added to each read of a file whose path contains
//   BARNABAS_SLOW_READ_PATH  this text. Such a file is never found in the page cache
//   BARNABAS_FAILING_DISK    a symbolic link. While it exists, syncs below its target get EIO
//   BARNABAS_HANGING_DISK    the same, but the syncs wait until the link is removed
//   BARNABAS_FROZEN_DISK     the same, but all reads and writes wait too
//   BARNABAS_CLOUD_SYNC_US   added to each sync and to each O_DSYNC write. The process gets no
//                            io_uring, as under Docker, because its writes could not be delayed
//
// Only the last two affect journal writes, and only without io_uring.

// Otherwise glibc defines pread inline.
#undef _FORTIFY_SOURCE

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <iterator>

namespace {

constexpr const char* kCloudSync = "BARNABAS_CLOUD_SYNC_US";

void delay(const char* variable, long microseconds_per_unit = 1000) {
  const char* const value = std::getenv(variable);
  if (value == nullptr) return;
  const long microseconds = std::strtol(value, nullptr, 10) * microseconds_per_unit;
  timespec left{microseconds / 1'000'000, microseconds % 1'000'000 * 1000};
  while (::nanosleep(&left, &left) != 0 && errno == EINTR) {
  }
}

bool read_path(int descriptor, char (&path)[PATH_MAX]) {
  char link[32];
  return std::snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor) > 0 &&
         ::readlink(link, path, sizeof path - 1) > 0;
}

bool has_slow_reads(int descriptor) {
  const char* const part = std::getenv("BARNABAS_SLOW_READ_PATH");
  if (part == nullptr) return false;
  char path[PATH_MAX] = {};
  return read_path(descriptor, path) && std::strstr(path, part) != nullptr;
}

bool is_on_disk(int descriptor, const char* variable) {
  const char* const link = std::getenv(variable);
  if (link == nullptr) return false;
  char disk[PATH_MAX] = {};
  char path[PATH_MAX] = {};
  if (::readlink(link, disk, sizeof disk - 1) <= 0 || !read_path(descriptor, path)) return false;
  const size_t size = std::strlen(disk);
  return std::strncmp(path, disk, size) == 0 && (path[size] == '/' || path[size] == '\0');
}

void wait_while_frozen(int descriptor) {
  while (is_on_disk(descriptor, "BARNABAS_FROZEN_DISK")) ::usleep(50'000);
}

int sync_with_faults(long call, int descriptor) {
  delay("BARNABAS_SLOW_SYNC_MS");
  delay(kCloudSync, 1);
  wait_while_frozen(descriptor);
  while (is_on_disk(descriptor, "BARNABAS_HANGING_DISK")) ::usleep(50'000);
  if (is_on_disk(descriptor, "BARNABAS_FAILING_DISK")) {
    errno = EIO;
    return -1;
  }
  return static_cast<int>(::syscall(call, descriptor));
}

void delay_if_synced(int descriptor) {
  if (std::getenv(kCloudSync) != nullptr && (::fcntl(descriptor, F_GETFL) & O_DSYNC) != 0) {
    delay(kCloudSync, 1);
  }
}

[[gnu::constructor]] void give_up_io_uring() {
  if (std::getenv(kCloudSync) == nullptr) return;
  sock_filter steps[] = {
      {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
      {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, SYS_io_uring_setup},
      {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | EPERM},
      {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
  };
  const sock_fprog filter{std::size(steps), steps};
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
      ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) != 0) {
    std::perror("cannot turn off io_uring for BARNABAS_CLOUD_SYNC_US");
    ::_exit(1);
  }
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's names are reserved
extern "C" int fsync(int descriptor) { return sync_with_faults(SYS_fsync, descriptor); }

extern "C" int fdatasync(int descriptor) { return sync_with_faults(SYS_fdatasync, descriptor); }

extern "C" ssize_t write(int descriptor, const void* bytes, size_t size) {
  wait_while_frozen(descriptor);
  return ::syscall(SYS_write, descriptor, bytes, size);
}

extern "C" ssize_t pwrite(int descriptor, const void* bytes, size_t size, off_t at) {
  wait_while_frozen(descriptor);
  delay_if_synced(descriptor);
  return ::syscall(SYS_pwrite64, descriptor, bytes, size, at);
}

extern "C" ssize_t pwritev(int descriptor, const iovec* pieces, int count, off_t at) {
  wait_while_frozen(descriptor);
  return ::syscall(SYS_pwritev, descriptor, pieces, count, at, 0L);
}

extern "C" ssize_t pread(int descriptor, void* into, size_t size, off_t at) {
  wait_while_frozen(descriptor);
  if (has_slow_reads(descriptor)) delay("BARNABAS_SLOW_READ_MS");
  return ::syscall(SYS_pread64, descriptor, into, size, at);
}

extern "C" ssize_t sendfile(int to, int from, off_t* at, size_t size) {
  if (has_slow_reads(from)) delay("BARNABAS_SLOW_READ_MS");
  return ::syscall(SYS_sendfile, to, from, at, size);
}

extern "C" ssize_t preadv2(int descriptor, const iovec* into, int count, off_t at, int flags) {
  wait_while_frozen(descriptor);
  if ((flags & RWF_NOWAIT) != 0 && has_slow_reads(descriptor)) {
    errno = EAGAIN;
    return -1;
  }
  return ::syscall(SYS_preadv2, descriptor, into, count, at, 0L, flags);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
