#include "client/operations/topics.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "kafka/errors.h"

namespace barnabas::client {
namespace {

proto::AdminRequest create_topics_request(const TopicCreateOptions& options) {
  proto::AdminRequest request;
  auto& create = *request.mutable_create_topics();
  create.set_validate_only(options.validate_only);
  for (const std::string& name : options.names) {
    proto::NewTopic& topic = *create.add_topics();
    topic.set_name(name);
    topic.set_partitions(options.partitions);
    topic.set_replication_factor(options.replicas);
    for (size_t i = 0; i < options.assignment.size(); ++i) {
      proto::ReplicaAssignment& assignment = *topic.add_assignments();
      assignment.set_partition(static_cast<int32_t>(i));
      for (const int32_t broker : options.assignment[i]) assignment.add_brokers(broker);
    }
    for (const auto& [key, value] : options.configs) {
      proto::ConfigEntry& entry = *topic.add_configs();
      entry.set_key(key);
      entry.set_value(value);
    }
  }
  return request;
}

// A broker's port opens a moment before the controller unfences it, and a script may have waited
// only for the port.
bool lacks_starting_broker(AdminClient& client, const proto::CreateTopicsAnswer& answer) {
  const auto lacks_leader = [](const proto::CreatedTopic& topic) {
    const auto error = error_of(topic);
    return (error == ErrorCode::kInvalidReplicationFactor ||
            error == ErrorCode::kInvalidReplicaAssignment) &&
           absl::StrContains(topic.error().message(), "fenced");
  };
  if (answer.topics().empty() || !std::ranges::all_of(answer.topics(), lacks_leader)) return false;
  const auto cluster = client.describe_cluster("list the brokers");
  return cluster.has_value() &&
         std::ranges::any_of(cluster.value().brokers(), [](const auto& broker) {
           return broker.state() == "starting" || broker.state() == "running";
         });
}

template <class Topic>
Result<void> check_action(const char* action, const Topic& topic) {
  if (error_of(topic) == ErrorCode::kNone) return {};
  return problem_of(error_of(topic), topic.error().message(), action + topic.name(), topic.name());
}

}  // namespace

std::string with_topics(const char* verb, const std::vector<std::string>& names) {
  return absl::StrCat(verb, names.size() == 1 ? " topic " : " topics ", absl::StrJoin(names, ", "));
}

Result<proto::CreateTopicsAnswer> create_topics(AdminClient& client,
                                                const TopicCreateOptions& options) {
  constexpr Milliseconds kStartingBrokerWait{3000};
  constexpr Milliseconds kStartingBrokerPause{50};
  const Milliseconds until = client.patience().now() + kStartingBrokerWait;
  for (;; client.patience().wait(kStartingBrokerPause)) {
    TRY_ASSIGN(const auto answer,
               client.call(create_topics_request(options), with_topics("create", options.names)));
    const proto::CreateTopicsAnswer& created = answer.create_topics();
    if (client.patience().now() >= until || !lacks_starting_broker(client, created)) return created;
  }
}

Result<proto::DeleteTopicsAnswer> delete_topics(AdminClient& client,
                                                const std::vector<std::string>& names, bool purge) {
  proto::AdminRequest request;
  request.mutable_delete_topics()->set_purge(purge);
  for (const std::string& name : names) {
    request.mutable_delete_topics()->add_topics()->set_name(name);
  }
  TRY_ASSIGN(const auto answer, client.call(std::move(request), with_topics("delete", names)));
  return answer.delete_topics();
}

Result<void> check_partition_count(const AddPartitionsOptions& options) {
  if ((options.total < 0) != (options.more < 0)) return {};
  return usage_problem("exactly one of --partitions and --add is needed",
                       "--partitions is the new total, and --add the increase",
                       "barnabas topic add-partitions NAME --add 3");
}

Result<AddedPartitions> add_partitions(AdminClient& client, const AddPartitionsOptions& options) {
  const std::string tried = absl::StrCat("add partitions to ", options.name);
  TRY_ASSIGN(const auto found, client.describe_topics({options.name}, /*partitions=*/false, tried));
  const auto& topics = found.topics();
  if (!topics.empty() && error_of(topics[0]) != ErrorCode::kNone) {
    return problem_of(error_of(topics[0]), topics[0].error().message(), tried, options.name);
  }
  const int32_t before = topics.empty() ? 0 : topics[0].partition_count();
  if (options.more > INT32_MAX - before) {
    return Problem{
        ExitCode::kFailed, tried,
        absl::StrCat("a topic cannot have ", int64_t{before} + options.more, " partitions"),
        "the number of partitions to add is too large", "add fewer partitions"};
  }
  const int32_t total = options.total > 0 ? options.total : before + options.more;

  proto::AdminRequest request;
  auto& create = *request.mutable_create_partitions();
  create.set_validate_only(options.validate_only);
  create.add_topics()->set_name(options.name);
  create.mutable_topics(0)->set_count(total);
  TRY_ASSIGN(const auto answer, client.call(std::move(request), tried));
  return AddedPartitions{answer.create_partitions(), before, total};
}

Result<void> for_each_topic(AdminClient& client, bool partitions,
                            absl::FunctionRef<void(const proto::TopicView&)> visit) {
  constexpr int32_t kTopicsPerPage = 1000;
  proto::AdminRequest request;
  proto::DescribeTopicsRequest& next = *request.mutable_describe_topics();
  next.set_page_size(kTopicsPerPage);
  next.set_partitions(partitions);
  do {
    TRY_ASSIGN(const auto answer, client.call(request, "list topics"));
    for (const proto::TopicView& topic : answer.describe_topics().topics()) visit(topic);
    next.set_page_token(answer.describe_topics().next_page_token());
  } while (!next.page_token().empty());
  return {};
}

Result<void> check_topic(const proto::CreatedTopic& topic) {
  return check_action("create topic ", topic);
}

Result<void> check_topic(const proto::DeletedTopic& topic) {
  return check_action("delete topic ", topic);
}

Result<void> check_topic(const proto::CreatedPartitions& topic) {
  return check_action("add partitions to ", topic);
}

}  // namespace barnabas::client
