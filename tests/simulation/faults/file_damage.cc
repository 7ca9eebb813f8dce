#include "tests/simulation/faults/file_damage.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <map>

namespace barnabas::simulation {
namespace {

constexpr uint64_t kZeroedBytes = 512;
constexpr uint32_t kSegmentPercent = 35;

using FilesByKind = std::map<std::string, std::vector<std::string>>;

void list_by_kind(storage::MemoryDisk& disk, const std::string& directory, FilesByKind& files) {
  for (const std::string& name : disk.list(directory).value_or(std::vector<std::string>())) {
    const std::string path = absl::StrCat(directory, "/", name);
    if (disk.list(path).ok()) {
      list_by_kind(disk, path, files);
    } else if (const auto file = disk.open(path, storage::OpenMode::kRead);
               file.ok() && (*file)->size() > 0) {
      const bool numbered = name[0] >= '0' && name[0] <= '9';
      files[numbered ? name.substr(name.find('.')) : name].push_back(path);
    }
  }
}

}  // namespace

const char* to_string(FileDamage damage) {
  constexpr const char* kDamageNames[] = {"bad bit", "zeroed block", "cut tail", "missing"};
  return kDamageNames[static_cast<int>(damage)];
}

std::string pick_file(storage::MemoryDisk& disk, const std::string& directory,
                      const std::string& suffix, Random& random) {
  FilesByKind files;
  list_by_kind(disk, directory, files);
  std::erase_if(files, [&](const auto& entry) { return !entry.first.ends_with(suffix); });
  if (files.empty()) return "";
  auto kind = files.find(".log");
  if (kind == files.end() || !random.chance(kSegmentPercent)) {
    kind = std::next(files.begin(), static_cast<std::ptrdiff_t>(random.below(files.size())));
  }
  return kind->second[random.below(kind->second.size())];
}

uint64_t damage_file(storage::MemoryDisk& disk, const std::string& path, FileDamage damage,
                     Random& random) {
  const std::string content = storage::read_file(disk, path).value_or("");
  // Segments and journals end in zeros that hold nothing.
  const uint64_t used = content.find_last_not_of('\0') + 1;
  // Half of the damage is near the end, where the latest writes are.
  const uint64_t span = random.chance(50) ? used : std::min<uint64_t>(used, 2 * kZeroedBytes);
  uint64_t at = span == 0 ? 0 : used - 1 - random.below(span);
  switch (damage) {
    case FileDamage::kBadBit:
      disk.flip_bit(path, at, static_cast<int>(random.below(8)));
      break;
    case FileDamage::kZeroedBlock:
      at -= at % kZeroedBytes;
      for (uint64_t i = at; i < std::min(at + kZeroedBytes, used); ++i) {
        for (int bit = 0; bit < 8; ++bit) {
          if ((content[i] >> bit & 1) != 0) disk.flip_bit(path, i, bit);
        }
      }
      break;
    case FileDamage::kCutTail:
      disk.cut_tail(path, content.size() - at);
      break;
    case FileDamage::kMissing:
      disk.unlink(path).IgnoreError();  // fails on a disk without power
      return 0;
  }
  return at;
}

}  // namespace barnabas::simulation
