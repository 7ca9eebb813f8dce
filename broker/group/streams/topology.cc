#include "broker/group/streams/topology.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>
#include <utility>

#include "broker/group/state/group_records.h"
#include "common/status.h"

namespace barnabas::group {
namespace {

using PartitionCounts = std::map<std::string, int32_t>;
using StatusCode = StreamsStatus::Code;

std::string topic_summary(const std::vector<std::string>& names) {
  constexpr std::ptrdiff_t kShown = 10;
  const std::ptrdiff_t shown = std::min(std::ssize(names), kShown);
  std::string text = absl::StrJoin(names.begin(), names.begin() + shown, ", ");
  if (shown == std::ssize(names)) return text;
  return absl::StrCat(text, " and ", std::ssize(names) - shown, " more");
}

// 0 if no input has a count yet.
int32_t largest_input(const Subtopology& one, const PartitionCounts& counts) {
  int32_t largest = 0;
  one.each_input([&](const std::string& topic) {
    if (const auto found = counts.find(topic); found != counts.end()) {
      largest = std::max(largest, found->second);
    }
  });
  return largest;
}

// A repartition topic without a count of its own gets that of the largest input of the first
// subtopology that writes it. Subtopologies whose inputs all have counts go first; a loop is
// entered at one that has some. `counts` holds the source topics. Topics that cannot be reached get
// none.
void count_repartition_topics(const Topology& topology, PartitionCounts& counts) {
  struct Waiting {
    const Subtopology* subtopology;
    size_t unknown_inputs = 0;
    bool is_done = false;
  };
  std::vector<Waiting> all;
  std::map<std::string, size_t> readers;    // of the topics without a count
  std::set<std::pair<bool, size_t>> queue;  // whether an input is unknown, and the index in `all`
  for (const auto& [id, one] : topology.subtopologies) {
    Waiting& waiting = all.emplace_back(Waiting{&one});
    for (const InternalTopicSpec& topic : one.repartition_sources) {
      if (topic.partitions > 0) {
        counts[topic.name] = topic.partitions;
      } else if (readers.emplace(topic.name, all.size() - 1).second) {
        ++waiting.unknown_inputs;
      }
    }
    if (largest_input(one, counts) > 0) queue.emplace(waiting.unknown_inputs > 0, all.size() - 1);
  }
  while (!queue.empty()) {
    Waiting& writer = all[queue.extract(queue.begin()).value().second];
    if (std::exchange(writer.is_done, true)) continue;
    const int32_t count = largest_input(*writer.subtopology, counts);
    for (const std::string& sink : writer.subtopology->repartition_sinks) {
      const auto reader = readers.find(sink);
      if (reader == readers.end() || !counts.emplace(sink, count).second) continue;
      queue.emplace(--all[reader->second].unknown_inputs > 0, reader->second);
    }
  }
}

// Source topics and repartition topics with counts of their own must agree. The others follow them,
// or else the largest of themselves.
std::optional<StreamsStatus> copartition(const Subtopology& one, const CopartitionGroup& group,
                                         PartitionCounts& counts) {
  std::vector<const std::string*> fixed;
  std::vector<const std::string*> flexible;
  for (const int16_t i : group.sources) fixed.push_back(&one.sources[static_cast<size_t>(i)]);
  for (const int16_t i : group.repartition_sources) {
    const InternalTopicSpec& topic = one.repartition_sources[static_cast<size_t>(i)];
    (topic.partitions > 0 ? fixed : flexible).push_back(&topic.name);
  }
  int32_t count = 0;
  for (const std::string* topic : fixed.empty() ? flexible : fixed) {
    count = std::max(count, counts.at(*topic));
  }
  if (std::ranges::any_of(fixed, [&](const auto* topic) { return counts.at(*topic) != count; })) {
    std::vector<std::string> shown;
    shown.reserve(fixed.size());
    for (const auto* topic : fixed) shown.push_back(absl::StrCat(*topic, "=", counts.at(*topic)));
    return StreamsStatus{
        StatusCode::kIncorrectlyPartitionedTopics,
        absl::StrCat("Following topics do not have the same number of partitions: [",
                     topic_summary(shown), "]")};
  }
  for (const std::string* topic : flexible) counts[*topic] = count;
  return std::nullopt;
}

absl::Status check_topic_spec(const InternalTopicSpec& topic, bool is_changelog) {
  if (is_changelog && topic.partitions != 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "Changelog topic ", topic.name,
        " must have an undefined partition count, but it is set to ", topic.partitions, "."));
  }
  if (topic.partitions < 0 || topic.replication_factor < -1) {
    return absl::InvalidArgumentError(absl::StrCat(
        "Topic ", topic.name, " has a negative partition count or replication factor."));
  }
  for (const auto& [key, value] : topic.configs) {
    if (key.size() <= kMaxStoredText && value.size() <= kMaxStoredText) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("A setting of topic ", topic.name, " exceeds ", kMaxStoredText, " bytes."));
  }
  return absl::OkStatus();
}

