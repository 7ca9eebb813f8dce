// barnabas topic list --deleted, barnabas topic undelete, barnabas topic purge.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "cli/commands/table.h"
#include "cli/commands/topic/topic_verbs.h"
#include "cli/output/record_layout.h"
#include "cli/output/table.h"
#include "cli/output/tally.h"
#include "client/operations/trash.h"
#include "client/text/message_json.h"

namespace barnabas::cli {
namespace {

constexpr char kDeletedIdHelp[] = "Topic ID from topic list --deleted, if several have this name";

int topic_undelete(AdminClient& client, const Output& output,
                   const client::UndeleteOptions& options) {
  ASSIGN_OR_FAIL(output, const proto::UndeleteTopicAnswer topic,
                 client::undelete_topic(client, options));
  if (output.data()) {
    output.print_data(client::message_json(topic));
  } else if (!output.quiet) {
    if (topic.has_replaced()) {
      output.out << "deleted topic " << topic.name() << "  id " << id_text(topic.replaced().id())
                 << '\n';
    }
    output.out << "undeleted topic " << topic.name() << "  "
               << counted(topic.partitions(), "partition", "partitions") << '\n';
  }
  const std::string warning = client::undelete_warning(topic);
  if (warning.empty()) return 0;
  output.err << "warning: " << warning << '\n';
  return static_cast<int>(ExitCode::kPartial);
}

struct TopicPurgeOptions : client::PurgeOptions {
  bool all = false;
};

// An undelete takes only the last topic of a name, so a user may not know of the earlier ones.
Result<void> check_names_are_unique(AdminClient& client, const std::vector<std::string>& names) {
  TRY_ASSIGN(const auto deleted, client::list_deleted_topics(client));
  for (const std::string& name : names) {
    const auto count = std::ranges::count(deleted.topics(), name, &proto::DeletedTopicView::name);
    if (count < 2) continue;
    return Problem{.exit = ExitCode::kPrecondition,
                   .tried = "purge topic " + name,
                   .came_back = absl::StrCat(count, " deleted topics have this name"),
                   .cause = "the topic was created and deleted more than once",
                   .next = "barnabas topic list --deleted, and then add --id or --all"};
  }
  return {};
}

int topic_purge(AdminClient& client, const Output& output, const TopicPurgeOptions& options) {
  if (options.id.empty() && !options.all) {
    TRY_OR_FAIL(output, check_names_are_unique(client, options.names));
  }
  ASSIGN_OR_FAIL(output, const auto answer, client::purge_topics(client, options));
  if (output.data()) output.print_data(client::message_json(answer), "topics");
  Tally tally(output);
  for (const proto::DeletedTopic& topic : answer.topics()) {
    if (tally.add(client::check_purged(topic)) && !output.data() && !output.quiet) {
      output.out << "purged topic " << topic.name() << '\n';
    }
  }
  return tally.exit();
}

}  // namespace

int topic_list_deleted(AdminClient& client, const Output& output) {
  ASSIGN_OR_FAIL(output, const auto answer, client::list_deleted_topics(client));
  const auto& topics = answer.topics();
  if (output.data()) {
    output.print_data(client::message_json(answer), "topics");
    return 0;
  }
  if (output.quiet) {
    for (const proto::DeletedTopicView& topic : topics) output.out << topic.name() << '\n';
    return 0;
  }
  if (topics.empty()) {
    output.note("no deleted topic is kept");
    return 0;
  }
  Table table({{"topic"},
               {"partitions", Align::kRight},
               {"lost", Align::kRight},
               {"deleted"},
               {"kept until"},
               {"id"}});
  for (const proto::DeletedTopicView& topic : topics) {
    table.add({topic.name(), absl::StrCat(topic.partitions()),
               absl::StrCat(topic.lost_partitions()), date_text(topic.deleted_ms()),
               date_text(topic.kept_until_ms()), id_text(topic.id())});
  }
  output.print(table);
  return 0;
}

void define_topic_undelete(Command& command) {
  auto& options = command.store<client::UndeleteOptions>();
  command.option("topic", options.name, "Name of the deleted topic").required();
  command.option("--as", options.new_name, "New name, if another topic has taken the old one");
  command.option("--id", options.id, kDeletedIdHelp);
  command.option("--replace", options.replace,
                 "For an internal topic: delete the one that clients have created since");
  command.destroys([&](const Context&) {
    return options.replace ? client::replacement_loss(options.name) : std::string();
  });
  command.run = [&](const Context& context) {
    return topic_undelete(context.client, context.output, options);
  };
}

void define_topic_purge(Command& command) {
  auto& options = command.store<TopicPurgeOptions>();
  command.option("topics", options.names, "Names of deleted topics").required();
  command.option("--id", options.id, kDeletedIdHelp);
  command.option("--all", options.all, "Purge every deleted topic that has one of these names")
      .excludes("--id");
  command.destroys([&](const Context&) {
    return client::with_topics(options.all ? "purges every deleted" : "purges deleted",
                               options.names) +
           " with all records and committed offsets, which cannot be undone";
  });
  command.run = [&](const Context& context) {
    return topic_purge(context.client, context.output, options);
  };
}

}  // namespace barnabas::cli
