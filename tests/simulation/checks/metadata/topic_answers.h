// I53, I54: "What is said of a topic agrees with what was said before": one whose deletion was
// acknowledged is not there already, and one whose creation was acknowledged is not missing, unless
// an attempt without an answer has done it; and neither is refused for good.

#pragma once

#include <string>

#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class TopicAnswers {
 public:
  enum class Answer { kDone, kNothingDone, kUnknown, kThereAlready, kNotThere, kRefused };

  explicit TopicAnswers(Findings& findings) : findings_(findings) {}

  // To somebody who knows that the topic is not there, or is. `perhaps_done`: an attempt before had
  // no answer. `words`: the answer's own. False: it is reported.
  bool to_creation(const std::string& topic, Answer answer, bool perhaps_done,
                   const std::string& words);
  bool to_deletion(const std::string& topic, Answer answer, bool perhaps_done,
                   const std::string& words);

 private:
  Findings& findings_;
};

}  // namespace barnabas::simulation
