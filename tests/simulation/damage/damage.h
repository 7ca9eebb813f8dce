// Damage to one file, and a DamageTrial with it.

#pragma once

#include <cstdint>
#include <string>

#include "tests/simulation/damage/trial.h"

namespace barnabas::simulation {

struct Damage {
  enum class Kind { kBit, kZeros, kCut, kMissing };
  static constexpr uint64_t kZeroBytes = 512;

  std::string path;
  Kind kind = Kind::kBit;
  uint64_t at = 0;  // the byte with the bit, the start of the zeros, or the new size
  int bit = 0;

  std::string text() const;
  uint64_t end() const;
  void apply(storage::MemoryDisk& disk) const;
};

// Returns what breaks the promise about damage; empty if nothing does. The victim also loses its
// files that end in `removed_suffix`, which it must be able to rebuild.
std::string trial_of(int replicas, Ending ending, const Damage& damage,
                     const std::string& removed_suffix = "");

}  // namespace barnabas::simulation
