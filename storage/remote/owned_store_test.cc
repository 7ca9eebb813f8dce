#include "storage/remote/owned_store.h"

#include <gtest/gtest.h>

#include "storage/remote/file_store.h"
#include "storage/remote/testing/contract.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::storage {
namespace {

class OwnedStoreTest : public testing::Test {
 protected:
  OwnedStoreTest() { EXPECT_TRUE(disk_->make_directories("/mnt").ok()); }

  void unmount() {
    ASSERT_TRUE(disk_->rename("/mnt", "/away").ok());
    ASSERT_TRUE(disk_->make_directories("/mnt").ok());
  }

  const std::shared_ptr<MemoryDisk> disk_ = std::make_shared<MemoryDisk>();
  const std::unique_ptr<Random> random_ = seeded_random(1);
  const std::unique_ptr<ObjectStore> files_ =
      make_file_store([this] { return disk_; }, "/mnt", *random_);
  OwnedStore store_{*files_, Uuid::make(*random_)};
};

TEST_F(OwnedStoreTest, AClaimLeavesOnlyTheMarkerOfItsOwner) {
  EXPECT_TRUE(absl::IsFailedPrecondition(store_.check()));
  ASSERT_EQ(store_.claim(), absl::OkStatus());
  EXPECT_EQ(list_all(*files_).size(), 1U);
  EXPECT_TRUE(absl::IsFailedPrecondition(OwnedStore(*files_, Uuid::make(*random_)).check()));
  EXPECT_EQ(store_.put("a/b.log", ObjectBody::of("x")), absl::OkStatus());
  EXPECT_EQ(store_.list("a/").value().objects.size(), 1U);
  EXPECT_EQ(store_.remove({"a/b.log"}), absl::OkStatus());
  EXPECT_TRUE(absl::IsNotFound(store_.get("a/b.log", 0, 1).status()));
}

TEST_F(OwnedStoreTest, AStoreThatCannotBeReadIsNotClaimed) {
  disk_->fail_reads("probe");
  EXPECT_TRUE(absl::IsUnavailable(store_.claim()));
  EXPECT_TRUE(absl::IsFailedPrecondition(store_.check()));
}

TEST_F(OwnedStoreTest, AnEmptyMountPointTakesNothingAndDeniesNoObject) {
  ASSERT_EQ(store_.claim(), absl::OkStatus());
  unmount();
  for (const absl::Status& status :
       {store_.put("a.log", ObjectBody::of("x")), store_.get("a.log", 0, 1).status(),
        store_.list("").status(), store_.remove({"a.log"})}) {
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  }
  EXPECT_TRUE(disk_->list("/mnt")->empty());
}

TEST_F(OwnedStoreTest, ALostMarkerIsWrittenAgainOnlyBesideAWitness) {
  ASSERT_EQ(store_.claim(), absl::OkStatus());
  ASSERT_EQ(store_.put("a/b.log", ObjectBody::of("x")), absl::OkStatus());
  EXPECT_EQ(store_.refresh(), absl::OkStatus());
  ASSERT_TRUE(disk_->remove_directory("/mnt/owners").ok());
  EXPECT_TRUE(OwnedStore::lacks_marker(store_.refresh()));
  EXPECT_TRUE(OwnedStore::lacks_marker(store_.repair({"a/other.log"})));
  EXPECT_EQ(store_.repair({"a/other.log", "a/b.log"}), absl::OkStatus());
  EXPECT_EQ(store_.check(), absl::OkStatus());

  unmount();
  EXPECT_TRUE(OwnedStore::lacks_marker(store_.repair({"a/b.log"})));
  EXPECT_TRUE(disk_->list("/mnt")->empty());
}

TEST_F(OwnedStoreTest, OtherFailedPreconditionsAreNoMissingMarker) {
  ASSERT_EQ(store_.claim(), absl::OkStatus());
  ASSERT_TRUE(disk_->rename("/mnt", "/away").ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(store_.check()));
  EXPECT_FALSE(OwnedStore::lacks_marker(store_.check()));
}

TEST_F(OwnedStoreTest, APutFailsIfTheMarkerGoesMeanwhile) {
  ASSERT_EQ(store_.claim(), absl::OkStatus());
  const ObjectBody body{1, [&](uint64_t, absl::Span<char> into) {
                          into[0] = 'x';
                          return disk_->remove_directory("/mnt/owners");
                        }};
  EXPECT_TRUE(absl::IsFailedPrecondition(store_.put("a.log", body)));
}

}  // namespace
}  // namespace barnabas::storage
