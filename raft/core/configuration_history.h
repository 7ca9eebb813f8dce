// The configurations of one log: the base, which is in effect at the end of the compacted prefix,
// and those of later entries.
//
//   base (always committed) | entry 17: {1 2 3 4} | entry 40: {1 2 4}
//
// The newest is in effect, committed or not. Truncating its entry restores the previous one. A
// snapshot must carry the configuration in effect at its last entry.

#pragma once

#include <vector>

#include "raft/core/configuration.h"

namespace barnabas::raft {

class ConfigurationHistory {
 public:
  explicit ConfigurationHistory(ConfigurationAt base);

  const ConfigurationAt& latest() const { return held_.back(); }
  // The previous configuration, which matters until latest() commits. latest() if there is none.
  const ConfigurationAt& before_latest() const;
  // The configuration in effect at `index`, which must not be below the base.
  const ConfigurationAt& at(LogIndex index) const;

  // Adds the configuration of a newly appended entry. `index` must be above latest().
  void append(LogIndex index, Configuration configuration);
  // The log keeps [.., keep]; the base stays in any case.
  void truncate_above(LogIndex keep);
  // Drops the configurations that at() needs only for indexes below `index`.
  void compact(LogIndex index);
  void restart_behind(ConfigurationAt base);

 private:
  std::vector<ConfigurationAt> held_;  // ascending, the base first
};

}  // namespace barnabas::raft
