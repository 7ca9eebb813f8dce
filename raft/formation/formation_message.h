// The messages of cluster formation (S5), as plain values.

#pragma once

#include <string>
#include <variant>
#include <vector>

#include "raft/core/message.h"

namespace barnabas::raft {

// Decided once, by all voters unanimously. It becomes the configuration at index 0.
struct FoundingConfiguration {
  std::string cluster_id;
  std::vector<VoterId> voters;  // sorted by node id
  friend bool operator==(const FoundingConfiguration&, const FoundingConfiguration&) = default;
};

enum class FormationState { kBlank, kPrepared, kFormed };

struct Introduction {
  FormationState state = FormationState::kBlank;
  FoundingConfiguration founding;      // empty while blank
  Endpoint endpoint = {};              // where the sender can be reached
  ConfigurationAt configuration = {};  // the newest that the sender knows; no voters: none
  // The sender's Options::min_level and max_level.
  int32_t min_level = 1;
  int32_t max_level = 1;
};
struct FormationPrepare {
  FoundingConfiguration founding;
};
struct FormationPrepared {
  FoundingConfiguration founding;
};
struct FormationFinal {
  FoundingConfiguration founding;
};

using FormationBody =
    std::variant<Introduction, FormationPrepare, FormationPrepared, FormationFinal>;

}  // namespace barnabas::raft
