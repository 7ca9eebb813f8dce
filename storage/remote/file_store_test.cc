#include "storage/remote/file_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "common/uuid.h"
#include "storage/disk/posix_disk.h"
#include "storage/remote/testing/contract.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::storage {
namespace {

using testing::HasSubstr;

class FileStoreTest : public testing::Test {
 protected:
  FileStoreTest() {
    EXPECT_TRUE(disk_.make_directories("/store").ok());
    EXPECT_TRUE(sync_directory(disk_, "/").ok());
  }

  const MakeDisk same_disk_ = [disk = std::make_shared<MemoryDisk>()] { return disk; };
  MemoryDisk& disk_ = static_cast<MemoryDisk&>(*same_disk_());
  std::unique_ptr<Random> random_ = seeded_random(1);
  std::unique_ptr<ObjectStore> store_ = make_file_store(same_disk_, "/store/", *random_);
};

TEST_F(FileStoreTest, RandomCallsMatchAMap) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const std::string directory = absl::StrCat("/store/", seed);
    ASSERT_TRUE(disk_.make_directories(directory).ok());
    check_random_calls(*make_file_store(same_disk_, directory, *random_), seed);
  }
}

class RealFileStoreTest : public testing::Test {
 protected:
  RealFileStoreTest() { EXPECT_TRUE(disk_.make_directories(root_).ok()); }
  ~RealFileStoreTest() override { EXPECT_TRUE(disk_.remove_directory(root_).ok()); }

  PosixDisk disk_;
  const std::string root_ = testing::TempDir() + "/" + Uuid::make(*system_random()).text();
  const std::unique_ptr<ObjectStore> store_ =
      make_file_store([] { return std::make_shared<PosixDisk>(); }, root_, *seeded_random(1),
                      [](const std::string& path) { return ::rmdir(path.c_str()) == 0; });
};

TEST_F(RealFileStoreTest, RandomCallsMatchAMap) { check_random_calls(*store_, 1); }

TEST_F(RealFileStoreTest, FilesAndFoldersOfOtherProgramsAreSkipped) {
  for (const char* name : {"/lost+found", "/backup.old"}) {
    ASSERT_TRUE(disk_.make_directories(root_ + name).ok());
  }
  for (const char* name : {"/.nfs0001", "/a b.log", "/README", "/a.log"}) {
    ASSERT_TRUE(write_file(disk_, root_ + name, "x").ok());
  }
  EXPECT_TRUE(list_all(*store_) == (std::vector<ObjectEntry>{{"a.log", 1}}));
}

TEST_F(RealFileStoreTest, RemovingTheLastObjectRemovesItsFoldersButNotTheOutermost) {
  for (const char* key : {"owner/topic/0/a.log", "owner/topic/1/a.log", "owner/topic/1/b.log"}) {
    ASSERT_TRUE(store_->put(key, ObjectBody::of("x")).ok());
  }
  ASSERT_TRUE(store_->remove({"owner/topic/0/a.log", "owner/topic/1/a.log"}).ok());
  EXPECT_EQ(*disk_.list(root_ + "/owner/topic"), std::vector<std::string>{"1"});
  EXPECT_EQ(list_all(*store_).size(), 1U);
  ASSERT_TRUE(store_->remove({"owner/topic/1/b.log"}).ok());
  EXPECT_FALSE(disk_.exists(root_ + "/owner/topic"));
  EXPECT_TRUE(disk_.exists(root_ + "/owner"));
}

TEST_F(FileStoreTest, ListsAndRemovesManyObjects) { check_many_objects(*store_); }

TEST_F(FileStoreTest, StreamsBodies) { check_streamed_bodies(*store_); }

