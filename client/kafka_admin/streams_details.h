// The parts of a group's description that only streams groups (KIP-1071) have.

#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace barnabas::client {

struct StreamsTask {
  std::string subtopology;
  int32_t partition = 0;
  auto operator<=>(const StreamsTask&) const = default;

  // As in the logs and the state directory of Kafka Streams: 0_3.
  std::string id() const { return subtopology + "_" + std::to_string(partition); }
};

struct StreamsTasks {
  std::vector<StreamsTask> active;  // both sorted
  std::vector<StreamsTask> standby;
  bool operator==(const StreamsTasks&) const = default;
};

struct StreamsMemberDetails {
  std::string process;
  std::string endpoint;  // application.server, or empty
  int32_t topology_epoch = 0;
  StreamsTasks tasks;
  StreamsTasks target;
};

struct StreamsGroupDetails {
  int32_t topology_epoch = 0;
  std::set<std::string> source_topics;
  std::set<std::string> repartition_topics;
  std::set<std::string> changelog_topics;
  // The source and repartition topics that each subtopology reads.
  std::map<std::string, std::vector<std::string>> inputs;
  std::string not_ready_reason;  // Apache Kafka does not send it
};

}  // namespace barnabas::client
