// barnabas topic describe.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <string>

#include "cli/commands/table.h"
#include "cli/commands/topic/topic_verbs.h"
#include "cli/output/tally.h"
#include "client/operations/partition_logs.h"
#include "client/operations/settings.h"
#include "client/operations/tiers.h"
#include "client/text/message_json.h"
#include "common/uuid.h"

namespace barnabas::cli {
namespace {

std::string leader_text(const proto::PartitionView& partition) {
  return partition.leader() < 0 ? "none" : absl::StrCat(partition.leader());
}

std::string health_text(const Output& output, int leaderless, int under_replicated) {
  if (leaderless > 0) {
    return output.painted(absl::StrCat(leaderless, " without a leader"), kRed);
  }
  if (under_replicated > 0) {
    return output.painted(absl::StrCat(under_replicated, " under-replicated"), kYellow);
  }
  return output.painted("all in sync", kGreen);
}

// "2:0 3:15": the followers and how far each is behind.
std::string followers_text(const client::PartitionLog& log, int32_t leader) {
  std::string out;
  for (const client::ReplicaLog& replica : log.replicas) {
    if (replica.node == leader) continue;
    absl::StrAppend(&out, out.empty() ? "" : " ", replica.node, ":", replica.lag);
  }
  return out;
}

std::string offset_text(int64_t offset) { return offset < 0 ? "" : absl::StrCat(offset); }

std::string bytes_text(const Output& output, int64_t bytes) {
  return bytes < 0 ? "" : output.size(bytes);
}

void print_configs(const Output& output, const proto::TopicView& topic,
                   const std::vector<Setting>& all) {
  Table table({{"config"}, {"value"}, {"source"}});
  if (all.empty()) {
    for (const auto& entry : topic.configs()) {
      table.add({entry.key(), entry.has_value() ? entry.value() : "-", "topic"});
    }
    if (topic.configs_size() == 0) return;
  }
  for (const bool at_default : {false, true}) {  // what was chosen stands first
    for (const Setting& setting : all) {
      if (setting.at_default() == at_default) {
        table.add({setting.key, setting.value, setting.source});
      }
    }
  }
  output.print(table);
}

void describe(const Output& output, const proto::TopicView& topic,
              const client::PartitionLogs& logs, const std::vector<Setting>& configs) {
  output.out << "topic " << topic.name() << "   id " << id_text(topic.id()) << "   "
             << counted(topic.partition_count(), "partition", "partitions") << ", "
             << counted(topic.replication_factor(), "replica", "replicas") << " each   "
             << health_text(output, topic.leaderless(), topic.under_replicated()) << '\n';
  if (topic.has_mirror()) {
    output.out << "read-only: mirror " << escape_text(topic.mirror()) << " copies into it\n";
  }
  print_configs(output, topic, configs);
  Table table({{"partition", Align::kRight},
               {"leader", Align::kRight},
               {"epoch", Align::kRight},
               {"replicas"},
               {"in sync"},
               {"eligible"},
               {"start", Align::kRight},
               {"end", Align::kRight},
               {"size", Align::kRight},
               {"local start", Align::kRight},
               {"tiered end", Align::kRight},
               {"tiered size", Align::kRight},
               {"followers' lag"},
               {"durability"},
               {"note"}});
  for (const proto::PartitionView& partition : topic.partitions()) {
    std::string note;
    if (partition.leader() < 0) {
      note = partition.unconfirmed().empty() ? "no leader" : "no leader: waits for a second log";
    } else if (client::awaits_import(partition)) {
      note = "waiting for import";
    } else if (partition.in_sync_size() < partition.replicas_size() - partition.adding_size()) {
      note = "under-replicated";
    } else if (partition.adding_size() + partition.removing_size() > 0) {
      note = "moving";
    }
    const auto known = logs.logs.find({topic.name(), partition.index()});
    const client::PartitionLog log =
        known == logs.logs.end() ? client::PartitionLog{} : known->second;
    table.add({absl::StrCat(partition.index()), leader_text(partition),
               absl::StrCat(partition.leader_epoch()), absl::StrJoin(partition.replicas(), ","),
               absl::StrJoin(partition.in_sync(), ","), absl::StrJoin(partition.eligible(), ","),
               offset_text(log.start), offset_text(log.end),
               bytes_text(output, log.bytes_on(partition.leader())), offset_text(log.local_start),
               offset_text(partition.has_tier() ? partition.tier().end() : -1),
               bytes_text(output, partition.has_tier() ? partition.tier().bytes() : -1),
               followers_text(log, partition.leader()), partition.durability(), note});
  }
  output.print(table);
}

client::PartitionLogs logs_of_topics(ClusterPort& brokers,
                                     const proto::DescribeTopicsAnswer& answer) {
  std::set<TopicPartition> served;
  std::set<TopicPartition> tiered;
  for (const proto::TopicView& topic : answer.topics()) {
    for (const proto::PartitionView& partition : topic.partitions()) {
      if (!client::is_served(partition)) continue;
      served.insert({topic.name(), partition.index()});
      if (partition.has_tier()) tiered.insert({topic.name(), partition.index()});
    }
  }
  return client::look_at_logs(brokers, served, tiered);
}

}  // namespace

int topic_describe(AdminClient& client, ClusterPort* brokers, const Output& output,
                   const TopicDescribeOptions& options) {
  const std::string names =
      options.names.empty() ? "all topics" : absl::StrJoin(options.names, ", ");
  ASSIGN_OR_FAIL(output, const auto answer,
                 client.describe_topics(options.names, /*partitions=*/true, "describe " + names));
  const auto& topics = answer.topics();
  client::PartitionLogs logs;
  if (brokers != nullptr) logs = logs_of_topics(*brokers, answer);
  if (output.data()) {
    Json json = client::message_json(answer);
    if (brokers != nullptr) json["logs"] = client::logs_json(logs);
    output.print_data(json, "topics");
  }
  Tally tally(output);
  std::vector<const proto::TopicView*> shown;
  for (const proto::TopicView& topic : topics) {
    if (error_of(topic) != ErrorCode::kNone) {
      tally.failed(problem_of(error_of(topic), topic.error().message(),
                              "describe topic " + topic.name(), topic.name()));
      continue;
    }
    if (!output.data()) {
      if (!shown.empty()) output.out << '\n';
      shown.push_back(&topic);
      std::vector<Setting> configs;
      if (output.wide()) {
        std::string ignored;
        auto all = client::settings_of(client, nullptr, {ConfigTarget::Kind::kTopic, topic.name()},
                                       ignored);
        if (all) configs = std::move(all.value());
      }
      describe(output, topic, logs, configs);
    }
    tally.done();
  }
  if (const auto visible = client::check_configs_visible(client, shown); !visible) {
    output.note(absl::StrCat("some configs are not shown: ", visible.error().came_back));
  }
  if (!logs.missing.empty() && !output.data()) {
    output.note(absl::StrCat("offsets or sizes are not shown: ", logs.missing));
  }
  return tally.exit();
}

void define_topic_describe(Command& command) {
  auto& options = command.store<TopicDescribeOptions>();
  command.watchable = true;
  command.broker_timeout = std::chrono::seconds(1);
  command.option("topics", options.names, "Topic names (default: all)");
  command.run = [&](const Context& context) {
    return topic_describe(context.client, &context.brokers, context.output, options);
  };
}

}  // namespace barnabas::cli
