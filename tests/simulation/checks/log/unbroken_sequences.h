// I43: "A producer whose batches were all acknowledged up to here is not told that the next one is
// out of order, whichever leader it asks."
//
// Behind a batch that failed this is to be expected. For the first of those that are not
// acknowledged, sent again after all others have been answered, it means that the leader lacks what
// was acknowledged before: as one may that another one has replaced meanwhile (producer.h).

#pragma once

#include <cstdint>
#include <string>

#include "common/ids.h"
#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class UnbrokenSequences {
 public:
  struct Batch {
    std::string partition;
    ProducerId producer;
    int32_t first_sequence = 0;
    bool next = false;           // all before it are acknowledged
    bool alone = false;          // sent when all others had been answered
    bool to_old_leader = false;  // to one that had been replaced and did not know
  };

  explicit UnbrokenSequences(Findings& findings) : findings_(findings) {}

  // `words`: what was heard.
  void out_of_order(const Batch& batch, const std::string& words);

 private:
  Findings& findings_;
};

}  // namespace barnabas::simulation
