// The topology of a streams group, from its request to its assignment. Input: a byte each for the
// source topics' partitions, the members and the standbys, then a StreamsGroupHeartbeat.

#include <glog/logging.h>

#include <set>
#include <utility>

#include "broker/group/streams/messages.h"
#include "broker/group/streams/task_assignor.h"
#include "broker/group/streams/topology.h"
#include "broker/group/testing/fake_catalog.h"
#include "common/bytes.h"
#include "kafka/messages/streams_group_heartbeat.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/fuzz/inputs.h"

namespace barnabas::fuzz {
namespace {

constexpr int64_t kMaxFuzzedTasks = 500;

Seeds topology_seeds() { return {"\2\3\1" + sample_streams_join()}; }

// Members join one by one, two to a process.
void check_assignments(group::TaskAssignorInput input, size_t members, size_t tasks) {
  static constexpr std::string_view kProcesses[] = {"p", "q", "r"};
  std::vector<group::Tasks> targets;
  while (targets.size() < members) {
    targets.emplace_back();
    input.members.clear();
    for (size_t i = 0; i < targets.size(); ++i) {
      input.members.push_back({kProcesses[i / 2], &targets[i]});
    }
    targets = group::assign_tasks(input);
    std::set<group::TaskId> active;
    std::set<std::pair<group::TaskId, size_t>> copies;
    for (size_t i = 0; i < targets.size(); ++i) {
      CHECK_LE(targets[i].active.size(), tasks / targets.size() + 1);
      for (const group::TaskId& task : targets[i].active) CHECK(active.insert(task).second);
      for (const group::TaskSet* role : {&targets[i].active, &targets[i].standby}) {
        for (const group::TaskId& task : *role) CHECK(copies.emplace(task, i / 2).second);
      }
    }
    CHECK_EQ(active.size(), tasks);
  }
}

bool run_topology(std::string_view input) {
  const size_t partitions = take_byte(input);
  const size_t members = 1 + take_byte(input) % 6;
  group::TaskAssignorInput assignment;
  assignment.standbys = take_byte(input) % 4;
  kafka::StreamsGroupHeartbeatRequest request;
  ByteReader in(input);
  if (!request.read(in, 0).ok() || !request.topology.has_value()) return false;
  const group::Topology topology = group::topology_of(*request.topology);
  if (!group::check_topology(topology).ok()) return false;

  kafka::StreamsGroupHeartbeatRequest::Topology written;
  written.epoch = topology.epoch;
  group::write_subtopologies(topology, written.subtopologies);
  CHECK(group::topology_of(written) == topology);

  group::FakeCatalog catalog;
  for (const auto& [id, one] : topology.subtopologies) {
    for (const std::string& topic : one.sources) {
      catalog.set_topic(topic, static_cast<int32_t>(1 + (partitions + topic.size()) % 8));
    }
  }
  auto configured = group::configure_topology(topology, catalog, kMaxFuzzedTasks);
  if (configured.problem.has_value() && configured.missing.empty()) return false;
  for (const group::InternalTopicSpec& topic : configured.missing) {
    CHECK(topic.partitions > 0 && !catalog.topic_by_name(topic.name).has_value());
    catalog.set_topic(topic.name, topic.partitions);
  }
  configured = group::configure_topology(topology, catalog, kMaxFuzzedTasks);
  CHECK(!configured.problem.has_value()) << "the created topics do not make the group ready";

  int64_t tasks = 0;
  for (const auto& [id, one] : topology.subtopologies) {
    const int32_t count = configured.tasks.at(id);
    one.each_input([&](const std::string& topic) {
      CHECK_LE(catalog.topic_by_name(topic).value().partitions, count) << "a partition has no task";
    });
    assignment.work.push_back({id, count, !one.changelogs.empty()});
    tasks += count;
  }
  CHECK_LE(tasks, kMaxFuzzedTasks);
  check_assignments(std::move(assignment), members, static_cast<size_t>(tasks));
  return true;
}

}  // namespace

const Fuzzer kTopologies{"topologies", topology_seeds, run_topology};

}  // namespace barnabas::fuzz
