// Counts the votes of one election or pre-vote.
//
// A candidate wins with a majority of unconditional votes, or unanimously. A voter that may have
// lost acknowledged entries (S6) votes conditionally: its up-to-date check ignores those entries,
// so its vote must not complete a majority. A unanimous winner has the best surviving log.
//
// A unanimous election needs:
// - The voters of the candidate's configuration.
// - The previous voters, while a change may be uncommitted. The departing voter may hold the only
//   intact copy of an entry that they committed.
// - The voters that conditional votes name. A lost entry may have added a voter, which may hold the
//   only intact copy of later commits. A previous voter acknowledged each committed change and is
//   asked: it either has the entry and refuses its vote, or has lost it and names its voters.

#pragma once

#include <map>
#include <set>

#include "raft/core/quorum.h"

namespace barnabas::raft {

class Votes {
 public:
  // Only a voter's first response counts.
  void record(const VoterId& voter, bool granted, bool conditional);
  // Adds the voters that a conditional vote named. True if any of them is new.
  bool also_need(const Configuration& voters);
  const Configuration& also_needed() const { return also_needed_; }
  bool won(const Configuration& configuration, const Configuration& before) const;
  // Marks `voter` as asked. True if it had not been asked before.
  bool ask(const VoterId& voter) { return asked_.insert(voter).second; }
  bool asked(const VoterId& voter) const { return asked_.count(voter) != 0; }
  void clear();

 private:
  size_t granted(const Configuration& configuration, bool unconditional) const;
  bool all_granted(const Configuration& configuration) const;

  enum class Answer { kGranted, kConditional, kRefused };
  std::map<VoterId, Answer> answers_;
  Configuration also_needed_;
  std::set<VoterId> asked_;
};

}  // namespace barnabas::raft
