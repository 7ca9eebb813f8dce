// F52: "A topic that is made again under its name is another one: by its id one reads what was
// written to it, in order, and nothing of the one before; and whoever knows the new one no longer
// knows the old one's id."

#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/uuid.h"
#include "kafka/errors.h"
#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class Namesakes {
 public:
  explicit Namesakes(Findings& findings) : findings_(findings) {}

  // Somebody writes this to the topic, once; it need not get there.
  void sent(const Uuid& topic, std::string value) { sent_[topic].push_back(std::move(value)); }

  struct Answer {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    std::vector<std::string> values;  // of one partition, from its beginning
  };
  // What one broker says at one moment of topics that have had the same name, by their ids.
  void answered(const std::map<Uuid, Answer>& namesakes);
  // A group's offset for a topic that every broker knows, and on which it has committed nothing.
  void first_offset(const std::string& topic, Offset offset);

 private:
  void judge(const Uuid& topic, const std::vector<std::string>& values);

  Findings& findings_;
  std::map<Uuid, std::vector<std::string>> sent_;
};

}  // namespace barnabas::simulation
