// kafka-topics: create, list, describe, alter, delete. Describing is in topic_describe.cc.

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <deque>

#include "cli/kafka_tools/framework/setting.h"
#include "cli/kafka_tools/topic_describe.h"
#include "kafka/errors.h"
#include "kafka/messages/create_partitions.h"
#include "kafka/messages/create_topics.h"
#include "kafka/messages/delete_topics.h"
#include "metadata/rules/internal_topics.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr int32_t kTimeout = 60'000;

std::vector<Flag> topic_flags() {
  return with_common({
      {"create", Takes::kNothing, "Create a topic"},
      {"list", Takes::kNothing, "List all topics"},
      {"describe", Takes::kNothing, "Show topics and their partitions"},
      {"alter", Takes::kNothing, "Add partitions"},
      {"delete", Takes::kNothing, "Delete topics"},
      {"topic", Takes::kValue, "Topic name; a regular expression except with --create"},
      {"topic-id", Takes::kValue, "Topic ID (with --describe)"},
      {"partitions", Takes::kValue, "Number of partitions"},
      {"replication-factor", Takes::kValue, "Number of replicas per partition"},
      {"replica-assignment", Takes::kValue, "Replicas of each partition, such as 1:2,2:3"},
      {"config", Takes::kValues, "Topic config as key=value; repeatable (with --create)"},
      {"delete-config", Takes::kValue, "Use kafka-configs instead"},
      {"if-exists", Takes::kNothing, "Succeed if the topic does not exist"},
      {"if-not-exists", Takes::kNothing, "Succeed if the topic already exists"},
      {"exclude-internal", Takes::kNothing, "Exclude internal topics"},
      {"under-replicated-partitions", Takes::kNothing, "Only under-replicated partitions"},
      {"unavailable-partitions", Takes::kNothing, "Only partitions without a live leader"},
      {"under-min-isr-partitions", Takes::kNothing, "Only partitions below min.insync.replicas"},
      {"at-min-isr-partitions", Takes::kNothing, "Only partitions at min.insync.replicas"},
      {"topics-with-overrides", Takes::kNothing, "Only topics with config overrides"},
      {"partition-size-limit-per-response", Takes::kValue,
       "Maximum number of partitions per response"},
  });
}

Problem failed(ErrorCode code, std::optional<std::string_view> message) {
  return tool_error(sentence(code, message));
}

Result<std::vector<std::vector<int32_t>>> parse_assignment(const std::string& text) {
  std::vector<std::vector<int32_t>> out;
  for (const absl::string_view partition : absl::StrSplit(text, ',')) {
    std::vector<int32_t>& brokers = out.emplace_back();
    for (const absl::string_view broker : absl::StrSplit(partition, ':')) {
      int32_t id = 0;
      if (!absl::SimpleAtoi(broker, &id)) {
        return input_error(
            absl::StrCat("\"", broker, "\" in the replica assignment is not a broker id"));
      }
      if (std::find(brokers.begin(), brokers.end(), id) != brokers.end()) {
        return input_error(
            absl::StrCat("Partition replica lists may not contain duplicate entries: ", id));
      }
      brokers.push_back(id);
    }
  }
  return out;
}

Result<void> create(WireCluster& cluster, const Arguments& arguments, Streams streams) {
  const std::string name = arguments.value_or("topic", "");
  if (name.find_first_of("._") != std::string::npos) {
    streams.out << "WARNING: Due to limitations in metric names, topics with a period ('.') or "
                   "underscore ('_') could collide. To avoid issues it is best to use either, but "
                   "not both.\n";
  }
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kTimeout;
  auto& topic = request.topics.emplace_back();
  topic.name = name;
  TRY_ASSIGN(topic.num_partitions, arguments.narrow_or<int32_t>("partitions", -1));
  TRY_ASSIGN(topic.replication_factor, arguments.narrow_or<int16_t>("replication-factor", -1));
  if (const auto text = arguments.value("replica-assignment")) {
    TRY_ASSIGN(auto assignment, parse_assignment(*text));
    for (size_t i = 0; i < assignment.size(); ++i) {
      auto& out = topic.assignments.emplace_back();
      out.partition_index = static_cast<int32_t>(i);
      out.broker_ids = std::move(assignment[i]);
    }
  }
  std::deque<std::pair<std::string, std::string>> settings;
  for (const std::string& word : arguments.values("config")) {
    TRY_ASSIGN(auto setting, split_setting(word));
    settings.push_back(std::move(setting));
    auto& config = topic.configs.emplace_back();
    config.name = settings.back().first;
    config.value = settings.back().second;
  }
  TRY_ASSIGN(const auto answer,
             as_result(cluster.pool().ask<kafka::CreateTopicsResponse>(request)));
  for (const auto& created : answer.body.topics) {
    const auto error = error_of(created);
    if (error == ErrorCode::kTopicAlreadyExists && arguments.has("if-not-exists")) continue;
    if (error != ErrorCode::kNone) return failed(error_of(created), created.error_message);
    streams.out << "Created topic " << name << ".\n";
  }
  return {};
}

// The names that --topic means; an error if there are none and --if-exists was not said.
Result<std::vector<std::string>> meant(WireCluster& cluster, const Arguments& arguments,
                                       bool must_exist) {
  TRY_ASSIGN(auto names, topic_names(cluster, arguments));
  if (names.empty() && must_exist && arguments.has("topic") && !arguments.has("if-exists")) {
    return tool_error(
        absl::StrCat("Topic '", *arguments.value("topic"), "' does not exist as expected"));
  }
  return names;
}

