#include "broker/guard/guarded_disk.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <future>

#include "common/buffer_scope.h"
#include "common/net/event_loop.h"
#include "storage/disk/posix_disk.h"

namespace barnabas::broker {
namespace {

using std::chrono::milliseconds;
using storage::OpenMode;

// Opening a FIFO blocks in the kernel until release() opens its other end.
class GuardedDiskTest : public testing::Test {
 protected:
  GuardedDiskTest() {
    CHECK(::mkdtemp(directory_.data()) != nullptr);
    CHECK_EQ(::mkfifo(path("fifo").c_str(), 0600), 0);
  }

  std::string path(const std::string& name) const { return directory_ + "/" + name; }
  GuardedDisk& guarded(Duration limit) {
    guarded_.emplace(real(), limit).arm();
    return *guarded_;
  }
  // A call that was left behind may return after its test.
  static storage::Disk& real() {
    static auto* const disk = new storage::PosixDisk();
    return *disk;
  }
  std::future<absl::Status> begin_hanging_call() {
    return std::async(std::launch::async,
                      [this] { return guarded_->open(path("fifo"), OpenMode::kRead).status(); });
  }
  void release() { ::close(::open(path("fifo").c_str(), O_RDWR)); }
  absl::Status sync(storage::SyncSet set) {
    std::promise<absl::Status> synced;
    LoopThread thread("test");
    guarded_->sync(std::move(set), thread.loop(),
                   [&](absl::Status status) { synced.set_value(std::move(status)); });
    return synced.get_future().get();
  }

  std::string directory_ = testing::TempDir() + "/guarded-XXXXXX";
  std::optional<GuardedDisk> guarded_;
};

TEST_F(GuardedDiskTest, ASoundDiskWorksAsWithoutTheGuard) {
  GuardedDisk& disk = guarded(std::chrono::hours(1));
  ASSERT_TRUE(disk.make_directories(path("a/b")).ok());
  const storage::FilePtr file = *disk.open(path("a/b/file"), OpenMode::kCreate);
  ASSERT_TRUE(file->write(0, {"one ", "two ", "three"}).ok());
  ASSERT_TRUE(file->truncate(7).ok());
  EXPECT_TRUE(sync({{file}, {path("a/b")}}).ok());
  EXPECT_TRUE(disk.sync_and_wait({{file}, {}}).ok());
  EXPECT_EQ(file->size(), 7u);

  std::string bytes(5, '.');
  EXPECT_EQ(*file->read(4, absl::MakeSpan(bytes)), 3u);
  EXPECT_EQ(bytes, "two..");
  EXPECT_EQ(*disk.read_uncached(path("a/b/file"), 0, absl::MakeSpan(bytes)), 5u);
  EXPECT_EQ(bytes, "one t");

  ASSERT_TRUE(disk.rename(path("a/b/file"), path("a/moved")).ok());
  EXPECT_THAT(*disk.list(path("a")), testing::ElementsAre("b", "moved"));
  EXPECT_TRUE(absl::IsNotFound(disk.unlink(path("a/b/file"))));
  ASSERT_TRUE(disk.remove_directory(path("a")).ok());
  EXPECT_FALSE(disk.exists(path("a")));
}

TEST_F(GuardedDiskTest, AWriteTakesPiecesOfAFrameAndOthersInOrder) {
  const storage::FilePtr file =
      *guarded(std::chrono::hours(1)).open(path("file"), OpenMode::kCreate);
  const Buffer frame = Buffer::own("header records");
  {
    const BufferScope scope(frame);
    ASSERT_TRUE(file->write(0, {"stamp ", "", frame.view().substr(7), "!"}).ok());
  }
  EXPECT_EQ(*storage::read_file(real(), path("file")), "stamp records!");
  EXPECT_EQ(frame.owner().use_count(), 1);
}

TEST_F(GuardedDiskTest, AfterACallHasHungNoCallReachesTheDisk) {
  GuardedDisk& disk = guarded_.emplace(real(), milliseconds(100));
  const storage::FilePtr file = *disk.open(path("file"), OpenMode::kCreate);
  disk.arm();
  const absl::Status hung = disk.open(path("fifo"), OpenMode::kRead).status();
  EXPECT_TRUE(absl::IsInternal(hung));
  EXPECT_THAT(std::string(hung.message()), testing::HasSubstr("the disk hangs"));

  release();
  EXPECT_EQ(file->write(0, {"late"}), hung);
  EXPECT_EQ(disk.unlink(path("file")), hung);
  EXPECT_EQ(sync({{file}, {}}), hung);
  EXPECT_EQ(disk.give_up(absl::InternalError("a later cause")), hung);
  EXPECT_EQ(*storage::read_file(real(), path("file")), "");
}

TEST_F(GuardedDiskTest, ReadsThatRunAsOneOperationFillTheCallersMemory) {
  GuardedDisk& disk = guarded(std::chrono::hours(1));
  const storage::FilePtr file = *storage::write_file(disk, path("file"), "bytes");
  const auto bytes = std::make_shared<std::string>(5, '.');
  const absl::Status ran = file->run_reads([bytes, guarded = file.get()](const storage::File& own) {
    EXPECT_NE(&own, guarded) << "each read would be handed to another thread, and copied";
    EXPECT_TRUE(own.read(0, absl::MakeSpan(*bytes)).ok());
  });
  EXPECT_TRUE(ran.ok());
  EXPECT_EQ(*bytes, "bytes");
}

TEST_F(GuardedDiskTest, ReadsThatHangAreAbandoned) {
  GuardedDisk& disk = guarded_.emplace(real(), milliseconds(100));
  const storage::FilePtr file = *disk.open(path("file"), OpenMode::kCreate);
  disk.arm();
  std::promise<void> resume;
  const absl::Status hung =
      file->run_reads([resumed = resume.get_future()](const storage::File&) { resumed.wait(); });
  resume.set_value();
  EXPECT_THAT(std::string(hung.message()), testing::HasSubstr("the disk hangs"));
}

TEST_F(GuardedDiskTest, TheCallerOfAHungCallCanUseAnotherDisk) {
  EXPECT_FALSE(guarded(milliseconds(100)).open(path("fifo"), OpenMode::kRead).ok());
  EXPECT_TRUE(guarded(std::chrono::seconds(30)).make_directories(path("other")).ok());
  release();
}

TEST_F(GuardedDiskTest, ACallKeepsWaitingWhileSyncsReturn) {
  constexpr Duration kLimit = std::chrono::seconds(1);
  guarded(kLimit);
  std::future<absl::Status> call = begin_hanging_call();
  for (int i = 0; i < 150; ++i) {
    // It returns at once, however busy the machine's disk is.
    ASSERT_TRUE(storage::sync_directory(real(), path("missing")).ok());
    ASSERT_EQ(call.wait_for(kLimit / 100), std::future_status::timeout);
  }
  release();
  EXPECT_TRUE(call.get().ok());
}

TEST_F(GuardedDiskTest, GivingUpReleasesAWaitingCall) {
  GuardedDisk& disk = guarded(std::chrono::hours(1));
  std::future<absl::Status> call = begin_hanging_call();
  ASSERT_EQ(call.wait_for(milliseconds(100)), std::future_status::timeout);
  disk.give_up(absl::UnavailableError("no sync returns")).IgnoreError();
  EXPECT_EQ(call.get(), absl::InternalError("no sync returns"));
  release();
}

}  // namespace
}  // namespace barnabas::broker
