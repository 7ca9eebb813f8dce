// The metadata store on RocksDB, on a disk that is full: writes say so and change nothing, and when
// there is space again they succeed, without a restart (storage/disk/error_policy.h).
//
// The disk is a small tmpfs in a mount namespace of this process.

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <thread>

#include "storage/disk/error_policy.h"
#include "storage/kv/metadata_store.h"

namespace barnabas::storage {
namespace {

namespace fs = std::filesystem;
using Content = std::map<std::string, std::string>;

void write(const char* path, const std::string& text) { std::ofstream(path) << text; }

// As root at once, else as the root of a user namespace.
bool own_mounts() {
  const uid_t user = ::getuid();
  const gid_t group = ::getgid();
  if (::unshare(CLONE_NEWNS) != 0) {
    if (::unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0) return false;
    write("/proc/self/setgroups", "deny");
    write("/proc/self/uid_map", absl::StrCat("0 ", user, " 1"));
    write("/proc/self/gid_map", absl::StrCat("0 ", group, " 1"));
  }
  return ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0;
}

class RocksDbSpace : public ::testing::Test {
 protected:
  void SetUp() override {
    static const bool mounts = own_mounts();
    const char* base = std::getenv("TEST_TMPDIR");
    disk_ = absl::StrCat(base != nullptr ? base : "/tmp", "/small-disk");
    fs::create_directories(disk_);
    if (!mounts || ::mount("tmpfs", disk_.c_str(), "tmpfs", 0, "size=48m") != 0) {
      GTEST_SKIP() << "a tmpfs of its own needs a mount namespace";
    }
    mounted_ = true;
    open();
  }
  void TearDown() override {
    store_.reset();
    if (mounted_) ::umount(disk_.c_str());
  }
  void open() {
    store_.reset();
    auto store = open_rocksdb_store(disk_ + "/store");
    ASSERT_TRUE(store.ok()) << store.status();
    store_ = *std::move(store);
  }

  void fill_disk(size_t leave = 0) {
    std::ofstream filler(disk_ + "/filler", std::ios::binary | std::ios::app);
    const std::string page(4096, 'x');
    while (fs::space(disk_).available > leave && filler.write(page.data(), 4096) &&
           filler.flush()) {
    }
  }
  void make_room() { fs::remove(disk_ + "/filler"); }

  std::vector<StoreWrite> batch(int number) {
    return {{absl::StrCat("row ", number % 7),
             std::string(row_bytes_, static_cast<char>('a' + number % 26))},
            {"last", std::to_string(number)}};
  }
  absl::Status apply(int number) {
    const std::vector<StoreWrite> writes = batch(number);
    absl::Status status = store_->apply(writes, LogIndex{number}, Term{3});
    if (!status.ok()) return status;
    for (const StoreWrite& write : writes) expected_[write.key] = *write.value;
    return status;
  }
  // The number of the first batch that finds no space.
  int apply_until_full() {
    fill_disk();
    for (int number = static_cast<int>(store_->applied().value()) + 1; number < 1000; ++number) {
      const absl::Status status = apply(number);
      if (status.ok()) continue;
      EXPECT_EQ(action_of(status), DiskAction::kWaitForSpace) << status;
      return number;
    }
    ADD_FAILURE() << "the disk is never full";
    return 1000;
  }
  Content content() {
    Content out;
    const absl::Status status = store_->scan("", [&](std::string_view key, std::string_view value) {
      out[std::string(key)] = std::string(value);
    });
    EXPECT_TRUE(status.ok()) << status;
    return out;
  }

  std::string disk_;
  bool mounted_ = false;
  size_t row_bytes_ = 100'000;
  std::unique_ptr<MetadataStore> store_;
  Content expected_;
};

TEST_F(RocksDbSpace, AWriteWithoutSpaceSaysSoAndChangesNothingHoweverOftenItIsTried) {
  for (int number = 1; number < 10; ++number) ASSERT_TRUE(apply(number).ok());
  fill_disk();
  for (int again = 0; again < 10; ++again) {
    const absl::Status status = apply(10);
    EXPECT_EQ(action_of(status), DiskAction::kWaitForSpace) << status;
  }
  EXPECT_EQ(store_->applied(), LogIndex{9});
  EXPECT_EQ(content(), expected_);
  make_room();
  ASSERT_TRUE(apply(10).ok());
  EXPECT_EQ(content(), expected_);
}

// More than the reserve in one write: the disk says no in its midst, and the database is broken.
TEST_F(RocksDbSpace, AWriteThatRunsOutOfSpaceHalfWayIsNotThereAndSucceedsLater) {
  for (int number = 1; number < 10; ++number) ASSERT_TRUE(apply(number).ok());
  fill_disk(/*leave=*/size_t{9} << 20);
  row_bytes_ = size_t{16} << 20;
  for (int again = 0; again < 5; ++again) {
    const absl::Status status = apply(10);
    EXPECT_EQ(action_of(status), DiskAction::kWaitForSpace) << status;
    EXPECT_EQ(store_->applied(), LogIndex{9});
  }
  make_room();
  row_bytes_ = 100'000;
  ASSERT_TRUE(apply(10).ok());
  ASSERT_TRUE(apply(11).ok());
  EXPECT_EQ(content(), expected_);
  ASSERT_TRUE(store_->flush().ok());
  open();
  EXPECT_EQ(content(), expected_);
}

TEST_F(RocksDbSpace, WithSpaceAgainTheSameWriteSucceedsAndAllOfItSurvivesARestart) {
  for (int round = 0; round < 2; ++round) {
    const int refused = apply_until_full();
    make_room();
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    absl::Status status = apply(refused);
    while (!status.ok() && std::chrono::steady_clock::now() < deadline) {
      EXPECT_EQ(action_of(status), DiskAction::kWaitForSpace) << status;
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
      status = apply(refused);
    }
    ASSERT_TRUE(status.ok()) << status;
    for (int number = refused + 1; number < refused + 20; ++number) {
      ASSERT_TRUE(apply(number).ok()) << number;
    }
    ASSERT_TRUE(store_->flush().ok());
    EXPECT_EQ(store_->durable_applied(), store_->applied());
    EXPECT_EQ(content(), expected_);
    open();
    EXPECT_EQ(content(), expected_);
    EXPECT_EQ(store_->applied(), LogIndex{refused + 19});
  }
}

TEST_F(RocksDbSpace, AStoreThatIsLeftWithoutSpaceHoldsAfterwardsWhatItHadOrTheWholeLastWrite) {
  const int refused = apply_until_full();
  store_.reset();
  make_room();
  open();
  if (store_->applied() == LogIndex{refused}) {
    for (const StoreWrite& write : batch(refused)) expected_[write.key] = *write.value;
  } else {
    EXPECT_EQ(store_->applied(), LogIndex{refused - 1});
  }
  EXPECT_EQ(content(), expected_);
}

}  // namespace
}  // namespace barnabas::storage
