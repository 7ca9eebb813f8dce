// What this machine asks for the steps that a durable record is made of, without a broker: syncs,
// blocks written past the page cache, messages over loopback, checksums; and for all of them
// together, in a bare relay of three replicas. What a record costs beyond that is ours.
//
//   bazel run //benchmarks:floor_bench -- --directory /var/tmp

#include <arpa/inet.h>
#include <fcntl.h>
#include <gflags/gflags.h>
#include <glog/logging.h>
#include <liburing.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <functional>
#include <semaphore>
#include <string>
#include <thread>
#include <vector>

#include "common/crc32c.h"
#include "storage/disk/aligned_bytes.h"

DEFINE_string(directory, "/var/tmp", "Where three files of 256 MiB may be written.");
DEFINE_int32(times, 2000, "How often each step is done.");

namespace barnabas {
namespace {

constexpr size_t kRecord = 1024;
constexpr size_t kBlock = 4096;

double cpu_us(int who = RUSAGE_SELF) {
  rusage usage{};
  getrusage(who, &usage);
  const auto us = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_usec);
  };
  return us(usage.ru_utime) + us(usage.ru_stime);
}

// Prints what one step takes of the processor, in all threads, and of time.
void measure(const char* what, const std::function<void(int)>& step) {
  const double cpu = cpu_us();
  const auto begun = std::chrono::steady_clock::now();
  for (int i = 0; i < FLAGS_times; ++i) step(i);
  const std::chrono::duration<double, std::micro> took = std::chrono::steady_clock::now() - begun;
  std::printf("%-64s %7.1f us CPU %8.1f us\n", what, (cpu_us() - cpu) / FLAGS_times,
              took.count() / FLAGS_times);
}

class ScratchFile {
 public:
  explicit ScratchFile(int flags) {
    std::string path = FLAGS_directory + "/barnabas-floor-XXXXXX";
    fd = mkostemp(path.data(), flags);
    PCHECK(fd >= 0) << path;
    unlink(path.c_str());
  }
  ~ScratchFile() { close(fd); }
  void fill(size_t bytes) const {
    const storage::AlignedBytes zeros(std::string(bytes, '\0'));
    PCHECK(pwrite(fd, zeros.data(), bytes, 0) == static_cast<ssize_t>(bytes));
    PCHECK(fsync(fd) == 0);
  }
  int fd = -1;
};

class Ring {
 public:
  Ring() : ok_(io_uring_queue_init(8, &ring_, 0) == 0) {}
  ~Ring() {
    if (ok_) io_uring_queue_exit(&ring_);
  }
  bool ok() const { return ok_; }
  // Block number `i` of `file`; waits.
  void write_block(const ScratchFile& file, int i) {
    io_uring_prep_write(io_uring_get_sqe(&ring_), file.fd, block_.data(), kBlock, i * kBlock);
    CHECK_EQ(io_uring_submit_and_wait(&ring_, 1), 1);
    io_uring_cqe* answer = nullptr;
    CHECK_EQ(io_uring_wait_cqe(&ring_, &answer), 0);
    CHECK_EQ(answer->res, static_cast<int>(kBlock));
    io_uring_cqe_seen(&ring_, answer);
  }

 private:
  io_uring ring_{};
  const bool ok_;
  const storage::AlignedBytes block_{std::string(kBlock, '\0')};
};

void measure_appends() {
  const std::string record(kRecord, 'r');
  const auto append = [&](const ScratchFile& file) {
    return [&](int i) {
      PCHECK(pwrite(file.fd, record.data(), kRecord, static_cast<off_t>(i * kRecord)) > 0);
      PCHECK(fdatasync(file.fd) == 0);
    };
  };
  {
    const ScratchFile file(0);
    measure("1 KiB appended, fdatasync", append(file));
  }
  const ScratchFile file(0);
  file.fill(static_cast<size_t>(FLAGS_times) * kRecord);
  measure("1 KiB where there was something before, fdatasync", append(file));
  measure("the same, RWF_DSYNC", [&](int i) {
    const iovec piece = {const_cast<char*>(record.data()), kRecord};
    PCHECK(pwritev2(file.fd, &piece, 1, static_cast<off_t>(i * kRecord), RWF_DSYNC) > 0);
  });
}