// `inputs` collects the topics that the subtopologies read.
absl::Status check_subtopology(const std::string& id, const Subtopology& one,
                               std::set<std::string>& inputs) {
  if (one.sources.empty() && one.repartition_sources.empty()) {
    return absl::InvalidArgumentError("No source topics found for subtopology " + id);
  }
  absl::Status status;
  one.each_input([&](const std::string& topic) {
    if (inputs.insert(topic).second) return;
    status.Update(absl::InvalidArgumentError(absl::StrCat("Topic ", topic, " is read twice.")));
  });
  for (const auto& topic : one.repartition_sources) status.Update(check_topic_spec(topic, false));
  for (const auto& topic : one.changelogs) status.Update(check_topic_spec(topic, true));
  const auto exceeds = [](const std::vector<int16_t>& indexes, std::ptrdiff_t size) {
    return std::ranges::any_of(indexes, [size](int16_t i) { return i < 0 || i >= size; });
  };
  for (const CopartitionGroup& group : one.copartition_groups) {
    if (exceeds(group.sources, std::ssize(one.sources)) ||
        exceeds(group.repartition_sources, std::ssize(one.repartition_sources))) {
      return absl::InvalidArgumentError(
          absl::StrCat("A copartition group of subtopology ", id, " names no topic of it."));
    }
  }
  return status;
}

class TopologyConfigurer {
 public:
  TopologyConfigurer(const Topology& topology, const Catalog& catalog) : topology_(topology) {
    std::set<std::string> names;
    for (const auto& [id, one] : topology.subtopologies) {
      one.each_input([&](const std::string& topic) { names.insert(topic); });
      for (const InternalTopicSpec& topic : one.changelogs) names.insert(topic.name);
    }
    const std::vector<TopicInfo> topics = existing_topics(catalog, names);
    out.hash = metadata_hash(topics);
    for (const TopicInfo& topic : topics) existing_[topic.name] = topic.partitions;
  }

  // Each step returns the problem that ends the configuration, if any.
  std::optional<StreamsStatus> count_inputs() {
    std::vector<std::string> missing;
    for (const auto& [id, one] : topology_.subtopologies) {
      for (const std::string& topic : one.sources) {
        const auto found = existing_.find(topic);
        found == existing_.end() ? missing.push_back(topic) : void(counts_.insert(*found));
      }
    }
    if (!missing.empty()) {
      return StreamsStatus{StatusCode::kMissingSourceTopics,
                           absl::StrCat("Source topics ", topic_summary(missing), " are missing.")};
    }
    count_repartition_topics(topology_, counts_);
    for (const auto& [id, one] : topology_.subtopologies) {
      for (const CopartitionGroup& group : one.copartition_groups) {
        if (auto problem = copartition(one, group, counts_)) return problem;
      }
    }
    return std::nullopt;
  }

