// barnabas group list.

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/group/group_verbs.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

bool passes_filter(const std::vector<std::string>& words, const std::string& value) {
  return words.empty() || std::ranges::any_of(words, [&](const std::string& word) {
           return absl::EqualsIgnoreCase(word, value);
         });
}

}  // namespace

int group_list(ClusterPort& brokers, const Output& output, const GroupListOptions& options) {
  ASSIGN_OR_FAIL(output, std::vector<GroupListing> groups, brokers.list_groups());
  std::erase_if(groups, [&](const GroupListing& group) {
    return !passes_filter(options.states, group.state) || !passes_filter(options.types, group.type);
  });
  std::ranges::sort(groups, {}, &GroupListing::id);
  if (output.data()) {
    std::vector<Json> rows;
    for (const GroupListing& group : groups) {
      rows.push_back(client::packed(Json{{"group", group.id},
                                         {"state", group.state},
                                         {"protocol_type", group.protocol_type},
                                         {"type", group.type},
                                         {"coordinator", group.coordinator}}));
    }
    output.print_data(Json{{"groups", rows}}, "groups");
    return 0;
  }
  if (output.quiet) {
    for (const GroupListing& group : groups) output.out << escape_text(group.id) << '\n';
    return 0;
  }
  if (groups.empty() && !options.types.empty()) {
    output.note("no group matches; barnabas group list   shows all");
    return 0;
  }
  if (groups.empty()) {
    output.note(
        options.states.empty()
            ? "there are no groups; a group is created by its first member or its first commit"
            : "no group is in this state; barnabas group list   shows all");
    return 0;
  }
  Table table({{"group"}, {"state"}, {"protocol"}, {"type"}, {"coordinator", Align::kRight}});
  for (const GroupListing& group : groups) {
    table.add({group.id, group.state, group.protocol_type.empty() ? "-" : group.protocol_type,
               group.type, absl::StrCat(group.coordinator)});
  }
  output.print(table);
  return 0;
}

void define_group_list(Command& command) {
  auto& options = command.store<GroupListOptions>();
  command.watchable = true;
  command.option("--state", options.states,
                 "Only groups in this state: Stable, Empty, PreparingRebalance, Reconciling, ...");
  command.option("--type", options.types,
                 "Only groups of this type: classic, consumer, share or streams");
  command.run = [&](const Context& context) {
    return group_list(context.brokers, context.output, options);
  };
}

}  // namespace barnabas::cli
