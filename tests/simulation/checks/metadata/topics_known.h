// I55, S2: "A topic whose creation was acknowledged is known to every node that has applied what
// was committed by then, under the id that was told, until its deletion is asked for; one whose
// deletion was acknowledged is gone."
//
// judge() has to see each image of each controller when it comes to it: so the newest that was seen
// holds whatever has been acknowledged.

#pragma once

#include <map>
#include <string>

#include "metadata/image.h"
#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class TopicsKnown {
 public:
  explicit TopicsKnown(Findings& findings) : findings_(findings) {}

  // `id`: none where the answer was that it exists already, after an attempt with unknown outcome.
  void created(const std::string& name, const Uuid& id) {
    topics_[name] = {State::kThere, id, newest_};
  }
  // From the moment in which somebody asks for it, either is right.
  void deleting(const std::string& name) { topics_[name].state = State::kUnknown; }
  void deleted(const std::string& name) { topics_[name] = {State::kGone, Uuid(), newest_}; }
  // The same for creation.
  void creating(const std::string& name) { topics_[name].state = State::kUnknown; }

  // What a process has come to.
  void judge(const std::string& process, const metadata::Image& image);

 private:
  enum class State { kUnknown, kThere, kGone };
  struct Topic {
    State state = State::kUnknown;
    Uuid id;
    LogIndex since;  // images from here on show it
  };
  Findings& findings_;
  std::map<std::string, Topic> topics_;
  LogIndex newest_{0};
};

}  // namespace barnabas::simulation
