#include "tests/simulation/damage/damage.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <array>
#include <set>

namespace barnabas::simulation {

std::string Damage::text() const {
  constexpr std::array kNames = {"bit", "zeros", "cut", "missing"};
  return absl::StrCat(path, " ", kNames.at(static_cast<size_t>(kind)), " at ", at, ".", bit);
}

uint64_t Damage::end() const {
  return kind == Kind::kBit ? at + 1 : kind == Kind::kZeros ? at + kZeroBytes : UINT64_MAX;
}

void Damage::apply(storage::MemoryDisk& disk) const {
  if (kind == Kind::kMissing) {
    CHECK(disk.unlink(path).ok());
    return;
  }
  std::string bytes = storage::read_file(disk, path).value();
  if (kind == Kind::kBit) bytes.at(at) = static_cast<char>(bytes.at(at) ^ (1 << bit));
  if (kind == Kind::kCut) bytes.resize(at);
  for (uint64_t i = at; kind == Kind::kZeros && i < std::min(end(), bytes.size()); ++i) {
    bytes[i] = 0;
  }
  CHECK(storage::replace_file(disk, path, bytes).ok());
}

std::string trial_of(int replicas, Ending ending, const Damage& damage,
                     const std::string& removed_suffix) {
  DamageTrial trial(replicas);
  trial.end(ending);
  damage.apply(trial.disk());
  for (const std::string& path : trial.files()) {
    if (removed_suffix.empty() || !path.ends_with(removed_suffix)) continue;
    Damage{path, Damage::Kind::kMissing}.apply(trial.disk());
  }
  std::set<Offset> may_lose;
  for (const auto& [offset, batch] : trial.batches()) {
    if (replicas == 1 && batch.path == damage.path && batch.position < damage.end() &&
        damage.at < batch.position + batch.bytes.size()) {
      may_lose.insert(offset);
    }
  }
  // Above the recovery point, zeros and cuts at the end of the log look like a torn write.
  const bool may_cut = ending != Ending::kCleanStop && damage.kind != Damage::Kind::kBit;
  trial.start();
  if (std::string wrong = trial.judge(may_lose, may_cut); !wrong.empty()) return wrong;
  if (replicas > 1) return "";
  // Gaps are not stored, so each start must find them again.
  trial.end(Ending::kKill);
  trial.start();
  const std::string wrong = trial.judge(may_lose);
  return wrong.empty() ? "" : "at the second start: " + wrong;
}

}  // namespace barnabas::simulation
