#include "storage/disk/posix_file.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <random>
#include <vector>

namespace barnabas::storage {
namespace {

constexpr uint64_t kMebibyte = uint64_t{1} << 20;

// Misses each MiB of [from, to). Returns the MiB that are to be evicted.
std::vector<uint64_t> evicted_by(ColdScan& scan, uint64_t from, uint64_t to) {
  std::vector<uint64_t> evicted;
  for (uint64_t at = from; at < to; ++at) {
    const ColdScan::Range range = scan.on_miss(at * kMebibyte, kMebibyte);
    for (uint64_t byte = range.from; byte < range.to; byte += kMebibyte) {
      evicted.push_back(byte / kMebibyte);
    }
  }
  return evicted;
}

TEST(ColdScan, EvictsWhatALongScanHasLoadedAndKeepsWhatLiesBeforeIt) {
  ColdScan scan;
  const std::vector<uint64_t> evicted = evicted_by(scan, 10, 100);
  ASSERT_EQ(evicted.size(), 86u);
  EXPECT_EQ(evicted.front(), 10u);
  EXPECT_EQ(evicted.back(), 95u);
}

TEST(ColdScan, AShortScanEvictsNothing) {
  ColdScan scan;
  EXPECT_TRUE(evicted_by(scan, 10, 26).empty());
}

TEST(ColdScan, KeepsAStretchThatWasCached) {
  ColdScan scan;
  EXPECT_EQ(evicted_by(scan, 0, 40).back(), 35u);
  EXPECT_EQ(evicted_by(scan, 80, 120).front(), 80u);
}

TEST(ColdScan, ASecondReaderEndsEviction) {
  ColdScan scan;
  EXPECT_FALSE(evicted_by(scan, 0, 40).empty());
  EXPECT_TRUE(evicted_by(scan, 0, 100).empty());
}

TEST(ColdScan, EvictsNoByteTwiceNorNearTheLastTwoMisses) {
  size_t evictions = 0;
  for (uint32_t seed = 0; seed < 200; ++seed) {
    std::mt19937_64 random(seed);
    ColdScan scan;
    uint64_t at = 0;
    uint64_t evicted_to = 0;
    for (int miss = 0; miss < 200; ++miss) {
      const uint64_t previous = at;
      at = random() % 20 == 0 ? random() % (1024 * kMebibyte) : at + random() % (8 * kMebibyte);
      const ColdScan::Range range = scan.on_miss(at, 1 + random() % (8 * kMebibyte));
      if (range.from == range.to) continue;
      ++evictions;
      ASSERT_LE(evicted_to, range.from) << seed;
      ASSERT_LT(range.from, range.to) << seed;
      ASSERT_LE(range.to + ColdScan::kStepBytes, std::min(at, previous)) << seed;
      evicted_to = range.to;
    }
  }
  EXPECT_GT(evictions, 1000u);
}

bool is_page_cached(const PosixFile& file, uint64_t at) {
  void* page = ::mmap(nullptr, 1, PROT_READ, MAP_SHARED, file.descriptor(), static_cast<off_t>(at));
  unsigned char cached = 0;
  EXPECT_EQ(::mincore(page, 1, &cached), 0);
  ::munmap(page, 1);
  return (cached & 1) != 0;
}

TEST(PosixFile, OnlyTheFirstColdScanIsEvicted) {
  constexpr uint64_t kSize = 24 * kMebibyte;
  std::string path = testing::TempDir() + "/scanned-XXXXXX";
  PosixFile file(::mkstemp(path.data()), 0, path);
  ::unlink(path.c_str());
  const std::string bytes(kSize, 'x');
  ASSERT_TRUE(file.write(0, {bytes}).ok());
  ASSERT_TRUE(file.sync_data().ok());
  file.evict_from_page_cache(0, kSize);
  const bool keeps_every_page = is_page_cached(file, 8 * kMebibyte);  // as tmpfs does

  for (const bool kept : {keeps_every_page, true}) {
    for (uint64_t at = 0; at < kSize; at += kMebibyte) file.load(at, kMebibyte);
    EXPECT_EQ(is_page_cached(file, 8 * kMebibyte), kept);
    EXPECT_TRUE(is_page_cached(file, kSize - kMebibyte));
  }
}

}  // namespace
}  // namespace barnabas::storage
