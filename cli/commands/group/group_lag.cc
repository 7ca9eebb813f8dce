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
};

std::map<std::string, TopicLag> by_topic(const client::GroupFacts& group) {
  std::map<std::string, TopicLag> topics;
  for (const client::PartitionLag& one : group.partitions) {
    TopicLag& topic = topics[one.partition.topic];
    ++topic.partitions;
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
    if (group.is_lower_bound(name)) topics.back()["lower_bound"] = true;
  }
  Json object{{"group", group.view.id},
              {"state", group.view.state},
              {"lag", number_or_null(group.lag())},
              {"lag_seconds", seconds_or_null(group.lag_ms())}};
  add_lower_bound(group, object);
  object["topics"] = topics;
  return object;
}

}  // namespace

void add_lower_bound(const client::GroupFacts& group, Json& object) {
  if (!group.is_lower_bound()) return;
  object["lower_bound"] = true;
  object["unknown_partitions"] = group.unknown_partitions();
  if (group.uncommitted_records() == 0) return;
  object["uncommitted_partitions"] = group.uncommitted_partitions();
  object["uncommitted_records"] = group.uncommitted_records();
}

void warn_of_lower_bound(const Output& output, const client::GroupFacts& group) {
  const auto warn = [&](std::vector<std::string> partitions, const std::string& before,
                        const std::string& after) {
    constexpr size_t kShownPartitions = 10;
    if (partitions.empty()) return;
    if (const size_t count = partitions.size(); count > kShownPartitions) {
      partitions.resize(kShownPartitions);
      partitions.push_back(absl::StrCat("and ", count - kShownPartitions, " more"));
    }
    output.err << "warning: the lag of " << escape_text(group.view.id)
               << " is a lower bound: " << before << escape_text(absl::StrJoin(partitions, ", "))
               << after << '\n';
  };
  warn(group.unknown_partitions(), "the offsets of ", " cannot be read; see barnabas status");
  warn(group.uncommitted_partitions(), "it has committed no offset in ",
       ", with up to " + counted(group.uncommitted_records(), "record", "records"));
}

int group_lag(ClusterPort& brokers, const Output& output, const GroupNames& options,
              int64_t now_ms) {
  ASSIGN_OR_FAIL(output, auto groups, client::gather(brokers, options.names, now_ms));
  Tally tally(output);
  std::vector<Json> rows;
  Table table({{"group"},
               {"state"},
               {"topic"},
               {"partition", Align::kRight},
               {"partitions", Align::kRight},
               {"lag", Align::kRight},
               {"behind", Align::kRight}});
  for (const client::GroupFacts& group : groups) {
    const GroupView& view = group.view;
    if (view.code != ErrorCode::kNone) {
      tally.failed(problem_of(view.code, view.message,
                              absl::StrCat("compute the lag of group ", view.id), view.id));
      continue;
    }
    tally.done();
    warn_of_lower_bound(output, group);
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
        const bool is_lower_bound = group.is_lower_bound(name);
        table.add(
            {view.id, view.state, name, "", absl::StrCat(topic.partitions),
             (is_lower_bound && topic.lag != client::kUnknown ? ">=" : "") + number_text(topic.lag),
             age_text(is_lower_bound && topic.lag_ms == 0 ? client::kUnknown : topic.lag_ms)});
      }
      if (group.partitions.empty()) table.add({view.id, view.state, "-", "", "0", "-", "-"});
    }
  }
  if (output.data()) {
    output.print_data(Json{{"groups", rows}}, "groups");
  } else if (groups.empty()) {
    output.note("there are no groups; a group is created by its first member or its first commit");
  } else if (!output.quiet && static_cast<size_t>(tally.failures()) < groups.size()) {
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