TEST_F(FileStoreTest, APowerCutLeavesAWholeObjectOrNoneAndKeepsWhatWasAcknowledged) {
  const std::string bytes(300'000, 'x');
  int acknowledged = 0;
  int leftovers = 0;
  for (uint64_t round = 0; round < 200; ++round) {
    const std::string folder = absl::StrCat("round-", round, "/");
    const std::string key = folder + "0/a.log";
    disk_.power_off_after(1 + round % 10);
    const bool is_stored = store_->put(key, ObjectBody::of(bytes)).ok();
    disk_.crash(*random_);
    acknowledged += is_stored ? 1 : 0;
    const absl::StatusOr<std::string> got = store_->get(key, 0, bytes.size());
    ASSERT_TRUE(got.ok() ? *got == bytes : !is_stored && absl::IsNotFound(got.status()))
        << round << ": " << got.status();

    std::vector<std::string> keys;
    for (const ObjectEntry& entry : list_all(*store_, folder)) keys.push_back(entry.key);
    leftovers += std::ssize(keys) > (got.ok() ? 1 : 0) ? 1 : 0;
    ASSERT_TRUE(store_->remove(keys).ok());
    disk_.crash(*random_);
    ASSERT_TRUE(disk_.list("/store/" + folder + "0").value_or(std::vector<std::string>()).empty());
  }
  EXPECT_GT(acknowledged, 0);
  EXPECT_GT(leftovers, 0);
}

TEST_F(FileStoreTest, AMissingDirectoryIsNeitherCreatedNorTakenForEmpty) {
  const auto store = make_file_store(same_disk_, "/mnt/absent", *random_);
  for (const absl::Status& status :
       {store->put("a/b.log", ObjectBody::of("x")), store->get("a/b.log", 0, 1).status(),
        store->list("a/").status(), store->remove({"a/b.log"})}) {
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    EXPECT_THAT(status.ToString(), HasSubstr("file:///mnt/absent/a/"));
  }
  EXPECT_FALSE(disk_.exists("/mnt"));
}

TEST_F(FileStoreTest, DiskErrorsSayNothingAboutAnObject) {
  ASSERT_TRUE(store_->put("a.log", ObjectBody::of("x")).ok());
  disk_.fail_reads("a.log");
  EXPECT_TRUE(absl::IsUnavailable(store_->get("a.log", 0, 1).status()));
  disk_.fail_syncs(1);
  EXPECT_TRUE(absl::IsUnavailable(store_->put("b.log", ObjectBody::of("x"))));
  disk_.set_capacity(10'000);
  EXPECT_TRUE(
      absl::IsResourceExhausted(store_->put("c.log", ObjectBody::of(std::string(20'000, 'x')))));
  EXPECT_EQ(list_all(*store_).size(), 1U);
}

TEST_F(FileStoreTest, BadArgumentsChangeNothing) {
  const uint64_t before = disk_.changes();
  for (const std::string& key : std::vector<std::string>{
           "", "a", "a/", "/a.log", "../a.log", "a/../b.log", "a//b.log", ".log", "a.b/c.log",
           "a b.log", "a<b.log", std::string(kMaxObjectNameBytes, 'x') + ".log"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(store_->put(key, ObjectBody::of("x")))) << key;
    EXPECT_TRUE(absl::IsInvalidArgument(store_->get(key, 0, 1).status())) << key;
    EXPECT_TRUE(absl::IsInvalidArgument(store_->remove({"good.log", key}))) << key;
  }
  for (const absl::Status& status :
       {store_->put("a.log", ObjectBody::of("")), store_->put("a.log", {kMaxObjectBytes + 1, {}}),
        store_->get("a.log", 0, 0).status(), store_->get("a.log", UINT64_MAX, 1).status(),
        store_->get("a.log", 0, kMaxObjectReadBytes + 1).status(), store_->list("a").status(),
        store_->list("../").status(),
        store_->remove(std::vector<std::string>(kMaxObjectsPerCall + 1, "a.log"))}) {
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  }
  EXPECT_EQ(disk_.changes(), before);
}

}  // namespace
}  // namespace barnabas::storage
