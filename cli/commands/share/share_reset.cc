// barnabas share reset, barnabas share delete.

#include <absl/strings/str_cat.h>

#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "cli/output/tally.h"
#include "client/operations/share_groups.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

int share_reset(const Context& context, const client::GroupSeekOptions& options) {
  const Output& output = context.output;
  client::ShareContext shares(context.client, context.common.connection, context.common.timeout);
  ASSIGN_OR_FAIL(output, const auto plan, client::reset_share_group(shares, options));
  Tally tally(output);
  Table table({{"topic"},
               {"partition", Align::kRight},
               {"from", Align::kRight},
               {"to", Align::kRight},
               {"lag then", Align::kRight}});
  for (const auto& [id, from, place, code, result] : plan.offsets) {
    table.add({id.topic, absl::StrCat(id.partition), number_text(from), number_text(place.offset),
               code == ErrorCode::kNone ? absl::StrCat(place.end - place.offset)
                                        : client::code_text(code)});
    tally.add(result);
  }
  if (output.data()) {
    output.print_data(client::offset_changes_json(options, plan, /*with_bounds=*/false), "offsets");
  } else if (!output.quiet) {
    output.print(table);
  }
  if (!options.execute) output.note(plan.note);
  return tally.exit();
}

int share_delete(const Context& context, const std::string& group,
                 const std::vector<std::string>& topics) {
  const Output& output = context.output;
  client::ShareContext shares(context.client, context.common.connection, context.common.timeout);
  std::vector<std::string> deleted;
  Tally tally(output);
  if (topics.empty()) {
    TRY_OR_FAIL(output, client::delete_share_group(shares, group));
  } else {
    const auto errors = shares.admin.delete_offsets(group, {topics.begin(), topics.end()});
    if (!errors) return output.fail(client::share_problem(errors.error(), group));
    for (const auto& [topic, error] : errors.value()) {
      if (error.code == ErrorCode::kNone) {
        tally.done();
        deleted.push_back(topic);
      } else {
        tally.failed(client::problem_of(
            error.code, error.message,
            absl::StrCat("delete the offsets of share group ", group, " in ", topic), topic));
      }
    }
  }
  if (output.data()) {
    output.print_data(client::deleted_share_json(group, topics.empty(), deleted));
  } else if (!output.quiet) {
    if (topics.empty()) output.out << "deleted share group " << escape_text(group) << '\n';
    for (const std::string& topic : deleted) {
      output.out << "deleted the offsets of share group " << escape_text(group) << " in "
                 << escape_text(topic) << '\n';
    }
  }
  return tally.exit();
}

}  // namespace

void define_share_reset(Command& command) {
  auto& options = command.store<client::GroupSeekOptions>();
  auto& to = command.store<std::string>();
  command.option("group", options.group, "Share group ID; it must have no members").required();
  topics_option(command, options.topics,
                "TOPIC or TOPIC:PARTITION,... (default: all of the group)");
  command
      .option("--to", to,
              "New start offset: start, end, 1200, @2026-11-20T14:00, @-5m, or a shift such as -10")
      .required();
  command.option("--execute", options.execute, "Set the new start offsets");
  command.option("--dry-run", command.store<bool>(), "Only show the new start offsets (default)")
      .excludes("--execute");
  command.validate([&](const Input& input) -> Result<void> {
    return parse_place("--to", to, input.now_ms, true, options.to);
  });
  command.run = [&](const Context& context) { return share_reset(context, options); };
}

void define_share_delete(Command& command) {
  auto& group = command.store<std::string>();
  auto& topics = command.store<std::vector<std::string>>();
  command.option("group", group, "Share group ID; it must have no members").required();
  command.option("--topic", topics, "Delete only the group's state in this topic; repeatable");
  command.destroys(
      [&](const Context&) { return "deletes what share group " + group + " has acknowledged"; });
  command.run = [&](const Context& context) { return share_delete(context, group, topics); };
}

}  // namespace barnabas::cli
