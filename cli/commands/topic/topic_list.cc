// barnabas topic list.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <string>

#include "cli/commands/table.h"
#include "cli/commands/topic/topic_verbs.h"
#include "cli/output/table.h"
#include "client/text/message_json.h"
#include "common/principal.h"
#include "common/uuid.h"

namespace barnabas::cli {
std::string id_text(const std::string& bytes) {
  const auto id = Uuid::from_bytes(bytes);
  return id.ok() && !id->is_none() ? id->text() : "-";
}

Result<void> check_topics_visible(const Context& context) {
  const client::ConnectionSettings& connection = context.common.connection;
  if (!connection.sasl.mechanism.has_value() || connection.controllers_use_tls() ||
      context.client.relay() != nullptr) {
    return {};
  }
  const auto answer = context.client.describe_cluster("list topics");
  if (answer || answer.error().exit != ExitCode::kUnauthorised) return {};
  if (answer.error().came_back.find(kAnonymousPrincipal) == std::string::npos) return {};
  return Problem{
      ExitCode::kUnauthorised, "list topics",
      "the controllers show only the topics that User:ANONYMOUS may describe",
      "a controller takes a login only over TLS, or with PLAIN on a SASL_PLAINTEXT listener",
      "--bootstrap BROKER:PORT in place of --controllers; or use TLS on the controllers"};
}

int topic_list(AdminClient& client, const Output& output, const TopicListOptions& options) {
  ASSIGN_OR_FAIL(output, auto answer,
                 client.describe_topics({}, /*partitions=*/false, "list topics"));
  auto& topics = *answer.mutable_topics();
  if (!options.visibility) {
    if (topics.empty()) return output.fail(options.visibility.error());
    output.note(options.visibility.error().came_back);
  }
  if (!options.internal) {
    topics.erase(std::remove_if(topics.begin(), topics.end(),
                                [](const proto::TopicView& topic) { return topic.internal(); }),
                 topics.end());
  }
  std::sort(topics.begin(), topics.end(),
            [](const auto& a, const auto& b) { return a.name() < b.name(); });
  if (output.data()) {
    output.print_data(client::message_json(answer), "topics");
    return 0;
  }
  if (output.quiet) {
    for (const proto::TopicView& topic : topics) output.out << topic.name() << '\n';
    return 0;
  }
  if (topics.empty()) {
    output.note("there are no topics; barnabas topic create NAME makes one");
    return 0;
  }
  Table table({{"topic"},
               {"partitions", Align::kRight},
               {"replicas", Align::kRight},
               {"leaderless", Align::kRight},
               {"under-replicated", Align::kRight},
               {"id"}});
  for (const proto::TopicView& topic : topics) {
    table.add({topic.name(), absl::StrCat(topic.partition_count()),
               absl::StrCat(topic.replication_factor()), absl::StrCat(topic.leaderless()),
               absl::StrCat(topic.under_replicated()), id_text(topic.id())});
  }
  output.print(table);
  return 0;
}

void define_topic_list(Command& command) {
  auto& options = command.store<TopicListOptions>();
  command.watchable = true;
  command.option("--internal", options.internal, "Include internal topics");
  auto& deleted = command.store<bool>();
  command.option("--deleted", deleted, "List the deleted topics that can still be undeleted");
  command.run = [&](const Context& context) {
    if (deleted) return topic_list_deleted(context.client, context.output);
    options.visibility = check_topics_visible(context);
    return topic_list(context.client, context.output, options);
  };
}

}  // namespace barnabas::cli
