#include "common/net/piped_pages.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "common/mutex.h"

namespace barnabas {
namespace {

size_t page_bytes() { return static_cast<size_t>(::sysconf(_SC_PAGESIZE)); }

// Empty pipes. Creating one costs as much as copying a small response.
class PipePool {
 public:
  static PipePool& instance() {
    // Never destroyed: a thread that hangs on a disk may return its pipes during the exit.
    static auto* const pool = new PipePool();
    return *pool;
  }

  // All or none.
  std::vector<PipedPages::Pipe> take(size_t count) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (in_use_ + count > limit_) return {};
    while (idle_.size() < count) {
      int ends[2];
      if (::pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) return {};
      PipedPages::Pipe pipe{Fd(ends[0]), Fd(ends[1])};
      if (::fcntl(ends[1], F_SETPIPE_SZ, static_cast<int>(PipedPages::kPipeBytes)) < 0) return {};
      idle_.push_back(std::move(pipe));
    }
    const auto first = idle_.end() - static_cast<std::ptrdiff_t>(count);
    std::vector<PipedPages::Pipe> taken(std::make_move_iterator(first),
                                        std::make_move_iterator(idle_.end()));
    idle_.erase(first, idle_.end());
    in_use_ += count;
    return taken;
  }

  // A pipe that cannot be emptied is closed, or its bytes would reach another client.
  void give_back(PipedPages::Pipe pipe) EXCLUDES(mutex_) {
    const bool is_empty =
        pipe.bytes == 0 || std::cmp_equal(::splice(pipe.read_end.get(), nullptr, sink_.get(),
                                                   nullptr, pipe.bytes, SPLICE_F_NONBLOCK),
                                          pipe.bytes);
    pipe.bytes = 0;
    MutexLock lock(mutex_);
    --in_use_;
    if (is_empty) idle_.push_back(std::move(pipe));
  }

 private:
  const size_t limit_ = PipedPages::max_pipes();
  const Fd sink_{::open("/dev/null", O_WRONLY | O_CLOEXEC)};
  Mutex mutex_;
  std::vector<PipedPages::Pipe> idle_ GUARDED_BY(mutex_);
  size_t in_use_ GUARDED_BY(mutex_) = 0;
};

}  // namespace

size_t PipedPages::max_pipes() {
  constexpr size_t kMostPipes = 256;
  constexpr size_t kDescriptorsPerPipe = 64;
  constexpr size_t kDefaultUserPages = 16384;
  size_t user_pages = 0;  // 0: no limit
  std::ifstream setting("/proc/sys/fs/pipe-user-pages-soft");
  if (!(setting >> user_pages)) user_pages = kDefaultUserPages;
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  const size_t most = std::min<size_t>(kMostPipes, files.rlim_cur / kDescriptorsPerPipe);
  return user_pages == 0 ? most : std::min(most, user_pages / 2 / (kPipeBytes / page_bytes()));
}

std::shared_ptr<PipedPages> PipedPages::reserve(uint64_t at, size_t least, size_t most) {
  // A pipe counts pages, so the usual fetch of 1 MiB would need a second one for its last page.
  size_t span = at % page_bytes() + most;
  const size_t over = span % kPipeBytes;
  if (over < 2 * page_bytes() && least + over <= most) {
    span -= over;
    most -= over;
  }
  auto pages = std::make_shared<PipedPages>(at, most);
  pages->pipes_ = PipePool::instance().take((span + kPipeBytes - 1) / kPipeBytes);
  return pages->pipes_.empty() ? nullptr : pages;
}

Buffer PipedPages::share(std::shared_ptr<PipedPages> pages, size_t size) {
  CHECK_LE(size, pages->size_);
  return Buffer::of_pipes(std::move(pages), size);
}

PipedPages& PipedPages::of(const Buffer& piped) {
  CHECK(piped.piped());
  return *static_cast<PipedPages*>(const_cast<void*>(piped.owner().get()));
}

PipedPages::~PipedPages() {
  for (Pipe& pipe : pipes_) PipePool::instance().give_back(std::move(pipe));
}

bool PipedPages::fill_from(int file) {
  uint64_t at = at_;
  for (Pipe& pipe : pipes_) {
    const size_t part = std::min<size_t>(at_ + size_ - at, kPipeBytes - at % page_bytes());
    while (pipe.bytes < part) {
      auto from = static_cast<off64_t>(at + pipe.bytes);
      const ssize_t moved = ::splice(file, &from, pipe.write_end.get(), nullptr, part - pipe.bytes,
                                     SPLICE_F_NONBLOCK);
      if (moved <= 0) return false;
      pipe.bytes += static_cast<size_t>(moved);
    }
    at += part;
  }
  return true;
}

ssize_t PipedPages::send(int socket, size_t size) {
  CHECK_LT(sending_, pipes_.size()) << "piped pages are sent twice";
  Pipe& pipe = pipes_[sending_];
  const ssize_t moved = ::splice(pipe.read_end.get(), nullptr, socket, nullptr,
                                 std::min(size, pipe.bytes), SPLICE_F_NONBLOCK);
  if (moved > 0) pipe.bytes -= static_cast<size_t>(moved);
  if (pipe.bytes == 0) ++sending_;
  return moved;
}

}  // namespace barnabas
