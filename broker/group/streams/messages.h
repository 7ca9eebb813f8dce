// Converts tasks and topologies from and to the generated messages. Requests, responses and records
// have structs of the same shape. Written messages borrow their strings.

#pragma once

#include <algorithm>
#include <type_traits>

#include "broker/group/state/streams_commands.h"

namespace barnabas::group {

template <class TaskIds>
TaskSet task_set_of(const std::vector<TaskIds>& lists) {
  TaskSet tasks;
  for (const TaskIds& list : lists) {
    for (const int32_t partition : list.partitions) {
      tasks.push_back({std::string(list.subtopology_id), partition});
    }
  }
  std::ranges::sort(tasks);
  tasks.erase(std::unique(tasks.begin(), tasks.end()), tasks.end());
  return tasks;
}

template <class TaskIds>
void write_task_set(const TaskSet& tasks, std::vector<TaskIds>& out) {
  for (const TaskId& task : tasks) {
    if (out.empty() || out.back().subtopology_id != task.subtopology) {
      out.emplace_back().subtopology_id = task.subtopology;
    }
    out.back().partitions.push_back(task.partition);
  }
}

template <class Entry>
TaskOffsets task_offsets_of(const std::vector<Entry>& list) {
  TaskOffsets offsets;
  for (const Entry& one : list) {
    offsets[{std::string(one.subtopology_id), one.partition}] = one.offset;
  }
  return offsets;
}

template <class Entry>
void write_task_offsets(const TaskOffsets& offsets, std::vector<Entry>& out) {
  for (const auto& [task, offset] : offsets) {
    Entry& one = out.emplace_back();
    one.subtopology_id = task.subtopology;
    one.partition = task.partition;
    one.offset = offset;
  }
}

template <class Pair>
std::map<std::string, std::string> pairs_of(const std::vector<Pair>& list) {
  std::map<std::string, std::string> pairs;
  for (const Pair& pair : list) pairs[std::string(pair.key)] = pair.value;
  return pairs;
}

template <class Pair>
void write_pairs(const std::map<std::string, std::string>& pairs, std::vector<Pair>& out) {
  for (const auto& [key, value] : pairs) {
    Pair& pair = out.emplace_back();
    pair.key = key;
    pair.value = value;
  }
}

template <class Message>
void write_endpoint(const UserEndpoint& endpoint, Message& out) {
  out.host = endpoint.host;
  out.port = endpoint.port;
}

template <class Member>
void write_member_details(const StreamsMemberDetails& details, Member& out) {
  out.topology_epoch = details.topology_epoch;
  out.process_id = details.process_id;
  if (details.endpoint.has_value()) {
    out.user_endpoint = typename decltype(out.user_endpoint)::value_type();
    write_endpoint(*details.endpoint, *out.user_endpoint);
  }
  write_pairs(details.tags, out.client_tags);
}

template <class Topic>
std::vector<InternalTopicSpec> topic_specs_of(const std::vector<Topic>& topics) {
  std::vector<InternalTopicSpec> specs;
  specs.reserve(topics.size());
  for (const Topic& topic : topics) {
    specs.push_back({std::string(topic.name), topic.partitions, topic.replication_factor,
                     pairs_of(topic.topic_configs)});
  }
  return specs;
}

template <class Topic>
void write_topic_specs(const std::vector<InternalTopicSpec>& specs, std::vector<Topic>& out) {
  for (const InternalTopicSpec& spec : specs) {
    Topic& topic = out.emplace_back();
    topic.name = spec.name;
    topic.partitions = spec.partitions;
    topic.replication_factor = spec.replication_factor;
    write_pairs(spec.configs, topic.topic_configs);
  }
}

// Sorts the lists to which no index refers, so that equal topologies compare equal. Of
// subtopologies with one id, the last is kept.
template <class Message>
Topology topology_of(const Message& message) {
  Topology topology{.epoch = message.epoch};
  for (const auto& from : message.subtopologies) {
    Subtopology one{.sources = {from.source_topics.begin(), from.source_topics.end()},
                    .repartition_sources = topic_specs_of(from.repartition_source_topics),
                    .repartition_sinks = {from.repartition_sink_topics.begin(),
                                          from.repartition_sink_topics.end()},
                    .changelogs = topic_specs_of(from.state_changelog_topics)};
    std::ranges::sort(one.repartition_sinks);
    std::ranges::stable_sort(one.changelogs, {}, &InternalTopicSpec::name);
    for (const auto& group : from.copartition_groups) {
      one.copartition_groups.push_back({group.source_topics, group.repartition_source_topics});
    }
    topology.subtopologies[std::string(from.subtopology_id)] = std::move(one);
  }
  return topology;
}

template <class Message>
void write_subtopologies(const Topology& topology, std::vector<Message>& out) {
  for (const auto& [id, one] : topology.subtopologies) {
    Message& to = out.emplace_back();
    to.subtopology_id = id;
    to.source_topics.assign(one.sources.begin(), one.sources.end());
    to.repartition_sink_topics.assign(one.repartition_sinks.begin(), one.repartition_sinks.end());
    write_topic_specs(one.repartition_sources, to.repartition_source_topics);
    write_topic_specs(one.changelogs, to.state_changelog_topics);
    if constexpr (requires { to.copartition_groups; }) {
      for (const CopartitionGroup& group : one.copartition_groups) {
        auto& written = to.copartition_groups.emplace_back();
        written.source_topics = group.sources;
        written.repartition_source_topics = group.repartition_sources;
      }
    }
  }
}

}  // namespace barnabas::group
