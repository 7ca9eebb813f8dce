// Makes one attempt to write dead letters: checks the topic, reads the records and produces them.

#pragma once

#include <absl/functional/any_invocable.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/share/delivery/share_partition.h"
#include "broker/share/service/links.h"

namespace barnabas::share {

struct DeadLetterJob {
  std::shared_ptr<partition::Partition> source;
  std::string group;
  std::string topic;  // the dead letter topic; empty: the group no longer has one
  bool copy = false;
  std::vector<DeadLetters> letters;  // not empty
  bool creates_topic = false;        // if it is missing
};

struct DeadLetterOutcome {
  std::vector<DeadLetters> letters;  // the letters that the attempt covered; never empty
  std::string error;                 // for the operator; empty: the letters may be retired
  int64_t gaps = 0;  // offsets among them that hold no record, and so got no dead letter
  // Set if the first record has not arrived from the object store: where the local log begins.
  std::optional<int64_t> local_start{};
};

// Call on the loop of `links`. `done` runs there, possibly before this returns.
void write_dead_letters(const std::shared_ptr<Links>& links, DeadLetterJob job,
                        absl::AnyInvocable<void(DeadLetterOutcome)> done);

}  // namespace barnabas::share
