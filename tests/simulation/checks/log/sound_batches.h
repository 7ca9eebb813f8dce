// I39, beyond the atlas: "Where two replicas that serve both hold a batch at an offset, written in
// the same epoch and not visibly damaged, it is the same batch." Disks that lose and change what
// they had may leave holes and wrong checksums; they must not leave two truths.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>

#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class SoundBatches {
 public:
  explicit SoundBatches(Findings& findings) : findings_(findings) {}

  // What the files of `replica` hold of `partition`, batch behind batch. What a reader would see to
  // be damaged does not count: a wrong checksum, or an offset that does not follow, and all behind.
  void holds(const std::string& partition, const std::string& replica, std::string_view content);
  uint64_t compared() const { return compared_; }

 private:
  struct Held {
    std::string replica;
    std::string bytes;
  };
  Findings& findings_;
  std::map<std::tuple<std::string, int64_t, int32_t>, Held> first_;
  uint64_t compared_ = 0;
};

}  // namespace barnabas::simulation