// From the thread that wants a block on disk to another one, and back.
void measure_on_a_thread(const char* what, const std::function<void(int)>& step) {
  std::binary_semaphore asked(0);
  std::binary_semaphore done(0);
  std::thread other([&] {
    for (int i = 0; i < FLAGS_times; ++i) {
      asked.acquire();
      step(i);
      done.release();
    }
  });
  measure(what, [&](int) {
    asked.release();
    done.acquire();
  });
  other.join();
}

void measure_blocks() {
  const storage::AlignedBytes block(std::string(kBlock, '\0'));
  const auto at = [](int i) { return static_cast<off_t>(static_cast<size_t>(i) * kBlock); };
  const size_t size = static_cast<size_t>(FLAGS_times) * kBlock;
  {
    const ScratchFile file(0);
    file.fill(size);
    measure_on_a_thread("4 KiB overwritten by another thread: pwrite, fdatasync", [&](int i) {
      PCHECK(pwrite(file.fd, block.data(), kBlock, at(i)) > 0);
      PCHECK(fdatasync(file.fd) == 0);
    });
  }
  const ScratchFile file(O_DIRECT | O_DSYNC);
  file.fill(size);
  measure_on_a_thread("the same: O_DIRECT, O_DSYNC",
                      [&](int i) { PCHECK(pwrite(file.fd, block.data(), kBlock, at(i)) > 0); });
  Ring ring;
  if (!ring.ok()) {
    std::printf("io_uring is not to be had here\n");
    return;
  }
  measure("the same: io_uring, no other thread", [&](int i) { ring.write_block(file, i); });
}

