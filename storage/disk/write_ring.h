// Asynchronous writes through io_uring, for an event loop that must not wait for the disk. The loop
// is notified of each completion. This costs half as much as handing the write to another thread
// and back (docs/reference/performance.md).

#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <memory>

#include "common/net/event_loop.h"
#include "storage/disk/aligned_bytes.h"

struct io_uring;

namespace barnabas::storage {

class WriteRing final : private EventLoop::Watcher {
 public:
  // Before the loop runs, or on its thread. nullptr where the kernel has no io_uring, or does not
  // let this process use it, as in many containers.
  static std::unique_ptr<WriteRing> make(EventLoop& loop);
  // Destroy after the loop has stopped. Waits for pending writes, without calling their callbacks.
  ~WriteRing();

  // Bytes written, or a negative error number.
  using Done = absl::AnyInvocable<void(int64_t result)>;
  // On the loop's thread. `done` comes from the loop, never from inside this call.
  void write(int descriptor, uint64_t at, AlignedBytes bytes, Done done);

 private:
  struct Job {
    AlignedBytes bytes;
    Done done;
  };

  WriteRing(EventLoop& loop, std::unique_ptr<io_uring> ring);
  void ready(uint32_t events) override;

  EventLoop& loop_;
  const std::unique_ptr<io_uring> ring_;
  EventLoop::Watch* const watch_;
  size_t under_way_ = 0;
};

}  // namespace barnabas::storage
