// I51: "A fenced commit is refused": a commit that is sent after the group has gone on without its
// sender is not accepted. It has gone on when a later generation has been given out to anybody, or
// when another process has been given its part as the same static member.
//
// A commit that is under way while that happens may still be accepted: so what counts is what was
// known when it was sent.
//
// That a process has joined tells nothing yet: the answer to JoinGroup speaks of a generation that
// may not be stored, and the next coordinator then goes by the one before it, in which the other
// process is the member. A part is given out only after the generation has been stored with this
// process in it, so that every later coordinator knows it.
//
// Nor does the order in which two processes hear that they are the same static member tell which of
// them is it, as answers overtake each other: only one that asked to join after the other had been
// given its part has taken its place.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class FencedCommits {
 public:
  explicit FencedCommits(Findings& findings) : findings_(findings) {}

  struct Sender {
    std::string group;
    std::string instance;  // empty: none
    std::string member_id;
    int32_t generation = -1;
  };
  // A process is about to ask to be a member: what it hands to given_out().
  uint64_t asks_to_join() { return ++now_; }
  // It has been told its part in this generation.
  void given_out(const Sender& sender, uint64_t asked);

  // Empty, or why a commit that is sent now must not be accepted.
  std::string fenced_by(const Sender& sender) const;
  // `fenced_by`: as it was when the commit was sent.
  void accepted(const Sender& sender, const std::string& fenced_by);
  uint64_t count() const { return accepted_; }

 private:
  Findings& findings_;
  std::map<std::string, int32_t> newest_;
  uint64_t now_ = 0;  // counts askings and parts, to order them
  // Static members, by their member ids: when they were first given a part.
  std::map<std::string, uint64_t> first_part_;
  struct Successor {
    std::string member_id;
    uint64_t asked = 0;
  };
  // By group and instance: of those that have been given a part, who asked last.
  std::map<std::pair<std::string, std::string>, Successor> static_members_;
  uint64_t accepted_ = 0;
};

}  // namespace barnabas::simulation
