#include "tests/simulation/checks/groups/committed_offsets.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::simulation {

uint64_t CommittedOffsets::sent(const GroupPlace& place, Offset offset) {
  const uint64_t commit = ++now_;
  under_way_.emplace(commit, Commit{place, offset});
  known_[place].perhaps.emplace(commit, offset);
  return commit;
}

void CommittedOffsets::ended(uint64_t commit, Outcome outcome) {
  const auto found = under_way_.find(commit);
  if (found == under_way_.end()) return;
  Known& known = known_[found->second.place];
  if (outcome == Outcome::kCommitted) {
    // Whether one that was under way meanwhile came before the late one or after it, nobody knows.
    if (commit > known.went_back) {
      known.acknowledged = std::max(known.acknowledged, found->second.offset);
    }
    known.was_committed.insert(found->second.offset);
  }
  if (outcome != Outcome::kUnknown) known.perhaps.erase(commit);
  under_way_.erase(found);
}

Offset CommittedOffsets::acknowledged(const GroupPlace& place) const {
  const auto found = known_.find(place);
  return found == known_.end() ? kNoOffset : found->second.acknowledged;
}

void CommittedOffsets::told(const Question& question, Offset offset) {
  ++told_;
  Known& known = known_[question.place];
  // The answer may be older than what has been heard of a late commit since.
  const bool is_old = question.at < known.went_back;
  const bool was_committed = offset == kNoOffset || known.was_committed.count(offset) != 0;
  if (was_committed && (is_old || offset >= question.acknowledged)) {
    // What was told once is committed, whether its commit was ever answered or not.
    if (!is_old) known.acknowledged = std::max(known.acknowledged, offset);
    return;
  }
  // The newest of several: it may be under way still, and its answer settles it.
  const auto late = std::find_if(known.perhaps.rbegin(), known.perhaps.rend(),
                                 [&](const auto& commit) { return commit.second == offset; });
  if (late != known.perhaps.rend()) {
    known.perhaps.erase(late->first);
    known.was_committed.insert(offset);
    if (is_old) return;
    if (offset < known.acknowledged) known.went_back = ++now_;
    known.acknowledged = offset;
  } else if (was_committed) {
    findings_.report("I50 a committed offset never goes back by itself",
                     absl::StrCat(question.place.text(), ": told ", offset.value(), " after ",
                                  question.acknowledged.value(), " had been acknowledged"));
  } else {
    findings_.report("I50 only what was committed is told",
                     absl::StrCat(question.place.text(), ": told ", offset.value(),
                                  ", which nobody has committed"));
  }
}

}  // namespace barnabas::simulation