// Two ends of a connection over loopback.
std::array<int, 2> connected() {
  const int listening = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t length = sizeof address;
  PCHECK(bind(listening, reinterpret_cast<sockaddr*>(&address), length) == 0);
  PCHECK(listen(listening, 1) == 0);
  PCHECK(getsockname(listening, reinterpret_cast<sockaddr*>(&address), &length) == 0);
  const int one = socket(AF_INET, SOCK_STREAM, 0);
  PCHECK(connect(one, reinterpret_cast<sockaddr*>(&address), length) == 0);
  const int other = accept(listening, nullptr, nullptr);
  PCHECK(other >= 0);
  close(listening);
  const int yes = 1;
  for (const int end : {one, other}) setsockopt(end, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  return {one, other};
}

void send_all(int to, std::string_view bytes) {
  PCHECK(send(to, bytes.data(), bytes.size(), 0) == static_cast<ssize_t>(bytes.size()));
}

void receive_all(int from, std::string& into) {
  PCHECK(recv(from, into.data(), into.size(), MSG_WAITALL) == static_cast<ssize_t>(into.size()));
}

void measure_messages() {
  const std::array<int, 2> ends = connected();
  std::thread echo([&] {
    std::string message(kRecord, 'm');
    for (int i = 0; i < FLAGS_times; ++i) {
      receive_all(ends[1], message);
      send_all(ends[1], message);
    }
  });
  std::string message(kRecord, 'm');
  measure("1 KiB over loopback to a thread that sleeps, and back", [&](int) {
    send_all(ends[0], message);
    receive_all(ends[0], message);
  });
  echo.join();
  for (const int end : ends) close(end);
}

constexpr int kReplicas = 3;  // 0 leads
using Store = std::function<void(int replica, int i, std::string_view batch)>;

// A client sends a batch to a leader, that to two followers; each stores it and answers. No
// protocol, no event loop, one address space: a yardstick for clusters that take the steps. Gives
// the microseconds of processor time of the three replicas for one batch.
double relay(size_t bytes, int times, const Store& store) {
  const std::array<std::array<int, 2>, kReplicas> links = {connected(), connected(), connected()};
  std::atomic<double> cpu = 0;
  const auto serve = [&](int replica, const std::vector<int>& followers) {
    std::string batch(bytes, 'b'), answer(1, 'a');
    for (int i = 0; i < times; ++i) {
      receive_all(links[replica][1], batch);
      for (const int follower : followers) send_all(follower, batch);
      store(replica, i, batch);
      for (const int follower : followers) receive_all(follower, answer);
      send_all(links[replica][1], answer);
    }
    cpu += cpu_us(RUSAGE_THREAD);
  };
  std::array replicas = {std::thread([&] { serve(0, {links[1][0], links[2][0]}); }),
                         std::thread([&] { serve(1, {}); }), std::thread([&] { serve(2, {}); })};
  std::string batch(bytes, 'b'), answer(1, 'a');
  for (int i = 0; i < times; ++i) {
    send_all(links[0][0], batch);
    receive_all(links[0][0], answer);
  }
  for (std::thread& replica : replicas) replica.join();
  for (const std::array<int, 2>& ends : links) {
    for (const int end : ends) close(end);
  }
  return cpu / times;
}

void append(const ScratchFile& log, std::string_view batch) {
  CHECK_NE(crc32c(batch), 0u);
  PCHECK(write(log.fd, batch.data(), batch.size()) == static_cast<ssize_t>(batch.size()));
}

void measure_relayed_records() {
  struct Replica {
    ScratchFile log{0};
    ScratchFile journal{O_DIRECT | O_DSYNC};
    Ring ring;
  };
  std::array<Replica, kReplicas> all;
  const auto run = [&](const char* what, bool to_log, bool to_disk) {
    const double us = relay(kRecord, FLAGS_times, [&](int replica, int i, std::string_view batch) {
      if (to_log) append(all[replica].log, batch);
      if (to_disk) all[replica].ring.write_block(all[replica].journal, i);
    });
    std::printf("%-64s %7.1f us CPU\n", what, us);
  };
  run("relay of 1 KiB to three replicas: page cache", /*to_log=*/true, /*to_disk=*/false);
  if (!all[0].ring.ok()) return;
  for (const Replica& each : all) each.journal.fill(FLAGS_times * kBlock);
  run("the same: one block on disk", /*to_log=*/false, /*to_disk=*/true);
  run("the same: both, as a broker does", /*to_log=*/true, /*to_disk=*/true);
}

void measure_relayed_bulk() {
  constexpr size_t kBatch = 1'000'000;
  constexpr int kBatches = 256, kPerSync = 8;
  const std::array<ScratchFile, kReplicas> logs = {ScratchFile(0), ScratchFile(0), ScratchFile(0)};
  const double us = relay(kBatch, kBatches, [&](int replica, int i, std::string_view batch) {
    append(logs[replica], batch);
    if ((i + 1) % kPerSync != 0) return;
    PCHECK(fdatasync(logs[replica].fd) == 0);
    if (replica != 0) posix_fadvise(logs[replica].fd, 0, 0, POSIX_FADV_DONTNEED);
  });
  std::printf("%-64s %7.1f s CPU per GB\n",
              "relay of 1 MB to three replicas: page cache, fdatasync", us * 1e3 / kBatch);
}

void measure_checksums() {
  const std::string bytes(1 << 20, 'c');
  uint32_t sum = 0;
  measure("CRC-32C of 1 MiB", [&](int) { sum ^= crc32c(bytes); });
  if (sum == 1) std::printf(" \n");  // or nobody would need it
}

}  // namespace
}  // namespace barnabas

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, /*remove_flags=*/true);
  barnabas::measure_appends();
  barnabas::measure_blocks();
  barnabas::measure_messages();
  barnabas::measure_checksums();
  barnabas::measure_relayed_records();
  barnabas::measure_relayed_bulk();
  return 0;
}
