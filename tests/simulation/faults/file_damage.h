// Damage to one file of a broker's data directory.

#pragma once

#include <string>
#include <vector>

#include "common/random.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::simulation {

enum class FileDamage { kBadBit, kZeroedBlock, kCutTail, kMissing };
const char* to_string(FileDamage damage);

// One of the non-empty files below `directory`; empty if there is none. Each kind of file is as
// likely as another, however many files it has, except that segments get a larger share.
// Only names that end with `suffix` count.
std::string pick_file(storage::MemoryDisk& disk, const std::string& directory,
                      const std::string& suffix, Random& random);

// Returns the first position that changed.
uint64_t damage_file(storage::MemoryDisk& disk, const std::string& path, FileDamage damage,
                     Random& random);

}  // namespace barnabas::simulation
