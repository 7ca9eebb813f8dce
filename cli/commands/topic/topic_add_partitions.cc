// barnabas topic add-partitions.

#include "cli/commands/table.h"
#include "cli/commands/topic/topic_verbs.h"
#include "cli/output/tally.h"
#include "client/text/message_json.h"

namespace barnabas::cli {

int topic_add_partitions(AdminClient& client, const Output& output,
                         const AddPartitionsOptions& options) {
  ASSIGN_OR_FAIL(output, const auto added, client::add_partitions(client, options));
  const auto& [created, before, total] = added;
  if (output.data()) output.print_data(client::message_json(created), "topics");
  Tally tally(output);
  for (const proto::CreatedPartitions& topic : created.topics()) {
    if (!tally.add(client::check_topic(topic)) || output.data() || output.quiet) continue;
    output.out << "topic " << topic.name() << (options.validate_only ? " could have " : " has ")
               << counted(total, "partition", "partitions") << ", before it had " << before << '\n';
    if (!options.validate_only) {
      output.note("keyed records may now go to a different partition");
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
  command.validate([&](const Input&) { return client::check_partition_count(options); });
  command.run = [&](const Context& context) {
    return topic_add_partitions(context.client, context.output, options);
  };
}

}  // namespace barnabas::cli
