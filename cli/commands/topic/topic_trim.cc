// barnabas topic trim: deletes a topic's oldest records.

#include <absl/strings/str_cat.h>

#include "cli/commands/table.h"
#include "cli/commands/topic/topic_verbs.h"
#include "cli/output/json_text.h"
#include "cli/output/tally.h"
#include "client/operations/trim.h"

namespace barnabas::cli {

int topic_trim(ClusterPort& brokers, const Output& output, const TopicTrimOptions& options) {
  ASSIGN_OR_FAIL(output, const auto trimmed,
                 client::trim_topic(brokers, options.topic, options.before, options.dry_run));
  Tally tally(output);
  Table table({{"partition", Align::kRight},
               {"start", Align::kRight},
               {"start then", Align::kRight},
               {"end", Align::kRight},
               {options.dry_run ? "would go" : "deleted", Align::kRight}});
  bool any = false;
  for (const auto& [partition, place, result] : trimmed) {
    if (!result) {
      tally.failed(result.error());
      continue;
    }
    tally.done();
    any = true;
    table.add({absl::StrCat(partition), absl::StrCat(place.start), absl::StrCat(place.offset),
               absl::StrCat(place.end), absl::StrCat(place.offset - place.start)});
  }
  if (output.data()) {
    output.print_data(client::trimmed_json(options.topic.topic, trimmed, options.dry_run),
                      "partitions");
  } else if (!output.quiet && any) {
    output.print(table);
  }
  if (options.dry_run) output.note("nothing was deleted; repeat without --dry-run to delete");
  return tally.exit();
}

void define_topic_trim(Command& command) {
  auto& options = command.store<TopicTrimOptions>();
  auto& topic = command.store<std::string>();
  auto& before = command.store<std::string>();
  command.option("topic", topic, "TOPIC or TOPIC:PARTITION,...").required();
  command
      .option("--before", before,
              "Delete records before: end (all), 1200, -10 (keep the last ten), @2026-11-20T14:00, "
              "@-5m")
      .required();
  command.option("--dry-run", options.dry_run, "Show what would be deleted");
  command.destroys([&](const Context&) {
    return options.dry_run ? ""
                           : absl::StrCat("deletes the records of ", topic, " before ", before);
  });
  command.validate([&](const Input& input) -> Result<void> {
    if (!topic.empty()) TRY(parse_choice(topic, options.topic));
    return parse_place("--before", before, input.now_ms, false, options.before);
  });
  command.run = [&](const Context& context) {
    return topic_trim(context.brokers, context.output, options);
  };
}

}  // namespace barnabas::cli
