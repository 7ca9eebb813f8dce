// barnabas group delete, barnabas group offset-delete.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/group/group_verbs.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "cli/output/tally.h"
#include "client/operations/places.h"
#include "common/escape.h"

namespace barnabas::cli {

int group_delete(ClusterPort& brokers, const Output& output, const GroupNames& options) {
  ASSIGN_OR_FAIL(output, const auto groups, client::delete_named_groups(brokers, options.names));
  Tally tally(output);
  for (const auto& [name, result] : groups) {
    if (!tally.add(result) || output.data() || output.quiet) continue;
    output.out << "deleted group " << escape_text(name) << '\n';
  }
  if (output.data()) output.print_data(client::deleted_groups_json(groups), "groups");
  return tally.exit();
}

int group_offset_delete(ClusterPort& brokers, const Output& output,
                        const OffsetDeleteOptions& options) {
  const std::string tried = absl::StrCat("delete offsets of group ", options.group);
  ASSIGN_OR_FAIL(output, auto wanted, client::expand(brokers, options.topics, tried));
  ASSIGN_OR_FAIL(output, auto codes, brokers.delete_offsets(options.group, wanted));
  Tally tally(output);
  std::vector<Json> rows;
  for (const TopicPartition& one : wanted) {
    const ErrorCode code = codes[one];
    if (output.data()) {
      rows.push_back(
          Json{{"topic", one.topic}, {"partition", one.partition}, {"error_code", code}});
    }
    const std::string what =
        absl::StrCat("of group ", options.group, " on ", one.topic, ":", one.partition);
    if (code != ErrorCode::kNone) {
      Problem problem = problem_of(code, "", absl::StrCat("delete the offset ", what), one.topic);
      tally.failed(problem);
      continue;
    }
    tally.done();
    if (!output.data() && !output.quiet)
      output.out << "deleted the offset " << escape_text(what) << '\n';
  }
  if (output.data()) {
    output.print_data(Json{{"group", options.group}, {"offsets", rows}}, "offsets");
  }
  return tally.exit();
}

void define_group_delete(Command& command) {
  auto& options = command.store<GroupNames>();
  command.option("groups", options.names, "Group IDs").required();
  command.destroys([&](const Context&) {
    return "deletes the committed offsets of " + absl::StrJoin(options.names, ", ");
  });
  command.run = [&](const Context& context) {
    return group_delete(context.brokers, context.output, options);
  };
}

void define_group_offset_delete(Command& command) {
  auto& options = command.store<OffsetDeleteOptions>();
  command.option("group", options.group, "Group ID").required();
  topics_option(command, options.topics, "TOPIC or TOPIC:PARTITION,...; repeatable").required();
  command.destroys([&](const Context&) { return "deletes committed offsets of " + options.group; });
  command.run = [&](const Context& context) {
    return group_offset_delete(context.brokers, context.output, options);
  };
}

}  // namespace barnabas::cli
