#include "storage/disk/file_sync.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>

namespace barnabas::storage {
namespace {

// A clean stop syncs what a flush round is syncing at the same time.
TEST(FileSync, P13_ASyncRequestedDuringAFailingSyncFailsToo) {
  FileSync file;
  std::promise<void> asking;
  std::promise<void> ran;
  std::future<void> has_run = ran.get_future();
  std::future<absl::Status> second;
  const absl::Status first = file.run([&] {
    second = std::async(std::launch::async, [&] {
      asking.set_value();
      return file.run([&] {
        ran.set_value();
        return absl::OkStatus();
      });
    });
    asking.get_future().wait();
    EXPECT_EQ(has_run.wait_for(std::chrono::milliseconds(20)), std::future_status::timeout);
    return absl::InternalError("EIO");
  });
  EXPECT_TRUE(absl::IsInternal(first)) << first;
  EXPECT_EQ(second.get(), first);
  EXPECT_EQ(file.run([] { return absl::OkStatus(); }), first);
}

}  // namespace
}  // namespace barnabas::storage
