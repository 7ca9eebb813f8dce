// barnabas topic add-partitions.

#include <absl/strings/str_cat.h>

#include "cli/commands/table.h"
#include "cli/commands/topic/topic_verbs.h"
#include "cli/output/message_json.h"
#include "cli/output/tally.h"

namespace barnabas::cli {

int topic_add_partitions(AdminClient& client, const Output& output,
                         const AddPartitionsOptions& options) {
  const std::string tried = absl::StrCat("add partitions to ", options.name);
  proto::AdminRequest look;
  look.mutable_describe_topics()->add_names(options.name);
  const auto found = client.call(std::move(look), tried);
  if (!found.ok()) return output.fail(found.problem());
  const auto& topics = found.value().describe_topics().topics();
  if (!topics.empty() && topics[0].error().code() != 0) {
    return output.fail(
        problem_of(topics[0].error().code(), topics[0].error().message(), tried, options.name));
  }
  const int32_t before = topics.empty() ? 0 : topics[0].partition_count();
  const int32_t total = options.total > 0 ? options.total : before + options.more;

  proto::AdminRequest request;
  auto& create = *request.mutable_create_partitions();
  create.set_validate_only(options.validate_only);
  create.add_topics()->set_name(options.name);
  create.mutable_topics(0)->set_count(total);
  const auto answer = client.call(std::move(request), tried);
  if (!answer.ok()) return output.fail(answer.problem());
  const auto& created = answer.value().create_partitions();
  if (output.data()) output.print_data(message_json(created), "topics");
  Tally tally(output);
  for (const proto::CreatedPartitions& topic : created.topics()) {
    if (topic.error().code() != 0) {
      tally.failed(problem_of(topic.error().code(), topic.error().message(), tried, options.name));
      continue;
    }
    tally.done();
    if (output.data() || output.quiet) continue;
    output.out << "topic " << topic.name() << (options.validate_only ? " could have " : " has ")
               << counted(total, "partition", "partitions") << ", before it had " << before << '\n';
    if (!options.validate_only) {
      output.note("records with a key go to another partition now than before");
    }
  }
  return tally.exit();
}

void define_topic_add_partitions(Command& command) {
  auto& options = command.store<AddPartitionsOptions>();
  command.option("topic", options.name, "Topic name").required();
  command.option("-p,--partitions", options.total, "New total number of partitions")
      .range(1, INT32_MAX);
  command.option("--add", options.more, "Number of partitions to add").range(1, INT32_MAX);
  command.option("--validate-only", options.validate_only,
                 "Validate the request without applying it");
  command.validate([&](const Input&) -> std::optional<Problem> {
    if ((options.total < 0) != (options.more < 0)) return std::nullopt;
    return usage_problem("how many partitions is not said, or said twice",
                         "--partitions is how many there are then, --add how many more",
                         "barnabas topic add-partitions NAME --add 3");
  });
  command.run = [&](const Context& context) {
    return topic_add_partitions(context.client, context.output, options);
  };
}

}  // namespace barnabas::cli
