#include "common/shared_map.h"

#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <thread>
#include <vector>

#include "common/published.h"
#include "common/random.h"

namespace barnabas {
namespace {

using Numbers = SharedMap<uint64_t, int>;

TEST(SharedMap, EqualsAStandardMapWhileCopiesComeAndGo) {
  const auto random = seeded_random(5);
  std::vector<Numbers> maps(3);
  std::vector<std::map<uint64_t, int>> twins(3);
  for (int step = 0; step < 20'000; ++step) {
    const size_t at = random->below(3);
    Numbers& map = maps[at];
    std::map<uint64_t, int>& twin = twins[at];
    const uint64_t key = random->below(200);
    const uint64_t action = random->below(31);
    if (action == 30) {
      map = maps[key % 3];
      twin = twins[key % 3];
    } else if (action < 10) {
      map[key] += step;
      twin[key] += step;
    } else if (action < 15) {
      ASSERT_EQ(map.emplace(key, step), twin.emplace(key, step).second);
    } else {
      ASSERT_EQ(map.erase(key), twin.erase(key) > 0);
    }
    const uint64_t other = random->below(200);
    ASSERT_EQ(map.contains(other), twin.contains(other));
    ASSERT_EQ(map.find(other) != map.end(), twin.contains(other));
    ASSERT_EQ(map.lower_bound(other) - map.begin(),
              std::distance(twin.begin(), twin.lower_bound(other)));
    ASSERT_EQ(map.end() - map.upper_bound(other),
              std::distance(twin.upper_bound(other), twin.end()));
    if (step % 100 != 0) continue;
    for (size_t i = 0; i < maps.size(); ++i) ASSERT_TRUE(std::ranges::equal(maps[i], twins[i]));
  }
}

struct CountingLess {
  static inline size_t calls = 0;
  bool operator()(int a, int b) const {
    ++calls;
    return a < b;
  }
};

// The longest search, after ascending insertions and the erasure of the first half. Both would
// turn an unbalanced tree into a list.
size_t most_comparisons(int entries) {
  SharedMap<int, int, CountingLess> map;
  for (int key = 0; key < 2 * entries; ++key) map[key] = key;
  for (int key = 0; key < entries; ++key) map.erase(key);
  size_t most = 0;
  for (int key = entries; key < 2 * entries; ++key) {
    CountingLess::calls = 0;
    EXPECT_EQ(map.at(key), key);
    most = std::max(most, CountingLess::calls);
  }
  return most;
}

TEST(SharedMap, TenTimesTheEntriesAddAFewLevels) {
  EXPECT_LT(most_comparisons(5'000), 2 * most_comparisons(500));
}

TEST(SharedMap, AChangeOfACopyCopiesOneValue) {
  Numbers first;
  for (uint64_t key = 0; key < 1'000; ++key) first[key] = 1;
  Numbers second = first;
  *second.change(500) = 2;
  second.erase(1);
  EXPECT_EQ(second.change(1), nullptr);
  EXPECT_EQ(first.at(uint64_t{500}), 1);
  EXPECT_EQ(first.size(), 1'000U);
  size_t copied = 0;
  for (const auto& [key, value] : second) copied += &value != first.get(key);
  EXPECT_EQ(copied, 1U);
}

// For TSan too. Each version has ten consecutive keys.
TEST(Published, ReadersSeeWholeVersionsAndNoneOlderThanAnotherThreadHasSeen) {
  Numbers map;
  for (uint64_t key = 0; key < 10; ++key) map[key] = 0;
  Published<Numbers> published;
  published.set(map);
  std::atomic<uint64_t> seen = 0;
  std::atomic<bool> done = false;
  const auto read = [&] {
    while (!done) {
      const uint64_t before = seen;
      const auto version = published.get();
      const uint64_t first = version->begin()->first;
      EXPECT_GE(first, before);
      EXPECT_EQ(version->size(), 10U);
      EXPECT_TRUE(version->contains(first + 9));
      seen = first;
      std::this_thread::yield();
    }
  };
  std::vector<std::thread> readers;
  readers.reserve(3);
  for (int i = 0; i < 3; ++i) readers.emplace_back(read);
  for (uint64_t key = 0; key < 2'000; ++key) {
    map.erase(key);
    map[key + 10] = 0;
    published.set(map);
  }
  done = true;
  for (std::thread& reader : readers) reader.join();
  EXPECT_EQ(published.get()->begin()->first, 2'000U);
}

}  // namespace
}  // namespace barnabas
