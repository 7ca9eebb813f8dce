// Preloaded into a node, this shifts its wall clock. The machine's clock does not change.
//
// CHAOS_CLOCK names a file with two 64-bit numbers: the shift in seconds, which the suite writes,
// and a count of shifted readings, which proves that the node saw the shift. Absolute deadlines are
// shifted back before they reach the kernel, as they would otherwise be wrong by the shift.
// libfaketime does not do that for the futex calls that Abseil makes.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

struct Shared {
  _Atomic long long shift;
  _Atomic long long readings;
};

static struct Shared unshifted;
static struct Shared* shared = &unshifted;

// Looked up at the first call, because the allocator reads the clock before constructors run.
#define REAL(name)                       \
  static __typeof__(name)* _Atomic real; \
  if (!real) real = dlsym(RTLD_NEXT, #name)

__attribute__((constructor)) static void map_file(void) {
  const char* path = getenv("CHAOS_CLOCK");
  const int file = path ? open(path, O_RDWR) : -1;
  if (file < 0) return;
  void* mapped = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (mapped != MAP_FAILED) shared = mapped;
  close(file);
}

static struct timespec kernel_deadline(const struct timespec* deadline) {
  struct timespec result = *deadline;
  if (__builtin_sub_overflow(deadline->tv_sec, shared->shift, &result.tv_sec)) return *deadline;
  if (result.tv_sec < 0) result.tv_sec = 0;
  return result;
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  REAL(clock_gettime);
  const int result = real(clock, now);
  const long long shift = shared->shift;
  if (result == 0 && shift != 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) {
    now->tv_sec += shift;
    ++shared->readings;
  }
  return result;
}

int gettimeofday(struct timeval* now, void* zone) {
  (void)zone;
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  *now = (struct timeval){exact.tv_sec, exact.tv_nsec / 1000};
  return 0;
}

time_t time(time_t* now) {
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  if (now) *now = exact.tv_sec;
  return exact.tv_sec;
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                           const struct timespec* deadline) {
  REAL(pthread_cond_timedwait);
  // A condition variable may use the monotonic clock, whose values are far below any wall time.
  const time_t year_2001 = 1000000000;
  const struct timespec until =
      deadline->tv_sec > year_2001 ? kernel_deadline(deadline) : *deadline;
  return real(condition, mutex, &until);
}

long syscall(long number, ...) {
  REAL(syscall);
  long words[6];
  va_list list;
  va_start(list, number);
  for (int i = 0; i < 6; ++i) words[i] = va_arg(list, long);
  va_end(list);
  struct timespec until;
  if (number == SYS_futex && (words[1] & FUTEX_CLOCK_REALTIME) && words[3]) {
    until = kernel_deadline((const struct timespec*)words[3]);
    words[3] = (long)&until;
  }
  return real(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}
