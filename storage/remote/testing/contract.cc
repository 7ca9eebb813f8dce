#include "storage/remote/testing/contract.h"

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "common/random.h"

namespace barnabas::storage {
namespace {

using Model = std::map<std::string, std::string>;

std::vector<ObjectEntry> entries_in(const Model& model, const std::string& folder) {
  std::vector<ObjectEntry> entries;
  for (const auto& [key, bytes] : model) {
    if (key.starts_with(folder)) entries.push_back({key, bytes.size()});
  }
  return entries;
}

// The same for each put() of a key.
std::string bytes_of(const std::string& key) {
  const auto random = seeded_random(1)->fork(key);
  std::string bytes(1 + random->below(random->chance(30) ? 3 : 3000), '\0');
  for (char& byte : bytes) byte = static_cast<char>(random->next());
  return bytes;
}

void check_read(ObjectStore& store, const Model& model, const std::string& key, Random& random) {
  const std::string bytes = bytes_of(key);
  const uint64_t at = random.chance(30) ? 0 : random.below(bytes.size() + 2);
  const size_t rest = bytes.size() - std::min(at, bytes.size() - 1);
  const size_t size = random.chance(50) ? rest + random.below(2) : 1 + random.below(rest);
  const absl::StatusOr<std::string> got = store.get(key, at, size);
  if (!model.contains(key)) {
    EXPECT_TRUE(absl::IsNotFound(got.status())) << got.status();
  } else if (at + size > bytes.size()) {
    EXPECT_TRUE(absl::IsOutOfRange(got.status())) << got.status();
  } else {
    ASSERT_TRUE(got.ok()) << got.status();
    EXPECT_TRUE(*got == bytes.substr(at, size)) << key << " at " << at;
  }
}

void check_folders(ObjectStore& store, const Model& model, const std::string& folder) {
  const absl::StatusOr<std::vector<std::string>> listed = store.list_folders(folder);
  ASSERT_TRUE(listed.ok()) << listed.status();
  for (const ObjectEntry& entry : entries_in(model, folder)) {
    const size_t slash = entry.key.find('/', folder.size());
    if (slash == entry.key.npos) continue;
    EXPECT_EQ(std::ranges::count(*listed, entry.key.substr(0, slash + 1)), 1) << entry.key;
  }
  for (const std::string& one : *listed) {
    EXPECT_TRUE(one.starts_with(folder) && one.find('/', folder.size()) == one.size() - 1) << one;
  }
}

char pattern_at(uint64_t at) { return static_cast<char>(at * 31 + at / 251); }

}  // namespace

std::vector<ObjectEntry> list_all(ObjectStore& store, const std::string& folder) {
  std::vector<ObjectEntry> all;
  std::string token;
  do {
    const absl::StatusOr<ObjectPage> page = store.list(folder, token);
    EXPECT_TRUE(page.ok()) << page.status();
    if (!page.ok()) break;
    EXPECT_LE(page->objects.size(), kMaxObjectsPerCall);
    all.insert(all.end(), page->objects.begin(), page->objects.end());
    token = page->next;
  } while (!token.empty());
  std::ranges::sort(all);
  return all;
}

void check_random_calls(ObjectStore& store, uint64_t seed) {
  // Some names begin with others.
  const std::vector<std::string> folders = {"", "a/", "a/b/", "a-b/", "ab/", "topic=x_Y/0/"};
  const std::vector<std::string> names = {"a.log", "a.log.1", "b.x", "-=_.X"};
  const auto random = seeded_random(seed);
  const auto any_folder = [&] { return folders[random->below(folders.size())]; };
  const auto any_key = [&] {
    const std::string folder = any_folder();
    return folder + names[random->below(names.size())];
  };
  Model model;
  for (int step = 0; step < 300 && !testing::Test::HasFailure(); ++step) {
    SCOPED_TRACE(absl::StrCat("seed ", seed, ", step ", step));
    const std::string key = any_key();
    const uint64_t call = random->below(10);
    if (call < 3) {
      model[key] = bytes_of(key);
      ASSERT_EQ(store.put(key, ObjectBody::of(model[key])), absl::OkStatus());
    } else if (call < 8) {
      check_read(store, model, key, *random);
    } else if (call < 9) {
      const std::string folder = any_folder();
      EXPECT_TRUE(list_all(store, folder) == entries_in(model, folder)) << folder;
      check_folders(store, model, folder);
    } else {
      const std::vector<std::string> keys = {key, any_key()};
      ASSERT_EQ(store.remove(keys), absl::OkStatus());
      for (const std::string& removed : keys) model.erase(removed);
    }
  }
}

void check_many_objects(ObjectStore& store) {
  Model model;
  std::vector<std::string> keys;
  for (size_t i = 0; i < kMaxObjectsPerCall + 20; ++i) {
    keys.push_back(absl::StrCat("many/", i % 7, i % 3 == 0 ? "/" : "-", i, ".log"));
    model[keys.back()] = "x";
    ASSERT_EQ(store.put(keys.back(), ObjectBody::of("x")), absl::OkStatus());
  }
  EXPECT_TRUE(list_all(store, "many/") == entries_in(model, ""));
  keys.resize(kMaxObjectsPerCall);
  ASSERT_EQ(store.remove(keys), absl::OkStatus());
  for (const std::string& key : keys) model.erase(key);
  EXPECT_TRUE(list_all(store, "many/") == entries_in(model, ""));
}

void check_streamed_bodies(ObjectStore& store) {
  constexpr uint64_t kSize = (uint64_t{3} << 20) + 17;
  uint64_t readable = UINT64_MAX;
  uint64_t taken = 0;
  const ObjectBody body{kSize, [&](uint64_t at, absl::Span<char> into) {
                          EXPECT_LE(into.size(), size_t{1} << 20);
                          taken += into.size();
                          if (taken > readable) return absl::NotFoundError("the segment is gone");
                          for (char& byte : into) byte = pattern_at(at++);
                          return absl::OkStatus();
                        }};
  ASSERT_EQ(store.put("whole.log", body), absl::OkStatus());
  const absl::StatusOr<std::string> got = store.get("whole.log", 0, kSize);
  ASSERT_TRUE(got.ok()) << got.status();
  for (uint64_t at = 0; at < kSize; ++at) {
    if ((*got)[at] != pattern_at(at)) FAIL() << "another byte at " << at;
  }

  // At the start, and at the end of the store's last pass over the body.
  for (const uint64_t limit : {uint64_t{0}, taken - 1}) {
    readable = limit;
    taken = 0;
    const absl::Status cut = store.put("cut.log", body);
    EXPECT_TRUE(absl::IsAborted(cut)) << cut;
    EXPECT_TRUE(absl::IsNotFound(store.get("cut.log", 0, 1).status()));
  }
  EXPECT_TRUE(list_all(store) == (std::vector<ObjectEntry>{{"whole.log", kSize}}));
}

}  // namespace barnabas::storage
