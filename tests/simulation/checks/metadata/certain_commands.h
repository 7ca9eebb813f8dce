// S3, I53: "A command that nothing stands against is carried out": whoever drains a broker, creates
// a topic under a name that nobody else uses, or deletes what it has created is not told that it
// cannot be done. If it is, the command was carried out twice, and this is the second answer.

#pragma once

#include <cstdint>
#include <string>

#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class CertainCommands {
 public:
  explicit CertainCommands(Findings& findings) : findings_(findings) {}

  // `error`: Kafka's code, 0: done. `answer`: all of it.
  void drained(int broker, int32_t error, const std::string& answer);
  // Too few brokers may be there; the topic is not.
  void created(const std::string& topic, int32_t error, const std::string& answer);
  void deleted(const std::string& topic, int32_t error, const std::string& answer);
  // This command must be refused.
  void deleted_protected(const std::string& topic, int32_t error, const std::string& answer);

 private:
  Findings& findings_;
};

}  // namespace barnabas::simulation
