#include "tests/simulation/checks/log/unbroken_sequences.h"

#include <absl/strings/str_cat.h>

namespace barnabas::simulation {

void UnbrokenSequences::out_of_order(const Batch& batch, const std::string& words) {
  if (!batch.next || !batch.alone || batch.to_old_leader) return;
  findings_.report(
      "I43 each sequence once per producer, without gaps, across leader changes",
      absl::StrCat(batch.partition, ": sequence ", batch.first_sequence, " of producer ",
                   batch.producer.value(),
                   " is out of order although everything before it was acknowledged: ", words));
}

}  // namespace barnabas::simulation
