// barnabas group seek: shows what would be committed, and commits it with --execute.

#include <absl/strings/str_cat.h>

#include "cli/commands/group/group_verbs.h"
#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "cli/output/tally.h"

namespace barnabas::cli {
namespace {

void print_plan(const Output& output, const client::OffsetChanges& plan) {
  Table table({{"topic"},
               {"partition", Align::kRight},
               {"from", Align::kRight},
               {"to", Align::kRight},
               {"start", Align::kRight},
               {"end", Align::kRight},
               {"lag then", Align::kRight}});
  for (const auto& [one, from, place, code, result] : plan.offsets) {
    table.add({one.topic, absl::StrCat(one.partition), number_text(from), number_text(place.offset),
               number_text(place.start), number_text(place.end),
               place.code == ErrorCode::kNone ? absl::StrCat(place.end - place.offset)
                                              : code_text(place.code)});
  }
  output.print(table);
}

}  // namespace

int group_seek(ClusterPort& brokers, const Output& output, const GroupSeekOptions& options) {
  ASSIGN_OR_FAIL(output, const auto plan, client::seek_group(brokers, options));
  if (output.data()) {
    output.print_data(client::offset_changes_json(options, plan, /*with_bounds=*/true), "offsets");
  } else if (!output.quiet) {
    print_plan(output, plan);
  }
  Tally tally(output);
  for (const client::OffsetChange& change : plan.offsets) tally.add(change.result);
  if (!options.execute || (!output.data() && !plan.note.empty())) output.note(plan.note);
  return tally.exit();
}

void define_group_seek(Command& command) {
  auto& options = command.store<GroupSeekOptions>();
  auto& to = command.store<std::string>();
  command.option("group", options.group, "Group ID").required();
  topics_option(command, options.topics,
                "TOPIC or TOPIC:PARTITION,... (default: all with committed offsets)");
  command
      .option(
          "--to", to,
          "New offset: start, end, 1200, @2026-11-20T14:00, @-5m, or a shift such as -10 or +10")
      .required();
  command.option("--execute", options.execute, "Commit the new offsets");
  command.option("--dry-run", command.store<bool>(), "Only show the new offsets (default)")
      .excludes("--execute");
  command.validate([&](const Input& input) -> Result<void> {
    return parse_place("--to", to, input.now_ms, true, options.to);
  });
  command.run = [&](const Context& context) {
    return group_seek(context.brokers, context.output, options);
  };
}

}  // namespace barnabas::cli
