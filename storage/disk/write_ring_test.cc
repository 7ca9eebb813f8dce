#include "storage/disk/write_ring.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/random.h"
#include "storage/disk/posix_disk.h"
#include "storage/journal/flush_scheduler.h"
#include "storage/journal/journal.h"
#include "storage/testing/small_work.h"

namespace barnabas::storage {
namespace {

class WriteRings : public testing::Test {
 protected:
  WriteRings() : disk_(&disk_thread_.loop()), ring_(WriteRing::make(loop_)) {
    const char* base = std::getenv("TEST_TMPDIR");
    path_ = std::string(base != nullptr ? base : "/tmp") + "/blocks";
    if (ring_ != nullptr) disk_.use(loop_, *ring_);
  }
  // What a sync says that is asked for on the loop; and where it says so.
  absl::Status sync(SyncSet set) {
    std::optional<absl::Status> status;
    loop_.post([&] {
      disk_.sync(std::move(set), loop_, [&](absl::Status said) {
        EXPECT_TRUE(loop_.here());
        status = std::move(said);
      });
      EXPECT_FALSE(status.has_value()) << "from inside the call";
    });
    EXPECT_TRUE(loop_.run_until([&] { return status.has_value(); },
                                loop_.now() + std::chrono::seconds(30)));
    return status.value_or(absl::DeadlineExceededError("nothing was said"));
  }

  LoopThread disk_thread_{"disk"};
  PosixDisk disk_;
  EventLoop loop_;
  std::unique_ptr<WriteRing> ring_;
  std::string path_;
};

TEST_F(WriteRings, BlocksAreOnTheMediumWhenTheLoopHearsOfThem) {
  if (ring_ == nullptr) GTEST_SKIP() << "this kernel gives no io_uring";
  const FilePtr file = *disk_.open(path_, OpenMode::kWriteThrough);
  for (uint64_t i = 0; i < 20; ++i) {
    const std::string blocks(kBlockBytes * (1 + i % 3), static_cast<char>('a' + i));
    SyncSet set;
    set.write = {file, i * kBlockBytes, blocks};
    if (i % 4 == 3) set.files = {*disk_.open(path_ + ".log", OpenMode::kCreate)};  // the other way
    ASSERT_TRUE(sync(std::move(set)).ok());
    std::string medium(blocks.size(), '?');
    ASSERT_EQ(*disk_.read_uncached(path_, i * kBlockBytes, absl::MakeSpan(medium)), blocks.size());
    ASSERT_EQ(medium, blocks);
  }
}

TEST_F(WriteRings, AWriteThatFailsEndsTheDisk) {
  SyncSet set;
  ASSERT_TRUE(disk_.open(path_, OpenMode::kWriteThrough).ok());
  set.write = {*disk_.open(path_, OpenMode::kRead), 0, std::string(kBlockBytes, 'x')};
  EXPECT_FALSE(sync(std::move(set)).ok());
  SyncSet sound;
  sound.write = {*disk_.open(path_, OpenMode::kWriteThrough), 0, std::string(kBlockBytes, 'x')};
  EXPECT_FALSE(sync(std::move(sound)).ok());
}

// A log reduced to how often it was appended to. Most of it goes into the journal.
class Appends final : public FlushClient {
 public:
  explicit Appends(FilePtr file) : file_(std::move(file)) {}
  void append() { ++appended_; }
  std::optional<FlushWork> begin_flush(size_t journal_room) override {
    const int64_t end = appended_;
    FlushWork work = small_work(file_, journal_room > 0 && end % 7 != 0);
    work.ticket.end = Offset{end};
    return work;
  }
  void flushed(const FlushTicket& ticket, const absl::Status& status) override {
    EXPECT_TRUE(status.ok()) << status;
    if (ticket.journaled) journaled = true;
    durable = ticket.end.value();
  }
  std::atomic<int64_t> durable = 0;
  std::atomic<bool> journaled = false;

 private:
  const FilePtr file_;
  std::atomic<int64_t> appended_ = 0;
};

// Rounds go from thread to thread: two that serve, one that syncs, one that makes files.
TEST(FlushSchedulerWithRings, AppendsFromSeveralThreadsBecomeDurable) {
  constexpr int kAppends = 2000;
  const char* base = std::getenv("TEST_TMPDIR");
  const std::string root = std::string(base != nullptr ? base : "/tmp") + "/rings";
  LoopThread disk_thread("disk");
  LoopThread maker("maker");
  PosixDisk disk(&disk_thread.loop());
  ASSERT_TRUE(disk.make_directories(root).ok());
  std::vector<std::unique_ptr<LoopThread>> io;
  std::vector<std::unique_ptr<WriteRing>> rings;
  for (int i = 0; i < 2; ++i) {
    io.push_back(std::make_unique<LoopThread>("io", [&](EventLoop& loop) {
      rings.push_back(WriteRing::make(loop));
      if (rings.back() != nullptr) disk.use(loop, *rings.back());
    }));
  }
  if (rings[0] == nullptr) GTEST_SKIP() << "this kernel gives no io_uring";
  auto scheduler = std::make_unique<FlushScheduler>(disk, disk_thread.loop());
  scheduler->serve({&io[0]->loop(), &io[1]->loop()});
  scheduler->use(
      *Journal::open(disk, *seeded_random(1), {.directory = root, .file_bytes = 1 << 20}),
      maker.loop());
  std::vector<std::shared_ptr<Appends>> logs;
  for (size_t i = 0; i < 6; ++i) {
    logs.push_back(std::make_shared<Appends>(
        *disk.open(root + "/log" + std::to_string(i), OpenMode::kCreate)));
  }
  const Instant deadline = system_clock().now() + std::chrono::seconds(30);
  // The journal's file may take its time, and is used only where something is appended.
  const auto all_journaled = [&] {
    return std::all_of(logs.begin(), logs.end(),
                       [](const auto& log) { return log->journaled.load(); });
  };
  int appends = 0;
  for (; appends < kAppends || (!all_journaled() && system_clock().now() < deadline); ++appends) {
    for (size_t i = 0; i < logs.size(); ++i) {
      io[i % 2]->loop().post([&, log = logs[i]] {
        log->append();
        scheduler->dirty(log);
      });
    }
    if (appends % 20 == 0)
      std::this_thread::sleep_for(std::chrono::microseconds(300));  // many rounds
  }
  for (const std::shared_ptr<Appends>& log : logs) {
    while (log->durable < appends && system_clock().now() < deadline) std::this_thread::yield();
    EXPECT_EQ(log->durable, appends);
    EXPECT_TRUE(log->journaled);
  }
  for (const auto& thread : io) thread->stop();
  disk_thread.stop();
  maker.stop();
}

}  // namespace
}  // namespace barnabas::storage