Result<void> list_topics(WireCluster& cluster, const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto names, meant(cluster, arguments, /*must_exist=*/false));
  streams.out << absl::StrJoin(names, "\n") << '\n';
  return {};
}

Result<void> alter_topics(WireCluster& cluster, const Arguments& arguments) {
  TRY_ASSIGN(const auto names, meant(cluster, arguments, /*must_exist=*/true));
  TRY_ASSIGN(const auto count, arguments.narrow_or<int32_t>("partitions", 0));
  TRY_ASSIGN(const auto known, as_result(cluster.pool().metadata(names)));
  kafka::CreatePartitionsRequest request;
  request.timeout_ms = kTimeout;
  for (const auto& present : known.body.topics) {
    auto& topic = request.topics.emplace_back();
    topic.name = present.name.value_or("");
    topic.count = count;
    topic.assignments.reset();
    const auto text = arguments.value("replica-assignment");
    if (!text.has_value()) continue;
    TRY_ASSIGN(auto assignment, parse_assignment(*text));
    topic.assignments.emplace();
    // The assignment also lists the existing partitions. Skip them.
    for (size_t i = present.partitions.size(); i < assignment.size(); ++i) {
      topic.assignments->emplace_back().broker_ids = std::move(assignment[i]);
    }
  }
  TRY_ASSIGN(const auto answer,
             as_result(cluster.pool().ask<kafka::CreatePartitionsResponse>(request)));
  for (const auto& topic : answer.body.results) {
    if (error_of(topic) != ErrorCode::kNone) return failed(error_of(topic), topic.error_message);
  }
  return {};
}

Result<void> remove_topics(WireCluster& cluster, const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto names, meant(cluster, arguments, /*must_exist=*/true));
  if (names.empty()) return {};
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = kTimeout;
  for (const std::string& name : names) {
    request.topics.emplace_back().name = name;
    const std::string warning = metadata::deletion_warning(name);
    if (!warning.empty()) streams.err << "Warning: " << warning << '\n';
  }
  TRY_ASSIGN(const auto answer,
             as_result(cluster.pool().ask<kafka::DeleteTopicsResponse>(request)));
  for (const auto& topic : answer.body.responses) {
    if (error_of(topic) != ErrorCode::kNone) return failed(error_of(topic), topic.error_message);
  }
  return {};
}

Result<void> run_topics(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto cluster, find_cluster(arguments));
  if (arguments.has("create")) return create(*cluster, arguments, streams);
  if (arguments.has("replication-factor"))
    streams.err << "Warning: --replication-factor has no effect without --create\n";
  if (arguments.has("list")) return list_topics(*cluster, arguments, streams);
  if (arguments.has("alter")) return alter_topics(*cluster, arguments);
  if (arguments.has("delete")) return remove_topics(*cluster, arguments, streams);
  TRY_ASSIGN(const auto names,
             meant(*cluster, arguments, !described_topic_id(arguments).has_value()));
  return describe_topics(*cluster, arguments, names, streams);
}

// The first contradiction among the flags; empty: none.
std::string topic_flags_conflict(const Arguments& arguments) {
  const bool create = arguments.has("create");
  if ((create || arguments.has("alter") || arguments.has("delete")) && !arguments.has("topic")) {
    return "Missing required argument \"[topic]\"";
  }
  if (arguments.has("alter") && !arguments.has("partitions")) {
    return "Missing required argument \"[partitions]\"";
  }
  if (!create && arguments.has("config")) {
    return "Option \"[config]\" goes with --create; to change a topic's settings use "
           "kafka-configs --alter --topic NAME --add-config key=value";
  }
  if (arguments.has("delete-config")) {
    return "Option \"[delete-config]\" has moved to kafka-configs: kafka-configs --alter --topic "
           "NAME --delete-config key";
  }
  // An ignored filter would widen a change.
  for (const char* change : {"alter", "delete"}) {
    std::string wrong = arguments.conflict(
        change, {"under-replicated-partitions", "unavailable-partitions",
                 "under-min-isr-partitions", "at-min-isr-partitions", "topics-with-overrides"});
    if (!wrong.empty()) return wrong;
  }
  for (const std::string& wrong :
       {arguments.conflict("delete", {"partitions", "replica-assignment"}),
        arguments.conflict("if-exists", {"create"}),
        create ? arguments.conflict("replica-assignment", {"partitions", "replication-factor"})
               : ""}) {
    if (!wrong.empty()) return wrong;
  }
  if (!create && arguments.has("if-not-exists")) {
    return "Option \"[if-not-exists]\" goes with --create only";
  }
  return "";
}

}  // namespace

int topics(const std::vector<std::string>& words, Streams streams) {
  Invocation call("Create, delete, describe or alter topics.", topic_flags(), streams);
  if (const auto code = call.read(words)) return *code;
  if (call.count({"create", "list", "describe", "alter", "delete"}) != 1) {
    return call.misuse(
        "Command must include exactly one action: --list, --describe, --create, --alter "
        "or --delete");
  }
  if (!call.has("bootstrap-server")) return call.misuse("--bootstrap-server must be specified");
  if (const std::string wrong = topic_flags_conflict(call); !wrong.empty()) {
    return call.misuse(wrong);
  }
  return exit_code(run_topics(call, streams), streams.out,
                   "Error while executing topic command : ");
}

}  // namespace barnabas::cli::kafka_tools
