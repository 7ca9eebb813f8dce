// kafka-streams-groups --delete, --reset-offsets and --delete-offsets.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <map>
#include <set>
#include <utility>

#include "cli/kafka_tools/groups/consumer_groups.h"
#include "cli/kafka_tools/groups/group_tables.h"
#include "cli/kafka_tools/groups/internal_topics.h"
#include "cli/kafka_tools/streams/streams_group_actions.h"
#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::cli::kafka_tools {
namespace {

using TopicSet = std::set<std::string>;

// A member can name any topic in its topology, so the name must also fit the group. A source topic
// can be its own changelog.
TopicSet deletable_topics(const std::string& group, const client::StreamsGroupDetails& topology,
                          std::ostream& out) {
  TopicSet topics;
  for (const TopicSet* names : {&topology.repartition_topics, &topology.changelog_topics}) {
    for (const std::string& name : *names) {
      if (topology.source_topics.contains(name)) continue;
      if (has_internal_topic_name(group, name)) {
        topics.insert(name);
        continue;
      }
      out << "\nError: The internal topic '" << escape_text(name)
          << "' is not inferred as internal and thus will not be deleted with the group '"
          << escape_text(group) << "'.\n";
    }
  }
  return topics;
}

// For --reset-offsets. A named topic may be a leftover of an earlier topology.
Result<TopicSet> topics_to_delete(const Arguments& arguments, const Group& group,
                                  std::ostream& out) {
  if (arguments.has("delete-all-internal-topics")) {
    if (!group.streams.has_value()) return not_of_type(group, "streams");
    return deletable_topics(group.name, *group.streams, out);
  }
  const std::vector<std::string> named = arguments.values("delete-internal-topic");
  for (const std::string& name : named) {
    const bool is_source = group.streams.has_value() && group.streams->source_topics.contains(name);
    if (!is_source && has_internal_topic_name(group.name, name)) continue;
    return input_error(absl::StrCat("Topic '", escape_text(name),
                                    "' is not an internal topic of the group '",
                                    escape_text(group.name), "'."));
  }
  return TopicSet(named.begin(), named.end());
}

// For --all-input-topics.
Result<std::vector<TopicPartition>> committed_sources(const Group& group) {
  if (!group.streams.has_value()) return not_of_type(group, "streams");
  std::vector<TopicPartition> ids;
  for (const auto& [id, offset] : group.committed) {
    if (group.streams->source_topics.contains(id.topic)) ids.push_back(id);
  }
  return ids;
}

Result<void> check_committed_topics(const Group& group, const std::vector<TopicPartition>& ids) {
  for (const TopicPartition& id : ids) {
    const auto first = group.committed.lower_bound({id.topic, 0});
    if (first != group.committed.end() && first->first.topic == id.topic) continue;
    return tool_error(absl::StrCat("One or more topics are not part of the group '",
                                   escape_text(group.name), "'."));
  }
  return {};
}

void print_streams_plan(const std::map<std::string, Offsets>& plan, Streams streams) {
  GroupRows rows;
  for (const auto& [group, offsets] : plan) {
    for (const auto& [id, offset] : offsets) {
      rows.push_back({group, id.topic, absl::StrCat(id.partition), absl::StrCat(offset)});
    }
  }
  streams.out << '\n';
  if (rows.empty()) return;
  print_group_table(streams.out,
                    {{"GROUP", 30}, {"TOPIC", 30}, {"PARTITION", 10}, {"NEW-OFFSET", 15}},
                    std::move(rows));
}

// Empty if the group can be deleted.
std::string why_not_deletable(const client::GroupView& group) {
  if (group.code != ErrorCode::kNone && group.code != ErrorCode::kGroupIdNotFound) {
    return exception(group.code, std::nullopt);
  }
  if (!group.streams.has_value()) {
    return absl::StrCat("java.lang.IllegalArgumentException: Group '", group.id,
                        "' does not exist or is not a streams group.");
  }
  if (group.state == "Empty") return "";
  return exception(ErrorCode::kNonEmptyGroup,
                   absl::StrCat("Streams group '", group.id, "' is not EMPTY."));
}

void delete_topics_of_groups(WireCluster& cluster, const std::map<std::string, TopicSet>& groups,
                             std::ostream& out) {
  std::vector<std::string> names;
  std::string failures;
  for (const auto& [group, topics] : groups) {
    if (topics.empty()) continue;
    names.push_back(escape_text(group));
    const Result<void> outcome = delete_internal_topics(cluster, topics);
    if (outcome) continue;
    absl::StrAppend(&failures, "* Internal topics of the streams group '", names.back(),
                    "' could not be deleted due to: ", message_of(outcome.error()), "\n");
  }
  if (!failures.empty()) {
    out << "Deletion of some associated internal topics failed:\n" << failures;
  } else if (!names.empty()) {
    out << "Deletion of associated internal topics of the streams groups ('"
        << absl::StrJoin(names, "', '") << "') was successful.\n";
  }
}

}  // namespace