  std::optional<StreamsStatus> count_tasks(int64_t max_tasks) {
    PartitionCounts changelogs;
    int64_t total = 0;
    for (const auto& [id, one] : topology_.subtopologies) {
      const int32_t tasks = out.tasks[id] = largest_input(one, counts_);
      total += tasks;
      for (const InternalTopicSpec& topic : one.changelogs) {
        changelogs[topic.name] = std::max(changelogs[topic.name], tasks);
      }
    }
    // A source topic can be its table's changelog, and then keeps its count.
    counts_.merge(changelogs);
    out.partitions = counts_;
    if (total <= max_tasks) return std::nullopt;
    return StreamsStatus{
        StatusCode::kIncorrectlyPartitionedTopics,
        absl::StrCat("The topology has ", total, " tasks, and a group may have ", max_tasks, ".")};
  }

  std::optional<StreamsStatus> check_internal_topics() {
    std::map<std::string, const InternalTopicSpec*> internal;
    for (const auto& [id, one] : topology_.subtopologies) {
      for (const auto& topic : one.repartition_sources) internal.emplace(topic.name, &topic);
      for (const auto& topic : one.changelogs) internal.emplace(topic.name, &topic);
    }
    std::vector<std::string> missing;
    for (const auto& [name, spec] : internal) {
      const auto found = existing_.find(name);
      if (found == existing_.end()) {
        missing.push_back(name);
      } else if (found->second != counts_.at(name)) {
        return StreamsStatus{
            StatusCode::kIncorrectlyPartitionedTopics,
            absl::StrCat("Existing topic ", name, " has different number of partitions: expected ",
                         counts_.at(name), ", found ", found->second)};
      }
    }
    if (missing.empty()) return std::nullopt;
    for (const std::string& name : missing) {
      out.missing.emplace_back(*internal.at(name)).partitions = counts_.at(name);
    }
    return StreamsStatus{StatusCode::kMissingInternalTopics,
                         "Internal topics are missing: " + topic_summary(missing)};
  }

  ConfiguredTopology out;

 private:
  const Topology& topology_;
  PartitionCounts existing_;
  PartitionCounts counts_;
};

}  // namespace

absl::Status check_topology(const Topology& topology) {
  if (topology.epoch < 0) return absl::InvalidArgumentError("The topology epoch is negative.");
  if (topology.subtopologies.size() > kMaxSubtopologies || topology.bytes() > kMaxTopologyBytes) {
    return absl::InvalidArgumentError(absl::StrCat("A topology has at most ", kMaxSubtopologies,
                                                   " subtopologies and ", kMaxTopologyBytes,
                                                   " bytes."));
  }
  std::set<std::string> inputs;
  PartitionCounts counts;
  for (const auto& [id, one] : topology.subtopologies) {
    if (id.empty() || id.size() > kMaxSubtopologyIdBytes) {
      return absl::InvalidArgumentError(
          absl::StrCat("The id of a subtopology has 1 to ", kMaxSubtopologyIdBytes, " bytes."));
    }
    RETURN_IF_ERROR(check_subtopology(id, one, inputs));
    for (const std::string& topic : one.sources) counts[topic] = 1;
  }
  count_repartition_topics(topology, counts);
  for (const std::string& topic : inputs) {
    if (counts.contains(topic)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("Failed to compute the number of partitions of repartition topic ", topic,
                     ": it is never used as a sink topic, or only in a loop."));
  }
  return absl::OkStatus();
}

ConfiguredTopology configure_topology(const Topology& topology, const Catalog& catalog,
                                      int64_t max_tasks) {
  TopologyConfigurer configurer(topology, catalog);
  std::optional<StreamsStatus>& problem = configurer.out.problem;
  problem = configurer.count_inputs();
  if (!problem.has_value()) problem = configurer.count_tasks(max_tasks);
  if (!problem.has_value()) problem = configurer.check_internal_topics();
  return std::move(configurer.out);
}

}  // namespace barnabas::group
