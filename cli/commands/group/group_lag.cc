// barnabas group lag: how far behind, in records and in seconds.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "cli/commands/group/group_verbs.h"
#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "cli/output/json_text.h"
#include "cli/output/tally.h"
#include "client/operations/group_facts.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

struct TopicLag {
  int partitions = 0;
  int64_t lag = client::kUnknown;
  int64_t lag_ms = client::kUnknown;
  bool is_lower_bound = false;
};

std::map<std::string, TopicLag> by_topic(const client::GroupFacts& group) {
  std::map<std::string, TopicLag> topics;
  for (const client::PartitionLag& one : group.partitions) {
    TopicLag& topic = topics[one.partition.topic];
    ++topic.partitions;
    topic.is_lower_bound |= one.code != 0;
    if (one.lag != client::kUnknown) topic.lag = std::max<int64_t>(topic.lag, 0) + one.lag;
    topic.lag_ms = std::max(topic.lag_ms, one.lag_ms);
  }
  return topics;
}

Json lag_json(const client::GroupFacts& group) {
  std::vector<Json> topics;
  for (const auto& [name, topic] : by_topic(group)) {
    std::vector<Json> partitions;
    for (const client::PartitionLag& one : group.partitions) {
      if (one.partition.topic != name) continue;
      partitions.push_back(Json{{"partition", one.partition.partition},
                                {"lag", number_or_null(one.lag)},
                                {"lag_seconds", seconds_or_null(one.lag_ms)}});
    }
    topics.push_back(Json{{"topic", name},
                          {"lag", number_or_null(topic.lag)},
                          {"lag_seconds", seconds_or_null(topic.lag_ms)},
                          {"partitions", partitions}});
  }
  Json object{{"group", group.view.id},
              {"state", group.view.state},
              {"lag", number_or_null(group.lag())},
              {"lag_seconds", seconds_or_null(group.lag_ms())}};
  if (const auto unknown = group.unknown_partitions(); !unknown.empty()) {
    object["lower_bound"] = true;
    object["unknown_partitions"] = unknown;
  }
  object["topics"] = topics;
  return object;
}

}  // namespace

int group_lag(ClusterPort& brokers, const Output& output, const GroupNames& options,
              int64_t now_ms) {
  auto groups = client::gather(brokers, options.names, now_ms);
  if (!groups.ok()) return output.fail(groups.problem());
  Tally tally(output);
  std::vector<Json> rows;
  Table table({{"group"},
               {"state"},
               {"topic"},
               {"partition", Align::kRight},
               {"partitions", Align::kRight},
               {"lag", Align::kRight},
               {"behind", Align::kRight}});
  for (const client::GroupFacts& group : groups.value()) {
    const GroupView& view = group.view;
    if (view.code != 0) {
      tally.failed(problem_of(view.code, view.message,
                              absl::StrCat("tell the lag of group ", view.id), view.id));
      continue;
    }
    tally.done();
    if (const auto unknown = group.unknown_partitions(); !unknown.empty()) {
      output.err << "warning: the lag of " << escape_text(view.id)
                 << " is a lower bound: the offsets of "
                 << escape_text(absl::StrJoin(unknown, ", "))
                 << " cannot be read; see barnabas status\n";
    }
    if (output.data()) {
      rows.push_back(client::packed(lag_json(group)));
    } else if (output.quiet) {
      output.out << (options.names.size() == 1 ? "" : escape_text(view.id) + "\t")
                 << number_text(group.lag()) << '\n';
    } else if (output.wide()) {
      for (const client::PartitionLag& one : group.partitions) {
        table.add({view.id, view.state, one.partition.topic, absl::StrCat(one.partition.partition),
                   "", number_text(one.lag),
                   one.lag_ms == client::kUnknown ? "-" : absl::StrCat(one.lag_ms, " ms")});
      }
    } else {
      for (const auto& [name, topic] : by_topic(group)) {
        table.add({view.id, view.state, name, "", absl::StrCat(topic.partitions),
                   (topic.is_lower_bound && topic.lag != client::kUnknown ? ">=" : "") +
                       number_text(topic.lag),
                   age_text(topic.lag_ms)});
      }
      if (group.partitions.empty()) table.add({view.id, view.state, "-", "", "0", "-", "-"});
    }
  }
  if (output.data()) {
    output.print_data(Json{{"groups", rows}}, "groups");
  } else if (groups.value().empty()) {
    output.note("there are no groups; one begins with its first member or its first commit");
  } else if (!output.quiet && static_cast<size_t>(tally.failures()) < groups.value().size()) {
    output.print(table);
  }
  return tally.exit();
}

void define_group_lag(Command& command) {
  auto& options = command.store<GroupNames>();
  command.watchable = true;
  command.option("groups", options.names, "Group IDs (default: all)");
  command.run = [&](const Context& context) {
    return group_lag(context.brokers, context.output, options, context.now_ms);
  };
}

}  // namespace barnabas::cli