Result<void> delete_streams_groups(WireCluster& cluster, const Arguments& arguments,
                                   const std::vector<std::string>& names, Streams streams) {
  TRY_ASSIGN(const auto views, cluster.describe_groups(names));
  std::vector<std::string> empty;
  std::map<std::string, std::string> failed;
  std::map<std::string, TopicSet> internal;
  for (const client::GroupView& group : views) {
    if (std::string why = why_not_deletable(group); !why.empty()) {
      failed[group.id] = std::move(why);
      continue;
    }
    empty.push_back(group.id);
    if (arguments.has("delete-all-internal-topics") && group.streams.has_value()) {
      internal[group.id] = deletable_topics(group.id, *group.streams, streams.out);
    }
  }
  TRY_ASSIGN(const auto codes, cluster.delete_groups(empty));
  std::vector<std::string> deleted;
  for (const auto& [name, code] : codes) {
    if (code == ErrorCode::kNone) {
      deleted.push_back(absl::StrCat("'", escape_text(name), "'"));
    } else {
      failed[name] = exception(code, std::nullopt);
      internal.erase(name);  // a member may have joined
    }
  }
  print_deletions("streams", deleted, failed, streams.out);
  delete_topics_of_groups(cluster, internal, streams.out);
  return {};
}

Result<void> reset_streams_offsets(WireCluster& cluster, const Arguments& arguments,
                                   const std::vector<std::string>& names, Streams streams) {
  TRY_ASSIGN(const auto named, meant_partitions(cluster, arguments, "input-topic"));
  TopicSet internal;  // of the current group
  const auto partitions = [&](const Group& group) -> Result<std::vector<TopicPartition>> {
    TRY_ASSIGN(internal, topics_to_delete(arguments, group,
                                          arguments.has("export") ? streams.err : streams.out));
    if (arguments.has("all-input-topics")) return committed_sources(group);
    TRY(check_committed_topics(group, named));
    return named;
  };
  const auto committed = [&](const Group&) { return delete_internal_topics(cluster, internal); };
  return reset_groups(cluster, arguments, names, {partitions, committed, print_streams_plan},
                      streams);
}

Result<void> delete_streams_offsets(WireCluster& cluster, const Arguments& arguments,
                                    const std::vector<std::string>& names, Streams streams) {
  if (!arguments.has("all-input-topics")) {
    return delete_group_offsets(cluster, names.front(), arguments.values("input-topic"), streams);
  }
  return visit_groups(cluster, names, /*with_offsets=*/true,
                      [&](const std::vector<Group>& groups) -> Result<void> {
                        for (const Group& group : groups) {
                          TRY_ASSIGN(const auto ids, committed_sources(group));
                          std::vector<std::string> words;
                          words.reserve(ids.size());
                          for (const TopicPartition& id : ids)
                            words.push_back(absl::StrCat(id.topic, ":", id.partition));
                          TRY(delete_group_offsets(cluster, group.name, words, streams));
                        }
                        return {};
                      });
}

}  // namespace barnabas::cli::kafka_tools
